package io.tributary.client.data.formats;

import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.TimeUnit;
import org.apache.parquet.format.Type;
import org.apache.parquet.schema.PrimitiveType;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type.Repetition;

/**
 * What the stored values of a Parquet column mean, by its logical type or its older converted one.
 */
final class ParquetValues {
  private static final int JULIAN_DAY_OF_EPOCH = 2_440_588;

  private static final LocalDateTime EPOCH = LocalDate.EPOCH.atStartOfDay();

  private ParquetValues() {}

  static PrimitiveType type(SchemaElement field) {
    PrimitiveTypeName name =
        field.getType() == Type.BYTE_ARRAY
            ? PrimitiveTypeName.BINARY
            : PrimitiveTypeName.valueOf(field.getType().name());
    return new PrimitiveType(Repetition.OPTIONAL, name, field.getType_length(), field.getName());
  }

  /** Takes the value at which a reader of this column stands. */
  static Function<ColumnReader, Object> of(SchemaElement field) {
    LogicalType logical = field.isSetLogicalType() ? field.getLogicalType() : new LogicalType();
    return switch (field.getType()) {
      case BOOLEAN -> ColumnReader::getBoolean;
      case FLOAT -> ColumnReader::getFloat;
      case DOUBLE -> ColumnReader::getDouble;
      case INT32 -> whole(field, logical).compose(reader -> (long) reader.getInteger());
      case INT64 -> whole(field, logical).compose(ColumnReader::getLong);
      case INT96 ->
          reader -> {
            ByteBuffer stored = littleEndian(bytes(reader));
            return EPOCH
                .plusNanos(stored.getLong())
                .plusDays((long) stored.getInt() - JULIAN_DAY_OF_EPOCH);
          };
      case BYTE_ARRAY, FIXED_LEN_BYTE_ARRAY -> binary(field, logical).compose(ParquetValues::bytes);
    };
  }

  private static Function<Long, Object> whole(SchemaElement field, LogicalType logical) {
    String converted = String.valueOf(field.getConverted_type());
    ChronoUnit convertedUnit = converted.endsWith("MILLIS") ? ChronoUnit.MILLIS : ChronoUnit.MICROS;
    if (isDecimal(field, logical)) {
      int scale = scale(field, logical);
      return value -> BigDecimal.valueOf(value, scale);
    }
    if (logical.isSetDATE() || converted.equals("DATE")) {
      return LocalDate::ofEpochDay;
    }
    if (logical.isSetTIMESTAMP() || converted.startsWith("TIMESTAMP_")) {
      ChronoUnit unit =
          logical.isSetTIMESTAMP() ? unit(logical.getTIMESTAMP().getUnit()) : convertedUnit;
      return value -> EPOCH.plus(value, unit);
    }
    if (logical.isSetTIME() || converted.startsWith("TIME_")) {
      ChronoUnit unit = logical.isSetTIME() ? unit(logical.getTIME().getUnit()) : convertedUnit;
      return value -> LocalTime.MIDNIGHT.plus(value, unit);
    }
    if (logical.isSetINTEGER()
        ? !logical.getINTEGER().isIsSigned()
        : converted.startsWith("UINT")) {
      return field.getType() == Type.INT32
          ? value -> value & 0xffffffffL
          : value -> new BigInteger(Long.toUnsignedString(value));
    }
    return value -> value;
  }

  private static Function<byte[], Object> binary(SchemaElement field, LogicalType logical) {
    if (isDecimal(field, logical)) {
      int scale = scale(field, logical);
      return bytes -> {
        FormatLimits.atMost(bytes.length, FormatLimits.MAX_DIGITS, "bytes in one number");
        return new BigDecimal(new BigInteger(bytes), scale);
      };
    }
    if (logical.isSetFLOAT16()) {
      return bytes -> half(littleEndian(bytes).getShort());
    }
    if (logical.isSetUUID()) {
      return bytes -> new UUID(ByteBuffer.wrap(bytes).getLong(), ByteBuffer.wrap(bytes).getLong(8));
    }
    boolean text = logical.isSetSTRING() || field.getConverted_type() == ConvertedType.UTF8;
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    return bytes -> {
      try {
        return decoder.decode(ByteBuffer.wrap(bytes)).toString();
      } catch (CharacterCodingException e) {
        if (text) {
          throw new UncheckedIOException(e);
        }
        return "0x" + HexFormat.of().formatHex(bytes);
      }
    };
  }

  private static double half(short bits) {
    int exponent = (bits >> 10) & 0x1f;
    int fraction = bits & 0x3ff;
    if (exponent == 0x1f) {
      return fraction == 0 ? bits * Double.POSITIVE_INFINITY : Double.NaN;
    }
    return Math.copySign(
        Math.scalb(fraction + (exponent == 0 ? 0.0 : 1024.0), Math.max(1, exponent) - 25), bits);
  }

  private static boolean isDecimal(SchemaElement field, LogicalType logical) {
    return logical.isSetDECIMAL() || field.getConverted_type() == ConvertedType.DECIMAL;
  }

  private static int scale(SchemaElement field, LogicalType logical) {
    return Objects.checkIndex(
        logical.isSetDECIMAL() ? logical.getDECIMAL().getScale() : field.getScale(),
        FormatLimits.MAX_DIGITS);
  }

  private static ChronoUnit unit(TimeUnit unit) {
    return unit.isSetMILLIS()
        ? ChronoUnit.MILLIS
        : unit.isSetMICROS() ? ChronoUnit.MICROS : ChronoUnit.NANOS;
  }

  private static byte[] bytes(ColumnReader reader) {
    FormatLimits.atMost(
        reader.getBinary().length(), FormatLimits.MAX_ROW_BYTES, "bytes in one cell");
    return reader.getBinary().getBytes();
  }

  private static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
