package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.LanguageModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** A refusal, in the form of OpenAI's errors. */
final class ApiException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  final int status;
  private final @Nullable String param;
  private final @Nullable String code;

  ApiException(
      int status, @Nullable String param, @Nullable String code, @Nullable String message) {
    super(message, null, false, false);
    this.status = status;
    this.param = param;
    this.code = code;
  }

  ApiException(int status, String code, String message) {
    this(status, null, code, message);
  }

  /** One field of the request is wrong. The message begins with its name. */
  static ApiException invalid(String param, String why) {
    return new ApiException(400, param, "invalid_value", param + " " + why);
  }

  static ApiException unsupported(String param, String advice) {
    return new ApiException(
        400, param, "unsupported_parameter", OneLine.of(param) + " is not supported: " + advice);
  }

  static ApiException of(RuntimeException failure) {
    if (failure instanceof ApiException own) {
      return own;
    } else if (failure.getCause() instanceof LanguageModel.TooLongException) {
      // LiteLLM knows this error by OpenAI's words, not by its code.
      String message = "This model's maximum context length is exceeded: " + failure.getMessage();
      return new ApiException(400, null, "context_length_exceeded", message);
    } else if (failure instanceof UserErrorException explained) {
      int status = explained.kind() == UserErrorException.Kind.USAGE ? 400 : 500;
      return new ApiException(status, null, null, failure.getMessage());
    }
    // Without its message, which may quote a prompt.
    LoggerFactory.getLogger(ApiException.class)
        .error("{} at {}", failure.getClass(), List.of(failure.getStackTrace()));
    return new ApiException(
        500, null, null, "this is a defect: please report it with the server's log");
  }

  String json() {
    ObjectNode all = Json.MAPPER.createObjectNode();
    all.putObject("error")
        .put("message", getMessage())
        .put(
            "type",
            status >= 500
                ? "server_error"
                : status == 429 ? "rate_limit_error" : "invalid_request_error")
        .put("param", param)
        .put("code", code);
    return all.toString();
  }
}
