package io.tributary.common.analysis.methods;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.result.AnalysisResult;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Where an analysis stands, in the place of a model's weights: so it is stored, sent, signed and
 * replayed as they are.
 *
 * <p>Each float is a whole number of three bytes. The bytes are a header and the analysis's own
 * state, each after its length, and then zeros. Before round 1 all are zeros.
 */
public final class AnalysisState {

  private static final int FLOAT_HOLDS = 3;
  private static final int MAX_STATE_BYTES = 1 << 28;
  private static final int MAX_FAILURE_CHARACTERS = 600;
  private static final int HEADER_BYTES = 8 * MAX_FAILURE_CHARACTERS;
  private static final int SITE_BYTES = 70;

  /**
   * What the states of all analyses have.
   *
   * @param round the last one whose sums are in it
   * @param failure why it has ended without a result
   */
  public record Header(
      AnalysisPlan plan, List<String> sites, int round, boolean ended, @Nullable String failure) {}

  private final Header header;
  private final byte[] own;

  private AnalysisState(Header header, byte[] own) {
    this.header = header;
    this.own = own;
  }

  /** The number of floats in every state of a job. */
  public static int floats(AnalysisPlan plan) {
    int own = Analyses.of(plan).mostStateBytes();
    Checks.range("the bytes of this analysis's state", own, 0, MAX_STATE_BYTES);
    return (HEADER_BYTES
            + ConfigReader.toCanonicalJson(plan).length
            + SITE_BYTES * plan.sites()
            + own)
        / FLOAT_HOLDS;
  }

  /** The state before round 1. */
  public static AnalysisState first(AnalysisPlan plan, List<String> sites) {
    return new AnalysisState(new Header(plan, sites, 0, false, null), new byte[0]);
  }

  /** Whether a model is the state of an analysis. */
  public static boolean isOne(ModelConfig model) {
    return AnalysisFormat.of(model).isPresent();
  }

  /** The state in a model directory; empty if that holds a trained model, or no round yet. */
  public static Optional<AnalysisState> in(ModelDirectory directory) {
    ModelDescription description = directory.description();
    try {
      return isOne(description.config()) && description.round() > 0
          ? Optional.of(of(directory.weights(description)))
          : Optional.empty();
    } catch (IOException e) {
      throw UserErrorException.failed(directory.path() + " cannot be used: " + OneLine.of(e), e);
    }
  }

  /** Reads the weights file of a round from 1. */
  public static AnalysisState read(Path weights) throws IOException {
    return of(FloatFile.values(ByteBuffer.wrap(Files.readAllBytes(weights))));
  }

  /** Reads the weights of a round from 1. */
  public static AnalysisState of(float[] weights) throws IOException {
    try {
      byte[] header = part(weights, 0);
      return new AnalysisState(
          ConfigReader.readJson(header, Header.class, "its header"),
          part(weights, Integer.BYTES + header.length));
    } catch (UserErrorException | BufferUnderflowException e) {
      throw new IOException("the state of the analysis is not readable", e);
    }
  }

  /**
   * The bytes behind a length. Most of the weights are zeros behind both parts, and are not read.
   */
  private static byte[] part(float[] weights, int at) {
    return bytes(
        weights, at + Integer.BYTES, ByteBuffer.wrap(bytes(weights, at, Integer.BYTES)).getInt());
  }

  private static byte[] bytes(float[] weights, int first, int count) {
    if (count < 0 || count > (long) weights.length * FLOAT_HOLDS - first) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[count];
    for (int i = 0; i < count; i++) {
      int later = FLOAT_HOLDS - 1 - (first + i) % FLOAT_HOLDS;
      bytes[i] = (byte) ((int) weights[(first + i) / FLOAT_HOLDS] >> (later * Byte.SIZE));
    }
    return bytes;
  }

