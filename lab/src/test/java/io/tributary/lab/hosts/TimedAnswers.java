package io.tributary.lab.hosts;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtSession;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.training.natives.NativeTokenizer;
import io.tributary.training.natives.TokenizerLibrary;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;

/**
 * Prints the milliseconds from the JVM's start to its first answer, and the median of warm answers.
 */
final class TimedAnswers {
  private static final String TEXT =
      "I have been charged twice for my last visit, please send it back";

  private TimedAnswers() {}

  /** Takes our model's folder, or an ONNX file and its tokenizer. */
  public static void main(String[] files) throws Exception {
    Callable<?> answer = files.length == 1 ? ours(files[0]) : peer(files[0], files[1]);
    answer.call();
    long first = System.currentTimeMillis() - ManagementFactory.getRuntimeMXBean().getStartTime();
    double[] millis = new double[Integer.getInteger("calls", 1)];
    for (int i = 0; i < millis.length; i++) {
      long start = System.nanoTime();
      answer.call();
      millis[i] = (System.nanoTime() - start) / 1e6;
    }
    Arrays.sort(millis, millis.length / 2, millis.length);
    System.out.println(first + " " + millis[3 * millis.length / 4]);
  }

  private static Callable<?> ours(String folder) {
    var predictor = TrainedModel.open(Path.of(folder)).textPredictor(Prediction.class);
    return () -> predictor.predict(TEXT);
  }

  private static Callable<?> peer(String model, String tokenizerFile) throws Exception {
    NativeTokenizer tokenizer = TokenizerLibrary.open(Files.readString(Path.of(tokenizerFile)));
    OrtEnvironment runtime = OrtEnvironment.getEnvironment();
    OrtSession.SessionOptions options = new OrtSession.SessionOptions();
    options.setIntraOpNumThreads(Runtime.getRuntime().availableProcessors());
    OrtSession session = runtime.createSession(model, options);
    return () -> {
      long[] ids =
          tokenizer.framed(TEXT, null).stream().mapToLong(NativeTokenizer.Token::id).toArray();
      try (var tokens = OnnxTensor.createTensor(runtime, new long[][] {ids});
          var mask =
              OnnxTensor.createTensor(
                  runtime, new long[][] {LongStream.of(ids).map(any -> 1).toArray()});
          var types = OnnxTensor.createTensor(runtime, new long[1][ids.length]);
          var result =
              session.run(
                  Map.of("input_ids", tokens, "attention_mask", mask, "token_type_ids", types))) {
        return result.get(0).getValue();
      }
    };
  }
}
