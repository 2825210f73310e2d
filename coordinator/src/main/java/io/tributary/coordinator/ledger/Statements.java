package io.tributary.coordinator.ledger;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The statements of a {@link SqliteLedger}'s one connection. SQLite compiles each text once, at its
 * first use: compiling one anew for every row costs several times what running it does. Used only
 * inside the ledger's transactions, so under its lock.
 *
 * <p>Texts are constants and values are bound, never written into them: at most {@link
 * #MAX_PREPARED} texts are known.
 */
final class Statements {
  /** More than the tables have: whoever builds texts out of values is found out. */
  static final int MAX_PREPARED = 64;

  /** Takes the write lock at once, so that nothing that was read can change before the write. */
  static final String WRITING = "IMMEDIATE";

  /** Sees one state of the ledger, and holds up no other reader or writer. */
  static final String READING = "DEFERRED";

  private static final Logger LOG = LoggerFactory.getLogger(Statements.class);

  private Connection connection;
  private final Map<String, Prepared> prepared = new HashMap<>();

  private record Prepared(PreparedStatement statement, int parameters) {}

  Statements(Connection connection) {
    this.connection = connection;
  }

  /** Makes a value of a row. */
  @FunctionalInterface
  interface Reader<T> {
    /** Reads the columns in the order in which the statement names them. */
    T read(Row row) throws SQLException;
  }

  /** The columns of a row, one after the other. */
  static final class Row {
    private final ResultSet rows;
    private int column;

    private Row(ResultSet rows) {
      this.rows = rows;
    }

    String text() throws SQLException {
      return present(rows.getString(++column));
    }

    Optional<String> optionalText() throws SQLException {
      return Optional.ofNullable(rows.getString(++column));
    }

    byte[] bytes() throws SQLException {
      return present(rows.getBytes(++column));
    }

    int integer() throws SQLException {
      return rows.getInt(++column);
    }

    long number() throws SQLException {
      return rows.getLong(++column);
    }

    /**
     * Reads the last column and compares it with the checksum of the row as it was read.
     *
     * @param name of the row, for people
     * @param columns as {@link #insert} had them
     */
    void requireChecksum(String name, Object... columns) throws SQLException {
      if (number() != checksum(columns)) {
        throw new LedgerFailures.DamagedRowException(name);
      }
    }

    /** The schema lets no such column be empty. */
    private static <T> T present(T value) {
      if (value == null) {
        throw new LedgerFailures.DamagedRowException("a table, which lacks a value,");
      }
      return value;
    }
  }

  /**
   * All rows that a query finds.
   *
   * @param values for its question marks: texts, numbers and bytes
   */
  <T> List<T> all(String sql, Reader<T> reader, Object... values) {
    return read(sql, reader, Integer.MAX_VALUE, values);
  }

  /** The first row that a query finds. */
  <T> Optional<T> first(String sql, Reader<T> reader, Object... values) {
    return read(sql, reader, 1, values).stream().findFirst();
  }

  /**
   * Adds a row, whose last column is the checksum of the others.
   *
   * @param columns texts, numbers, bytes, and null
   */
  void insert(String sql, Object... columns) {
    Object[] values = Arrays.copyOf(columns, columns.length + 1);
    values[columns.length] = checksum(columns);
    update(sql, values);
  }

  /**
   * CRC-32C over a row, its key included. SQLite notices damage to the structure of a page, not to
   * a number or a digest in it; a flipped weight must not be folded in silence. It is against bad
   * disks, not against people.
   *
   * @param columns bytes and what has one spelling only; each is framed by its length
   */
  static long checksum(Object... columns) {
    CRC32C crc = new CRC32C();
    for (Object column : columns) {
      byte[] bytes =
          column instanceof byte[] raw
              ? raw
              : Objects.toString(column, "").getBytes(StandardCharsets.UTF_8);
      crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).flip());
      crc.update(bytes);
    }
    return crc.getValue();
  }

  /**
   * Changes rows.
   *
   * @param values for its question marks: texts, numbers, bytes, and null
   */
  void update(String sql, Object... values) {
    use(sql, values, PreparedStatement::executeUpdate);
  }

  /** Goes on with another connection, when those of the one before are closed. */
  void use(Connection next) {
    connection = next;
  }

  /** Frees what SQLite keeps of them. */
  void close() throws SQLException {
    for (Prepared each : prepared.values()) {
      each.statement().close();
    }
    prepared.clear();
  }

  private <T> List<T> read(String sql, Reader<T> reader, int most, Object... values) {
    return use(
        sql,
        values,
        statement -> {
          List<T> read = new ArrayList<>();
          try (ResultSet rows = statement.executeQuery()) { // open, it would hold the transaction
            while (read.size() < most && rows.next()) {
              read.add(reader.read(new Row(rows)));
            }
          }
          return read;
        });
  }

  /** What is done with a statement. */
  @FunctionalInterface
  private interface Use<T> {
    T of(PreparedStatement statement) throws SQLException;
  }

  private <T> T use(String sql, Object[] values, Use<T> use) {
    try {
      PreparedStatement statement = bound(sql, values);
      return use.of(statement);
    } catch (SQLException e) {
      forget(sql); // what has failed is compiled again
      throw new LedgerFailures.FailedStatementException(e);
    }
  }

  private PreparedStatement bound(String sql, Object[] values) throws SQLException {
    Prepared known = prepared.get(sql);
    if (known == null) {
      known = prepare(sql);
    }
    if (known.parameters() != values.length) { // else one of the last use would be taken
      throw new IllegalArgumentException(
          values.length + " values for " + known.parameters() + " question marks in: " + sql);
    }
    for (int i = 0; i < values.length; i++) {
      bind(known.statement(), i + 1, values[i]);
    }
    return known.statement();
  }

  private Prepared prepare(String sql) throws SQLException {
    if (prepared.size() >= MAX_PREPARED) {
      throw new IllegalStateException("more than " + MAX_PREPARED + " statements, with: " + sql);
    }
    PreparedStatement statement = connection.prepareStatement(sql);
    Prepared made = new Prepared(statement, statement.getParameterMetaData().getParameterCount());
    prepared.put(sql, made);
    return made;
  }

  private static void bind(PreparedStatement statement, int index, Object value)
      throws SQLException {
    if (value instanceof String text) {
      statement.setString(index, text);
    } else if (value instanceof Long number) {
      statement.setLong(index, number);
    } else if (value instanceof Integer number) {
      statement.setInt(index, number);
    } else if (value instanceof byte[] bytes) {
      statement.setBytes(index, bytes);
    } else if (value == null) {
      statement.setNull(index, Types.NULL);
    } else {
      throw new IllegalArgumentException("no column holds a " + value.getClass().getName());
    }
  }

  private void forget(String sql) {
    Prepared failed = prepared.remove(sql);
    if (failed != null) {
      try {
        failed.statement().close();
      } catch (SQLException e) {
        // Its own failure is being told already.
      }
    }
  }

  // ---- transactions ----

  /** What is done in one. */
  @FunctionalInterface
  interface Work<T> {
    /** Does it. */
    T run() throws SQLException;
  }

  /**
   * One transaction on a connection that the caller has to itself: commits when the work returns;
   * whatever it throws leaves the ledger as it was.
   *
   * <p>BEGIN and COMMIT are said in SQL: the driver's own transactions begin the next one as soon
   * as one is committed, and could then fail for something that is durable already.
   */
  static <T> T inTransaction(Connection connection, String mode, Work<T> work) throws SQLException {
    return inTransaction(connection, sql -> execute(connection, sql), mode, work);
  }

  /** The same on this connection, with BEGIN and COMMIT compiled once. */
  <T> T inTransaction(String mode, Work<T> work) throws SQLException {
    return inTransaction(connection, this::executePrepared, mode, work);
  }

  private interface Command {
    void run(String sql) throws SQLException;
  }

  private void executePrepared(String sql) throws SQLException {
    try {
      bound(sql, new Object[0]).executeUpdate();
    } catch (SQLException e) {
      forget(sql);
      throw e;
    }
  }

  private static <T> T inTransaction(
      Connection connection, Command command, String mode, Work<T> work) throws SQLException {
    command.run("BEGIN " + mode);
    boolean committed = false;
    try {
      T result = work.run();
      command.run("COMMIT");
      committed = true;
      return result;
    } finally {
      if (!committed) {
        rollBack(connection);
      }
    }
  }

  private static void rollBack(Connection connection) {
    try {
      execute(connection, "ROLLBACK");
    } catch (SQLException e) {
      LOG.debug("no transaction was left to roll back", e); // SQLite did so by itself
    }
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    }
  }
}
