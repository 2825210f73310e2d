package io.tributary.training.pretrained.formats;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Reads Python's pickles as data. A pickle is a program for a stack machine, and may ask to call
 * any function. Here nothing is ever looked up or called: the only names that pass are {@code
 * OrderedDict} and those that {@link TorchObjects} knows, and they give plain records.
 *
 * <p>Values are {@link Long}, {@link BigInteger}, {@link Double}, {@link Boolean}, {@link String},
 * {@link Constant}, {@link Sequence}, {@link Dictionary} and those records. A container may hold
 * itself, so none is ever hashed, compared or printed. Format: Python's {@code pickletools},
 * protocols 2 to 5.
 */
@NullMarked
final class Pickle {
  /** Most bytes of all pickles in a file. BERT's have about 50,000. */
  static final int MAX_BYTES = 16 << 20;

  /** Most instructions, which bounds the number of objects too. A tensor takes about 40. */
  static final int MAX_STEPS = 1_000_000;

  static final int MAX_NESTING = 32;
  private static final int MAX_TEXT_BYTES = 64 << 10;
  private static final int MAX_NAME_BYTES = 256;

  enum Constant {
    NONE,
    ORDERED_DICT
  }

  private abstract static class Container {
    int depth = 1;
  }

  /** A list or a tuple. */
  static final class Sequence extends Container {
    final List<Object> items = new ArrayList<>();
  }

  /** A dict or an OrderedDict. */
  static final class Dictionary extends Container {
    final Map<String, Object> entries = new LinkedHashMap<>();
  }

  private final Path path;
  private final InputStream in;
  private final long length;
  private final TorchObjects torch;
  private final List<Object> stack = new ArrayList<>();
  private final Deque<Integer> marks = new ArrayDeque<>();
  private final Map<Long, Object> memo = new HashMap<>();
  private long position;
  private int steps;

  /** Reads at most {@code length} bytes of the stream. */
  Pickle(Path path, InputStream in, long length, TorchObjects torch) {
    this.path = path;
    this.in = in;
    this.length = length;
    this.torch = torch;
  }

  /** The number of bytes that have been read. */
  long position() {
    return position;
  }

  /** Reads the next pickle of the stream. */
  Object next() throws IOException {
    memo.clear();
    for (int code = unsignedByte(); code != '.'; code = unsignedByte()) {
      count(1);
      step(code);
    }
    expect(stack.size() == 1 && marks.isEmpty(), "it does not end with one value");
    return pop();
  }

  private void step(int code) throws IOException {
    switch (code) {
      case 0x80 -> unsignedByte(); // PROTO
      case 0x95 -> bytes(8); // FRAME
      case 'N' -> stack.add(Constant.NONE);
      case 0x88, 0x89 -> stack.add(code == 0x88); // NEWTRUE, NEWFALSE
      case 'K' -> stack.add(unsigned(1)); // BININT1
      case 'M' -> stack.add(unsigned(2)); // BININT2
      case 'J' -> stack.add(integer(4)); // BININT
      case 0x8a -> stack.add(integer(unsignedByte())); // LONG1
      case 'G' -> stack.add(ByteBuffer.wrap(bytes(8)).getDouble()); // BINFLOAT
      case 'X', 'T' -> stack.add(text(unsigned(4))); // BINUNICODE, and Python 2's BINSTRING
      case 0x8c, 'U' -> stack.add(text(unsigned(1))); // their short forms
      case '(' -> { // MARK
        marks.push(stack.size());
        requireNesting(marks.size());
      }
      case ']', ')' -> stack.add(new Sequence()); // EMPTY_LIST, EMPTY_TUPLE
      case '}' -> stack.add(new Dictionary()); // EMPTY_DICT
      case 't' -> stack.add(append(popMarked(), new Sequence())); // TUPLE
      case 0x85, 0x86, 0x87 -> stack.add(append(pop(code - 0x84), new Sequence())); // TUPLE1 to 3
      case 'a' -> append(pop(1), top()); // APPEND
      case 'e' -> append(popMarked(), top()); // APPENDS
      case 's' -> put(pop(2), top()); // SETITEM
      case 'u' -> put(popMarked(), top()); // SETITEMS
      case 'q', 'r' -> memo.put(unsigned(code == 'q' ? 1 : 4), top()); // BINPUT, LONG_BINPUT
      case 0x94 -> memo.put((long) memo.size(), top()); // MEMOIZE
      case 'h', 'j' -> stack.add(recalled(unsigned(code == 'h' ? 1 : 4))); // BINGET, LONG_BINGET
      case 'c' -> stack.add(global(List.of(line(), line()))); // GLOBAL
      case 0x93 -> stack.add(global(pop(2))); // STACK_GLOBAL
      case 'R' -> stack.add(called(pop(2))); // REDUCE
      case 'Q' -> stack.add(torch.storage(items(pop()))); // BINPERSID
      case 'b' -> { // BUILD sets a state dict's _metadata, which holds only versions of modules.
        pop();
        expect(top() instanceof Dictionary, "it sets attributes of something that has none");
      }
      default ->
          throw Malformed.unsupported(
              path,
              ("its pickle has the instruction 0x%02x at byte %d, which no file of plain tensors has:"
                      + " fetch the file again, or %s")
                  .formatted(code, position - 1, TorchObjects.ADVICE));
    }
  }

