package io.tributary.common.tags;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the likeliest tags of a text's words, by the Viterbi algorithm. It serves one text after
 * the other.
 */
@NullMarked
public final class TagDecoder {
  private final int[][] predecessors;
  private final List<int[]> backPointers = new ArrayList<>();
  private double[] scores; // of the best path to each tag

  /**
   * With {@code constrained}, an entity must begin with B and keep its type. Otherwise each word
   * gets its likeliest tag.
   */
  public TagDecoder(TagSet tags, boolean constrained) {
    this.predecessors =
        IntStream.range(0, tags.size())
            .mapToObj(tag -> constrained ? tags.predecessors(tag) : new int[0])
            .toArray(int[][]::new);
    this.scores = new double[tags.size()];
  }

  /** Takes the next word. */
  public void add(float[] logits) {
    int best = best();
    int[] from = new int[scores.length];
    double[] next = new double[scores.length];
    for (int tag = 0; tag < next.length; tag++) {
      boolean free = predecessors[tag].length == 0;
      from[tag] = free ? best : predecessors[tag][0];
      for (int before : predecessors[tag]) {
        from[tag] = scores[before] > scores[from[tag]] ? before : from[tag];
      }
      next[tag] =
          !free && backPointers.isEmpty()
              ? Double.NEGATIVE_INFINITY
              : scores[from[tag]] - scores[best] + logits[tag];
    }
    backPointers.add(from);
    scores = next;
  }

  private int best() {
    int best = 0;
    for (int tag = 1; tag < scores.length; tag++) {
      best = scores[tag] > scores[best] ? tag : best;
    }
    return best;
  }

  /** Returns the tags of the words so far. */
  public int[] tags() {
    int[] path = new int[backPointers.size()];
    for (int word = path.length - 1, tag = best(); word >= 0; word--) {
      path[word] = tag;
      tag = backPointers.get(word)[tag];
    }
    return path;
  }

  /** Begins another text. */
  public void clear() {
    backPointers.clear();
    Arrays.fill(scores, 0);
  }
}
