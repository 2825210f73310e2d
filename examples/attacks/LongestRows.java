import io.tributary.common.model.ModelTensors;
import io.tributary.simulation.attack.Attack;
import io.tributary.simulation.attack.Recording;

/** An attack: guesses that a site has read the words whose rows moved most. Ignores weight decay. */
public class LongestRows implements Attack {
  @Override
  public String name() {
    return "longest rows";
  }

  @Override
  public Question question() {
    return Question.WORDS;
  }

  @Override
  public double[] answer(Recording recording, int site) {
    float[] moved = recording.moved(site, ModelTensors.TOKEN_EMBEDDING);
    double[] scores = new double[recording.job().model().textConfig().vocabularySize()];
    for (int i = 0; i < moved.length; i++) {
      scores[i / (moved.length / scores.length)] += Math.abs(moved[i]);
    }
    return scores;
  }
}
