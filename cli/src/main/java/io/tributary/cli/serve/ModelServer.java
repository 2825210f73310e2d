package io.tributary.cli.serve;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.serve.ServedModel.Api;
import io.tributary.cli.serve.ServedModel.Work;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.http.Exchange;
import io.tributary.common.http.HttpListener;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageFiles;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.Json;
import io.tributary.coordinator.workbench.Trial;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/** The routes of one model, and the limits of their requests. */
public final class ModelServer implements AutoCloseable {

  /** That run or wait. Images are large, so fewer of them may. */
  static final int MAX_REQUESTS = 128;

  private static final int MAX_IMAGE_REQUESTS = 16;
  private static final int MAX_IMAGE_BODY_BYTES = 17 << 20;

  /** Between so many rows of a request, others get their turn, and a client that left is seen. */
  private static final int ROWS_AT_ONCE = 32;

  private static final int MAX_ROWS = 10_000;

  /** The tree of a body such as [{},{},{}] is so many times as large. */
  private static final int HEAP_PER_BODY_BYTE = 64;

  /** What nginx counts a request as whose client has left. */
  private static final int CLIENT_LEFT = 499;

  private static final ObjectReader STRICT =
      Json.MAPPER
          .reader()
          .with(
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
              DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY);

  private final Access access;
  private final String name;
  private final long started = Instant.now().getEpochSecond();
  private final Trial form;
  private final int maxRequests;
  private final int maxBodyBytes;
  private final Semaphore places;
  private final HeapShare bodies = new HeapShare();
  private final HttpListener listener;
  private final ServedModel model;
  private final ExecutorService threads = Executors.newCachedThreadPool(Daemons.named("serve"));
  private final Map<Integer, LongAdder> statuses = new ConcurrentHashMap<>();
  private final AtomicBoolean closing = new AtomicBoolean();

  /** Takes the port, loads the model, and begins to answer. */
  public ModelServer(AskedModel asked, Access access) {
    asked.requirePredicts();
    Path path = asked.path();
    this.access = access;
    this.name = AskedModel.isHuggingFace(path) ? path.toString() : asked.description().run();
    this.form =
        asked.fitted().map(Trial::of).orElseGet(() -> Trial.of(asked.description().config(), true));
    boolean images = form.kind() == Trial.Kind.IMAGE;
    this.maxRequests = images ? MAX_IMAGE_REQUESTS : MAX_REQUESTS;
    this.maxBodyBytes = images ? MAX_IMAGE_BODY_BYTES : Exchange.MAX_BODY_BYTES;
    this.places = new Semaphore(maxRequests);
    this.listener = access.listen();
    try {
      TrainedModel trained = TrainedModel.of(asked);
      this.model =
          form.kind() == Trial.Kind.CHAT || form.kind() == Trial.Kind.CONTINUATION
              ? new ServedLanguageModel(asked, trained)
              : new ServedPredictor(asked, trained, form);
    } catch (RuntimeException e) {
      listener.close();
      throw e;
    }
    listener.serve(exchange -> refusing(exchange, () -> route(exchange)));
  }

  public String url() {
    return access.url(listener.port());
  }

  String name() {
    return name;
  }

  String usage() {
    return model.usage(url());
  }

  private void route(Exchange exchange) {
    String path = exchange.target().replaceFirst("\\?.*", "");
    PageFiles.protect(exchange);
    access.requireOwnSite(exchange, path);
    if (exchange.method().equals("GET") && PageFiles.send(exchange, path, "serve.html")) {
      return;
    }
    if (!path.equals("/health")) {
      access.requireKey(exchange);
    }
    if (closing.get() && !path.equals("/metrics")) {
      throw new ApiException(503, "stopping", "the server is stopping: ask again later");
    }
    switch (path.startsWith("/v1/models/") ? "/v1/models/NAME" : path) {
      case "/health" -> get(exchange, Map.of("status", "ok"));
      case "/form" ->
          get(exchange, Map.of("name", name, "trial", form, "pairs", model.mayReadPairs()));
      case "/v1/models" -> get(exchange, Map.of("object", "list", "data", List.of(described())));
      case "/v1/models/NAME" -> get(exchange, described());
      case "/metrics" -> metrics(exchange);
      case "/predict" -> post(exchange, body -> predict(body, exchange));
      case "/v1/chat/completions" ->
          post(exchange, model.completion(Api.CHAT_COMPLETIONS, name, exchange));
      case "/v1/completions" -> post(exchange, model.completion(Api.COMPLETIONS, name, exchange));
      case "/v1/responses" -> post(exchange, model.completion(Api.RESPONSES, name, exchange));
      default ->
          throw new ApiException(
              404,
              "unknown_url",
              "known paths are /, /predict, /health, /metrics, /v1/models, /v1/chat/completions, /v1/completions and /v1/responses");
    }
  }

