package io.tributary.training.chat;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Joints;
import io.tributary.common.model.ChatFormat.Notation;
import io.tributary.common.model.ChatFormat.Tools;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.pretrained.ChatFiles;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The common format of tools, and the tools of a stated chat format. */
@NullMarked
final class ToolFormats {
  /** llama.cpp and Ollama parse these. */
  static final Joints COMMON_CALLS =
      new Joints("<tool_call>\n", "\n</tool_call>\n<tool_call>\n", "\n</tool_call>");

  private static final Pattern KNOWS_TOOLS = Pattern.compile("\\btools\\b");
  static final String HEADING = "You can call these tools:\n";

  private ToolFormats() {}

  static boolean areInTemplate(ChatFiles files) {
    return files.template().filter(text -> KNOWS_TOOLS.matcher(text).find()).isPresent();
  }

  /** Adds the common format, unless the model has learned another. A job need not state it. */
  static ChatFormat completed(ChatFormat format, ChatFiles files) {
    return areInTemplate(files) ? format : withCommon(format);
  }

  /** Its definitions have no spaces: they are most of a prompt, and Ollama writes them so. */
  static ChatFormat withCommon(ChatFormat format) {
    if (format.tools() != null) {
      return format;
    }
    Turn system =
        format.system() == null ? Turn.of(format.user().before(), "\n\n") : format.system();
    Turn user = format.user();
    return Kinds.with(
        format,
        "tools",
        new Tools(
            null,
            format.defaultSystem() == null ? system.before() + HEADING : null,
            new Joints("\n\n" + HEADING, "\n", system.after()),
            Notation.COMPACT,
            format.system() == null || format.systemInUser(),
            COMMON_CALLS,
            null,
            "\n",
            new Joints(
                user.before() + "<tool_response>\n",
                "\n</tool_response>\n<tool_response>\n",
                "\n</tool_response>" + user.after()),
            false));
  }

  /** Returns what stands between a conversation's {@code begin} and its system message. */
  static String beforeSystem(ChatFormat format) {
    String own = format.tools().beforeSystem();
    return own != null ? own : format.system().before();
  }

  /** The same between {@code begin} and the tools, where there is no system message. */
  static String withoutSystem(ChatFormat format) {
    String own = format.tools().withoutSystem();
    return own != null
        ? own
        : beforeSystem(format) + format.defaultSystem() + format.tools().list().before();
  }
}
