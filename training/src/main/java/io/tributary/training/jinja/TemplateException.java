package io.tributary.training.jinja;

/** A template is malformed, uses what is not supported, or has raised an error itself. */
public final class TemplateException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** With the reason as a clause, such as "it uses the filter xyz". */
  public TemplateException(String reason) {
    super(reason);
  }

  static TemplateException unsupported(String what) {
    return new TemplateException("it uses " + what + ", which is not supported");
  }
}
