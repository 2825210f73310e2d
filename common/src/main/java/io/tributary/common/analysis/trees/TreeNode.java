package io.tributary.common.analysis.trees;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A decision tree, or a part of one. Numbers are floats, as in XGBoost.
 *
 * @param value what it adds to the margin if it is a leaf
 * @param cover the sum of its training rows' Hessians
 * @param split null in a leaf
 */
public record TreeNode(float value, float cover, @Nullable Split split) {
  /** How a split tests a value. */
  public enum Rule {
    /** Numbers below the threshold go left, and so do missing values. */
    MISSING_LEFT,
    /** Numbers below the threshold go left, and missing values right. */
    MISSING_RIGHT,
    /** The level whose place is the threshold goes right; the others and missing values left. */
    LEVEL
  }

  /** A test of the covariate at this place. */
  public record Split(
      int column, Rule rule, float threshold, float gain, TreeNode left, TreeNode right) {
    boolean goesRight(float[] row) {
      float value = row[column];
      return rule == Rule.LEVEL
          ? value == threshold
          : Float.isNaN(value) ? rule == Rule.MISSING_RIGHT : value >= threshold;
    }

    Split with(TreeNode newLeft, TreeNode newRight) {
      return new Split(column, rule, threshold, gain, newLeft, newRight);
    }
  }

  static final TreeNode EMPTY = new TreeNode(0, 0, null);

  float predict(float[] row) {
    return split == null ? value : (split.goesRight(row) ? split.right : split.left).predict(row);
  }

  /**
   * The place of a row's node so many levels down, counted as in a full tree; −1 if its leaf is
   * higher.
   */
  int place(float[] row, int levels) {
    int place = 0;
    Split at = split;
    for (int level = 0; level < levels; level++) {
      if (at == null) {
        return -1;
      }
      boolean right = at.goesRight(row);
      place = 2 * place + (right ? 1 : 0);
      at = (right ? at.right : at.left).split;
    }
    return place;
  }

  /** The same with other nodes so many levels down, by their {@link #place}. */
  TreeNode replaced(int levels, IntFunction<TreeNode> nodes) {
    if (levels == 0) {
      return nodes.apply(0);
    }
    return split == null
        ? this
        : new TreeNode(
            value,
            cover,
            split.with(
                split.left.replaced(levels - 1, nodes),
                split.right.replaced(
                    levels - 1, place -> nodes.apply(place + (1 << (levels - 1))))));
  }

  /** All nodes, breadth first. */
  public List<TreeNode> nodes() {
    List<TreeNode> nodes = new ArrayList<>(List.of(this));
    for (int i = 0; i < nodes.size(); i++) {
      Split at = nodes.get(i).split;
      if (at != null) {
        Collections.addAll(nodes, at.left, at.right);
      }
    }
    return nodes;
  }
}
