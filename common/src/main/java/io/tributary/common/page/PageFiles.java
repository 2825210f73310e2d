package io.tributary.common.page;

import io.tributary.common.http.Exchange;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The files that a browser loads for a page. They hold no secret. */
@NullMarked
public final class PageFiles {
  private static final Pattern ASSET = Pattern.compile("/[a-z-]+\\.(js|css)");

  private PageFiles() {}

  /** Sets the headers that keep other web sites from using an answer. */
  public static void protect(Exchange exchange) {
    BrowserRules.HEADERS.forEach(exchange::set);
  }

  /**
   * Sends a script or a style sheet, and says whether the path names one.
   *
   * @param index the file for the path {@code /}
   */
  public static boolean send(Exchange exchange, String path, String index) {
    boolean isAsset =
        ASSET.matcher(path).matches() && PageFiles.class.getResource(path.substring(1)) != null;
    if (!isAsset && !path.equals("/")) {
      return false;
    }
    String type = !isAsset ? "html" : path.endsWith(".js") ? "javascript" : "css";
    exchange.send(
        200,
        "text/" + type + "; charset=utf-8",
        PageServer.resource(isAsset ? path.substring(1) : index));
    return true;
  }
}