  private Object global(List<Object> parts) {
    if (parts.get(0) instanceof String module && parts.get(1) instanceof String member) {
      String name = module + "." + member;
      return name.equals("collections.OrderedDict") ? Constant.ORDERED_DICT : torch.named(name);
    }
    throw damaged("a name is no text");
  }

  private Object called(List<Object> call) {
    List<Object> arguments = items(call.get(1));
    if (call.get(0) != Constant.ORDERED_DICT) {
      return torch.rebuilt(call.get(0), arguments);
    }
    Dictionary made = new Dictionary();
    if (!arguments.isEmpty()) { // Python 2 passes the entries as a list of pairs.
      for (Object pair : items(arguments.get(0))) {
        count(1 + items(pair).size());
        put(items(pair), made);
      }
    }
    return made;
  }

  private List<Object> items(Object value) {
    if (value instanceof Sequence sequence) {
      return sequence.items;
    }
    throw damaged("a list or a tuple is missing");
  }

  private Object append(List<Object> values, Object target) {
    items(target).addAll(values);
    values.forEach(value -> nest(value, (Container) target));
    return target;
  }

  private void put(List<Object> pairs, Object target) {
    if (!(target instanceof Dictionary dictionary) || pairs.size() % 2 != 0) {
      throw damaged("entries have no dictionary");
    }
    for (int i = 0; i < pairs.size(); i += 2) {
      Object key = pairs.get(i);
      if (!(key instanceof String || key instanceof Long)) {
        throw torch.refused("has a key that is neither a text nor a whole number");
      }
      expect(dictionary.entries.put(key.toString(), pairs.get(i + 1)) == null, "a key is repeated");
      nest(pairs.get(i + 1), dictionary);
    }
  }

  private void nest(Object value, Container outer) {
    if (value instanceof Container inner) {
      outer.depth = Math.max(outer.depth, inner.depth + 1);
      requireNesting(outer.depth);
    }
  }

  private void requireNesting(int depth) {
    if (depth > MAX_NESTING) {
      throw torch.refused("nests containers more than " + MAX_NESTING + " deep");
    }
  }

  private void count(int more) {
    steps += more;
    if (steps > MAX_STEPS) {
      throw torch.refused("has a pickle of more than " + MAX_STEPS + " instructions");
    }
  }

  private Object recalled(long index) {
    Object value = memo.get(index);
    if (value == null) {
      throw damaged("it refers to a value that it has not stored");
    }
    return value;
  }

  private Object top() {
    requireValues(1);
    return stack.get(stack.size() - 1);
  }

  private Object pop() {
    return pop(1).get(0);
  }

  private List<Object> pop(int count) {
    requireValues(count);
    List<Object> last = stack.subList(stack.size() - count, stack.size());
    List<Object> values = List.copyOf(last);
    last.clear();
    return values;
  }

  private List<Object> popMarked() {
    expect(!marks.isEmpty(), "a container ends that has not begun");
    return pop(stack.size() - marks.pop());
  }

  private void requireValues(int count) {
    expect(stack.size() - count >= (marks.isEmpty() ? 0 : marks.getFirst()), "a value is missing");
  }

  /** Little-endian, in two's complement. */
  private Object integer(int count) throws IOException {
    byte[] bigEndian = new byte[Math.max(1, count)];
    for (int i = count - 1; i >= 0; i--) {
      bigEndian[i] = (byte) unsignedByte();
    }
    BigInteger value = new BigInteger(bigEndian);
    return value.bitLength() < Long.SIZE ? (Object) value.longValue() : value;
  }

  private long unsigned(int count) throws IOException {
    long value = 0;
    for (int i = 0; i < count; i++) {
      value |= (long) unsignedByte() << (Byte.SIZE * i);
    }
    return value;
  }

  private String text(long count) throws IOException {
    expect(count <= MAX_TEXT_BYTES, "a text has more than " + MAX_TEXT_BYTES + " bytes");
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes((int) count)))
          .toString();
    } catch (CharacterCodingException e) {
      throw damaged("a text is not UTF-8");
    }
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = unsignedByte(); c != '\n'; c = unsignedByte()) {
      expect(line.length() < MAX_NAME_BYTES, "a name has more than " + MAX_NAME_BYTES + " bytes");
      line.append((char) c);
    }
    return line.toString();
  }

  private byte[] bytes(int count) throws IOException {
    byte[] bytes = new byte[count];
    for (int i = 0; i < count; i++) {
      bytes[i] = (byte) unsignedByte();
    }
    return bytes;
  }

  private int unsignedByte() throws IOException {
    if (position == MAX_BYTES) {
      throw torch.refused("has a pickle of more than " + MAX_BYTES + " bytes");
    }
    int value = position < length ? in.read() : -1;
    expect(value >= 0, "it is cut off");
    position++;
    return value;
  }

  private void expect(boolean holds, String otherwise) {
    if (!holds) {
      throw damaged(otherwise);
    }
  }

  private RuntimeException damaged(String how) {
    return Malformed.file(path, "its pickle is damaged at byte " + position + " (" + how + ")");
  }
}