  /** This state as weights. */
  public float[] weights() {
    float[] weights = new float[floats(header.plan())];
    byte[] head = ConfigReader.toCanonicalJson(header);
    int used = Math.ceilDiv(2 * Integer.BYTES + head.length + own.length, FLOAT_HOLDS);
    ByteBuffer bytes =
        ByteBuffer.allocate(used * FLOAT_HOLDS)
            .putInt(head.length)
            .put(head)
            .putInt(own.length)
            .put(own)
            .clear();
    for (int i = 0; i < used; i++) {
      weights[i] =
          (float)
              ((Byte.toUnsignedInt(bytes.get()) << Short.SIZE)
                  | Short.toUnsignedInt(bytes.getShort()));
    }
    return weights;
  }

  /** The same state with numbers in place of the sites' names. */
  public AnalysisState withoutSiteNames() {
    AnalysisPlan plan = header.plan();
    return new AnalysisState(
        new Header(
            Kinds.with(plan, "rules", Kinds.with(plan.rules(), "sites", null)),
            IntStream.rangeClosed(1, header.sites().size()).mapToObj(i -> "site-" + i).toList(),
            header.round(),
            header.ended(),
            header.failure()),
        own);
  }

  /** Plan, sites and round, and whether it has ended. */
  public Header header() {
    return header;
  }

  /** The analysis's own state. */
  public <S> S own(Analysis<S> analysis) throws IOException {
    return header.round() == 0 ? analysis.first() : analysis.codec().decode(own);
  }

  /** The state after the next round, which had these sums. */
  public AnalysisState after(long[] sums) throws IOException {
    return after(sums, true);
  }

  /** The same, or if it is not screened by {@link Analysis#nextUnscreened}. */
  public AnalysisState after(long[] sums, boolean screened) throws IOException {
    return after(Analyses.of(header.plan()), new SumReader(sums), screened);
  }

  private <S> AnalysisState after(Analysis<S> analysis, SumReader sums, boolean screened)
      throws IOException {
    int round = header.round() + 1;
    Analysis.Progress<S> progress =
        screened
            ? analysis.next(own(analysis), round, header.sites(), sums)
            : analysis.nextUnscreened(own(analysis), round, header.sites(), sums);
    if (progress instanceof Analysis.Done<S> done) {
      return following(true, null, analysis.codec().encode(done.state()));
    }
    if (progress instanceof Analysis.Next<S> next && round < analysis.mostRounds()) {
      return following(false, null, analysis.codec().encode(next.state()));
    }
    String why =
        progress instanceof Analysis.Failed<S> failed
            ? failed.reason()
            : "the analysis has not converged in " + round + " rounds";
    return following(true, OneLine.of(why, MAX_FAILURE_CHARACTERS), new byte[0]);
  }

  private AnalysisState following(boolean ended, @Nullable String failure, byte[] next) {
    return new AnalysisState(
        new Header(header.plan(), header.sites(), header.round() + 1, ended, failure), next);
  }

  /** The result; empty unless the analysis is done. */
  public Optional<AnalysisResult> result() {
    AnalysisPlan plan = header.plan();
    return !isDone()
        ? Optional.empty()
        : Optional.of(
            new AnalysisResult(
                plan.rules().method().toString(),
                header.sites(),
                header.round(),
                plan.masked(),
                plan.rules().confidenceLevel(),
                findings(Analyses.of(plan))));
  }

  /** What predicts for new rows; empty unless the analysis is done, and makes a model. */
  public Optional<FittedModel> model() {
    return isDone() ? modelOf(Analyses.of(header.plan())) : Optional.empty();
  }

  private boolean isDone() {
    return header.ended() && header.failure() == null;
  }

  private <S> Optional<FittedModel> modelOf(Analysis<S> analysis) {
    return analysis.model(last(analysis), header.sites());
  }

  private <S> Findings findings(Analysis<S> analysis) {
    return analysis.findings(last(analysis), header.sites());
  }

  private <S> S last(Analysis<S> analysis) {
    try {
      return own(analysis);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the result of the analysis is not readable: " + OneLine.of(e), e);
    }
  }
}