  private Map<String, Object> described() {
    return Map.of("id", name, "object", "model", "created", started, "owned_by", "tributary");
  }

  private void predict(JsonNode body, Exchange exchange) throws IOException {
    List<JsonNode> rows = body.isArray() ? body.valueStream().toList() : List.of(body);
    if (rows.size() > MAX_ROWS || !rows.stream().allMatch(JsonNode::isObject)) {
      throw ApiException.invalid(
          "the body", "must be a JSON object, or a list of at most " + MAX_ROWS + " objects");
    }
    AtomicBoolean left = new AtomicBoolean();
    exchange.whenLeft(() -> left.set(true));
    List<ObjectNode> answers = new ArrayList<>();
    for (int first = 0; first < rows.size(); first += ROWS_AT_ONCE) {
      if (left.get()) {
        throw new CancellationException();
      }
      answers.addAll(
          model.predict(
              rows.subList(first, Math.min(rows.size(), first + ROWS_AT_ONCE)), exchange));
    }
    if (body.isObject() && answers.get(0).path("prediction").isNull()) {
      throw new ApiException(400, "unanswered", answers.get(0).path("note").asText());
    }
    AnswerWriter.sendWhole(Json.of(body.isArray() ? answers : answers.get(0)), exchange);
  }

  private void metrics(Exchange exchange) {
    requireMethod(exchange, "GET");
    Metrics metrics = new Metrics();
    metrics.gauge(
        "serve.active.requests",
        "Requests that run or wait.",
        maxRequests - places.availablePermits());
    statuses.forEach((status, count) ->
        metrics.counter(
            "serve.requests",
            "Requests that have ended.",
            count.sum(),
            "status",
            status.toString()));
    model.measure(metrics);
    exchange.send(200, "text/plain; version=0.0.4; charset=utf-8", metrics.scrape());
  }

  private static void get(Exchange exchange, Object answer) {
    requireMethod(exchange, "GET");
    exchange.send(200, "application/json", Json.of(answer));
  }

  private static void requireMethod(Exchange exchange, String method) {
    if (!exchange.method().equals(method)) {
      exchange.set("Allow", method);
      throw new ApiException(405, "method_not_allowed", "this path takes only " + method);
    }
  }

  /** The request waits on a thread of its own, so that health and refusals stay quick. */
  private void post(Exchange exchange, Work work) {
    requireMethod(exchange, "POST");
    if (!places.tryAcquire()) {
      exchange.set("Retry-After", "1");
      throw new ApiException(
          429, "rate_limit_exceeded", maxRequests + " requests run or wait already: ask again");
    }
    exchange.handOver(
        threads,
        () -> {
          try {
            refusing(exchange, () -> answer(exchange, work));
          } finally {
            places.release();
          }
        });
  }

  private void answer(Exchange exchange, Work work) {
    try {
      byte[] body = exchange.body(maxBodyBytes);
      bodies.use((long) HEAP_PER_BODY_BYTE * body.length, () -> work.run(STRICT.readTree(body)));
      count(200);
    } catch (Exchange.TooLargeException e) {
      throw new ApiException(413, null, "request_too_large", e.getMessage());
    } catch (JsonProcessingException e) {
      throw ApiException.invalid(
          "the body", "is not valid JSON:  " + OneLine.of(e.getOriginalMessage()));
    } catch (IOException | UncheckedIOException | CancellationException left) {
      count(CLIENT_LEFT);
    }
  }

  private void refusing(Exchange exchange, Runnable work) {
    try {
      work.run();
    } catch (RuntimeException e) {
      ApiException refusal = ApiException.of(e);
      count(refusal.status);
      exchange.send(refusal.status, "application/json", refusal.json());
    }
  }

  private void count(int status) {
    statuses.computeIfAbsent(status, any -> new LongAdder()).increment();
  }

  /** Refuses new requests, and waits for those that it has taken. */
  @Override
  public void close() {
    if (closing.compareAndSet(false, true)) {
      places.acquireUninterruptibly(maxRequests);
      listener.close();
      threads.shutdown();
      model.close();
    }
  }
}
