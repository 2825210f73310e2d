package io.tributary.common.analysis.trees;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.model.AnalysisRules.Variable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Trees in the JSON of XGBoost's {@code load_model}. A category becomes one feature of 0 and 1 for
 * each level.
 */
public final class XgboostJson {
  private static final int NO_CHILD = -1;
  private static final int NO_PARENT = Integer.MAX_VALUE;

  private final Ensemble model;
  private final int outputs;
  private final Set<String> features = new LinkedHashSet<>();
  private final List<Integer> firstFeature = new ArrayList<>();

  /** Names the features. */
  public XgboostJson(Ensemble model) {
    this.model = model;
    outputs = model.base().size();
    for (Variable input : model.inputs()) {
      firstFeature.add(features.size());
      if (input.values() == null) {
        addFeature(input.name());
      }
      input.levels().forEach(level -> addFeature(input.name() + "=" + level));
    }
  }

  /** XGBoost refuses three characters in names, and equal names. */
  private void addFeature(String name) {
    StringBuilder allowed =
        new StringBuilder(name.replace('[', '(').replace(']', ')').replace("<", "lt"));
    while (!features.add(allowed.toString())) {
      allowed.append('_');
    }
  }

  /** The file. */
  public byte[] bytes(Map<String, String> attributes) throws IOException {
    ObjectNode root = StateCodec.JSON.createObjectNode();
    root.putArray("version").add(1).add(7).add(0);
    ObjectNode learner = root.putObject("learner");
    learner
        .putObject("attributes")
        .put("outcome_values", StateCodec.JSON.writeValueAsString(model.classes()));
    attributes.forEach(learner.withObjectProperty("attributes")::put);
    learner.putPOJO("feature_names", features).putArray("feature_types");
    describeObjective(learner);
    ObjectNode booster =
        learner.putObject("gradient_booster").put("name", "gbtree").putObject("model");
    booster
        .putObject("gbtree_model_param")
        .put("num_parallel_tree", "1")
        .put("num_trees", Integer.toString(model.trees().size()));
    for (int id = 0; id < model.trees().size(); id++) {
      booster.withArrayProperty("tree_info").add(id % outputs);
      describeTree(id, booster.withArrayProperty("trees").addObject());
    }
    return StateCodec.JSON.writeValueAsBytes(root);
  }

  private void describeObjective(ObjectNode learner) {
    ObjectNode objective = learner.putObject("objective");
    String classes = Integer.toString(outputs > 1 ? outputs : 0);
    double score = 0;
    if (outputs > 1) {
      objective
          .put("name", "multi:softprob")
          .putObject("softmax_multiclass_param")
          .put("num_class", classes);
    } else {
      boolean numeric = model.classes().isEmpty();
      objective
          .put("name", numeric ? "reg:squarederror" : "binary:logistic")
          .putObject("reg_loss_param")
          .put("scale_pos_weight", "1");
      score = numeric ? model.base().get(0) : FittedModel.ofLogOdds(model.base().get(0))[1];
    }
    learner
        .putObject("learner_model_param")
        .put("base_score", Float.toString((float) score))
        .put("boost_from_average", "0")
        .put("num_class", classes)
        .put("num_feature", Integer.toString(features.size()))
        .put("num_target", "1");
  }

  private void describeTree(int id, ObjectNode tree) {
    // The format has one base score for all classes, so each one's first tree carries its own.
    double added = outputs > 1 && id < outputs ? model.base().get(id) : 0;
    List<TreeNode> nodes = model.trees().get(id).nodes();
    tree.put("id", id)
        .putObject("tree_param")
        .put("num_deleted", "0")
        .put("num_feature", Integer.toString(features.size()))
        .put("num_nodes", Integer.toString(nodes.size()))
        .put("size_leaf_vector", "1");
    List.of("categories", "categories_nodes", "categories_segments", "categories_sizes")
        .forEach(tree::putArray);
    ArrayNode parents = tree.putArray("parents").add(NO_PARENT);
    for (int i = 0; i < nodes.size(); i++) {
      TreeNode node = nodes.get(i);
      TreeNode.Split split = node.split();
      float value = (float) (node.value() + added);
      tree.withArrayProperty("base_weights").add(value);
      tree.withArrayProperty("sum_hessian").add(node.cover());
      tree.withArrayProperty("loss_changes").add(split == null ? 0f : split.gain());
      tree.withArrayProperty("left_children").add(split == null ? NO_CHILD : parents.size());
      tree.withArrayProperty("right_children").add(split == null ? NO_CHILD : parents.size() + 1);
      tree.withArrayProperty("default_left")
          .add(split == null || split.rule() == TreeNode.Rule.MISSING_RIGHT ? 0 : 1);
      tree.withArrayProperty("split_type").add(0);
      tree.withArrayProperty("split_indices").add(split == null ? 0 : feature(split));
      tree.withArrayProperty("split_conditions")
          .add(
              split == null
                  ? value
                  : split.rule() == TreeNode.Rule.LEVEL ? 0.5f : split.threshold());
      if (split != null) {
        parents.add(i).add(i);
      }
    }
  }

  private int feature(TreeNode.Split split) {
    return firstFeature.get(split.column())
        + (split.rule() == TreeNode.Rule.LEVEL ? (int) split.threshold() : 0);
  }
}
