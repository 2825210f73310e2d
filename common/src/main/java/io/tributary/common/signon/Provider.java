package io.tributary.common.signon;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWT;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.auth.ClientAuthentication;
import com.nimbusds.oauth2.sdk.auth.ClientAuthenticationMethod;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.ClientSecretPost;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import com.nimbusds.openid.connect.sdk.Prompt;
import com.nimbusds.openid.connect.sdk.UserInfoRequest;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.ProviderPerson;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.signon.Attempts.Attempt;
import io.tributary.common.system.HttpAddresses;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Talks to an OpenID Connect provider. Its description and keys are fetched for every sign-in, so a
 * new key works and a withdrawn one fails at once, and nobody is sent to a provider that is down.
 *
 * <p>A {@link NotSignedInException} refuses this sign-in. Any other {@link IOException} says that
 * the provider cannot be used.
 */
@SuppressWarnings("deprecation") // Spring Security 6 brings a Nimbus without the newer names.
final class Provider {
  /** Only public keys sign: neither {@code none} nor an HMAC counts. */
  private static final Set<JWSAlgorithm> ALGORITHMS =
      Set.of(
          JWSAlgorithm.RS256,
          JWSAlgorithm.RS384,
          JWSAlgorithm.RS512,
          JWSAlgorithm.PS256,
          JWSAlgorithm.PS384,
          JWSAlgorithm.PS512,
          JWSAlgorithm.ES256,
          JWSAlgorithm.ES384,
          JWSAlgorithm.ES512);

  private static final int MAX_QUOTE_CHARACTERS = 200;
  private static final Pattern ERROR_NUMBER = Pattern.compile("(?:AADSTS|AADB2C|MSIS)\\d{3,8}");

  private final SignOnConfig config;
  private final ClientID client;
  private final URI redirect;
  private final @Nullable String secret;
  private final ProviderHttp http;
  private volatile @Nullable OIDCProviderMetadata lastDescription;

  Provider(SignOnConfig config, String redirect, @Nullable String secret, ProviderHttp http) {
    this.config = config;
    this.client = new ClientID(config.client());
    this.redirect = URI.create(redirect);
    this.secret = secret;
    this.http = http;
  }

  /** Fetches and checks the provider's description of itself. */
  OIDCProviderMetadata describe() throws IOException {
    URI address =
        URI.create(config.issuer().replaceFirst("/$", "") + "/.well-known/openid-configuration");
    OIDCProviderMetadata description;
    try {
      description = OIDCProviderMetadata.parse(fetch(get(address)));
    } catch (ParseException | RuntimeException e) {
      throw unusable(address + " describes no OpenID Connect provider: " + quote(e.getMessage()));
    }
    String issuer = description.getIssuer().getValue();
    if (!issuer.equals(config.issuer())) {
      throw unusable(
          "it calls itself " + quote(issuer) + ", which admin.sign-on.issuer must equal");
    }
    requireSafe("authorization_endpoint", description.getAuthorizationEndpointURI());
    requireSafe("token_endpoint", description.getTokenEndpointURI());
    requireSafe("jwks_uri", description.getJWKSetURI());
    if (description.getUserInfoEndpointURI() != null) {
      requireSafe("userinfo_endpoint", description.getUserInfoEndpointURI());
    }
    lastDescription = description;
    return description;
  }

  /** Plain HTTP may only lead to the host of an issuer that has it, which is on loopback. */
  private void requireSafe(String name, @Nullable URI endpoint) throws IOException {
    URI issuer = URI.create(config.issuer());
    if (HttpAddresses.parse(String.valueOf(endpoint))
        .filter(uri ->
            uri.getScheme().equals("https")
                || (issuer.getScheme().equals("http") && issuer.getHost().equals(uri.getHost())))
        .isEmpty()) {
      throw unusable(
          "its %s is %s but must begin with https://"
              .formatted(name, quote(Objects.toString(endpoint, "missing"))));
    }
  }

  /** Where a browser goes to sign in; {@code again} asks the provider to ignore its own session. */
  String authorizationUrl(Attempt attempt, boolean again) throws IOException {
    Scope scope = new Scope("openid", "profile");
    config.scopes().forEach(scope::add);
    return new AuthenticationRequest.Builder(ResponseType.CODE, scope, client, redirect)
        .endpointURI(describe().getAuthorizationEndpointURI())
        .state(new State(attempt.state()))
        .nonce(new Nonce(attempt.nonce()))
        .codeChallenge(new CodeVerifier(attempt.verifier()), CodeChallengeMethod.S256)
        .prompt(again ? new Prompt(Prompt.Type.LOGIN) : null)
        .build()
        .toURI()
        .toString();
  }

  /**
   * Redeems a code, and checks what it buys.
   *
   * @param issuer as the browser's answer names it (RFC 9207); empty if it names none
   */
  ProviderPerson person(Attempt attempt, String code, String issuer) throws IOException {
    OIDCProviderMetadata description = Objects.requireNonNull(lastDescription);
    if (issuer.isEmpty()
        ? description.supportsAuthorizationResponseIssuerParam()
        : !issuer.equals(config.issuer())) {
      throw refusal("the answer does not come from the issuer " + config.issuer());
    }
    OIDCTokens tokens = redeem(description, attempt, code);
    PersonClaims claims =
        new PersonClaims(validate(description, attempt, tokens.getIDToken()), config.groupsClaim());
    if (!claims.isComplete() && description.getUserInfoEndpointURI() != null) {
      try {
        claims = claims.with(userInfo(description, tokens));
      } catch (IOException e) {
        return claims.personWithoutUserInfo(e);
      }
    }
    return claims.person();
  }

