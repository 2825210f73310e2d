package io.tributary.common.signon;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A provider on loopback that answers what no real one would. It takes any code. */
final class FakeProvider implements AutoCloseable {
  static final String DESCRIPTION = "/.well-known/openid-configuration";

  final ECKey key = new ECKeyGenerator(Curve.P_256).generate();
  final Map<String, Object> description = new ConcurrentHashMap<>();
  final Map<String, HttpHandler> paths = new ConcurrentHashMap<>();
  final String issuer;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  FakeProvider() throws IOException, JOSEException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer = "http://127.0.0.1:" + server.getAddress().getPort();
    description.put("issuer", issuer);
    description.put("subject_types_supported", List.of("public"));
    for (String name : List.of("authorization", "token", "userinfo")) {
      description.put(name + "_endpoint", issuer + "/" + name);
    }
    description.put("jwks_uri", issuer + "/keys");
    answer(DESCRIPTION, 200, description);
    answer("/keys", 200, Map.of("keys", List.of(key.toPublicJWK().toJSONObject())));
    answer("/userinfo", 200, Map.of("sub", "7"));
    server.createContext(
        "/",
        exchange ->
            Objects.requireNonNull(paths.get(exchange.getRequestURI().getPath())).handle(exchange));
    server.setExecutor(threads);
    server.start();
  }

  void answer(String path, int status, Object json) {
    paths.put(path, exchange -> send(exchange, status, json));
  }

  static void send(HttpExchange exchange, int status, Object json) throws IOException {
    try (exchange) {
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(Json.of(json).getBytes(StandardCharsets.UTF_8));
    }
  }

  static String parameter(String url, String name) {
    return Objects.requireNonNull(new QueryStringDecoder(url).parameters().get(name)).get(0);
  }

  /** Valid claims of the subject 7 for the sign-in that has this URL, with some more. */
  JWTClaimsSet claims(String url, Map<String, ?> more) throws ParseException {
    long now = Instant.now().getEpochSecond();
    Map<String, Object> claims =
        new HashMap<>(
            Map.of("iss", issuer, "aud", "page", "sub", "7", "iat", now, "exp", now + 60));
    claims.put("nonce", parameter(url, "nonce"));
    claims.putAll(more);
    return JWTClaimsSet.parse(claims);
  }

  String signed(JWTClaimsSet claims) throws JOSEException {
    return signed(claims, JWSAlgorithm.ES256, new ECDSASigner(key));
  }

  static String signed(JWTClaimsSet claims, JWSAlgorithm algorithm, JWSSigner signer)
      throws JOSEException {
    SignedJWT token = new SignedJWT(new JWSHeader(algorithm), claims);
    token.sign(signer);
    return token.serialize();
  }

  void issue(String idToken) {
    answer("/token", 200, Map.of("token_type", "Bearer", "access_token", "a", "id_token", idToken));
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