  private OIDCTokens redeem(OIDCProviderMetadata description, Attempt attempt, String code)
      throws IOException {
    URI endpoint = description.getTokenEndpointURI();
    AuthorizationCodeGrant grant =
        new AuthorizationCodeGrant(
            new AuthorizationCode(code), redirect, new CodeVerifier(attempt.verifier()));
    TokenRequest request =
        secret == null
            ? new TokenRequest(endpoint, client, grant)
            : new TokenRequest(endpoint, login(description, new Secret(secret)), grant);
    HTTPResponse response = send(request.toHTTPRequest());
    // Neither the answer nor the parser's words are quoted: they may hold a token or the secret.
    if (!response.indicatesSuccess()) {
      String error = Objects.toString(ErrorObject.parse(response).getCode(), "");
      String number = errorNumber(Objects.toString(response.getContent(), ""));
      if (error.equals("invalid_grant")) {
        throw refusal(
            "the provider does not accept the code (invalid_grant): sign in again" + number);
      }
      throw unusable(
          error.equals("invalid_client")
              ? "it does not accept admin.sign-on.client with admin.sign-on.secret-file" + number
              : "its token endpoint answers with HTTP "
                  + response.getStatusCode()
                  + (error.matches("[a-z_]{1,30}") ? " and " + error : "")
                  + number);
    }
    OIDCTokens tokens;
    try {
      tokens = OIDCTokenResponse.parse(response).getOIDCTokens();
    } catch (ParseException | RuntimeException e) {
      throw unusable("its token endpoint gives no readable tokens");
    }
    if (tokens.getIDToken() == null) {
      throw unusable("its token endpoint gives no ID token");
    }
    return tokens;
  }

  /** A sentence with the number under which Microsoft explains an error; empty without one. */
  static String errorNumber(String description) {
    return ERROR_NUMBER
        .matcher(description)
        .results()
        .findFirst()
        .map(found -> ". The provider's error number is " + found.group())
        .orElse("");
  }

  private ClientAuthentication login(OIDCProviderMetadata description, Secret known) {
    List<ClientAuthenticationMethod> methods = description.getTokenEndpointAuthMethods();
    return methods == null || methods.contains(ClientAuthenticationMethod.CLIENT_SECRET_BASIC)
        ? new ClientSecretBasic(client, known)
        : new ClientSecretPost(client, known);
  }

  private Map<String, Object> validate(OIDCProviderMetadata description, Attempt attempt, JWT token)
      throws IOException {
    JWKSet keys;
    try {
      keys = JWKSet.parse(fetch(get(description.getJWKSetURI())));
    } catch (java.text.ParseException | RuntimeException e) {
      throw unusable("its keys cannot be read: " + quote(e.getMessage()));
    }
    try {
      return new IDTokenValidator(
              new Issuer(config.issuer()),
              client,
              new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(keys)),
              null)
          .validate(token, new Nonce(attempt.nonce()))
          .toJWTClaimsSet()
          .getClaims();
    } catch (BadJOSEException | JOSEException | ParseException | RuntimeException e) {
      throw refusal("the provider's ID token is refused: " + quote(e.getMessage()));
    }
  }

  private Map<String, Object> userInfo(OIDCProviderMetadata description, OIDCTokens tokens)
      throws IOException {
    try {
      return Objects.requireNonNull(
          JSONObjectUtils.parse(
              fetch(
                  new UserInfoRequest(description.getUserInfoEndpointURI(), tokens.getAccessToken())
                      .toHTTPRequest())));
    } catch (java.text.ParseException | RuntimeException e) {
      throw unusable("its userinfo is no JSON object");
    }
  }

  private static HTTPRequest get(URI address) {
    return new HTTPRequest(HTTPRequest.Method.GET, address);
  }

  private String fetch(HTTPRequest request) throws IOException {
    HTTPResponse response = send(request);
    if (response.getStatusCode() != HTTPResponse.SC_OK) {
      throw unusable(
          quote(request.getURI().toString()) + " answers with HTTP " + response.getStatusCode());
    }
    return response.getContent();
  }

  private HTTPResponse send(HTTPRequest request) throws IOException {
    try {
      return http.send(request);
    } catch (IOException e) {
      throw new IOException(
          "the sign-in provider %s cannot be reached (%s): try again later, or tell whoever runs this page"
              .formatted(config.issuer(), quote(e.getMessage())),
          e);
    }
  }

  private IOException unusable(String why) {
    return new IOException(
        "the sign-in provider " + config.issuer() + " cannot be used: " + why,
        new IOException(why));
  }

  private static NotSignedInException refusal(String why) {
    return new NotSignedInException(null, why);
  }

  private static String quote(@Nullable String text) {
    return OneLine.of(Objects.toString(text, "no reason is known"), MAX_QUOTE_CHARACTERS);
  }
}
