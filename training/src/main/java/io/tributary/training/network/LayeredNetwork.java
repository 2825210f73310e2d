package io.tributary.training.network;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.function.ToDoubleFunction;
import org.deeplearning4j.nn.api.Model;
import org.deeplearning4j.nn.conf.ComputationGraphConfiguration;
import org.deeplearning4j.nn.conf.MultiLayerConfiguration;
import org.deeplearning4j.nn.graph.ComputationGraph;
import org.deeplearning4j.nn.multilayer.MultiLayerNetwork;
import org.deeplearning4j.util.ModelSerializer;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.dataset.DataSet;
import org.nd4j.linalg.dataset.api.MultiDataSet;

/** DL4J's two kinds of network: everything but the learning rate is as their configuration says. */
final class LayeredNetwork implements Network {
  private final Model network;
  private final DoubleConsumer learningRate;
  private final Consumer<MultiDataSet> fit;
  private final ToDoubleFunction<MultiDataSet> score;

  /** Layers one after the other. */
  LayeredNetwork(MultiLayerConfiguration configuration) {
    MultiLayerNetwork layers = new MultiLayerNetwork(configuration);
    network = layers;
    learningRate = layers::setLearningRate;
    fit = batch -> layers.fit(single(batch));
    score = batch -> layers.score(single(batch), false);
    network.init();
  }

  /** Any directed graph of layers. */
  LayeredNetwork(ComputationGraphConfiguration configuration) {
    ComputationGraph graph = new ComputationGraph(configuration);
    network = graph;
    learningRate = graph::setLearningRate;
    fit = graph::fit;
    score = batch -> graph.score(batch, false);
    network.init();
  }

  private static DataSet single(MultiDataSet batch) {
    if (batch.numFeatureArrays() != 1 || batch.numLabelsArrays() != 1) {
      throw new IllegalArgumentException(
          "the data has %s inputs and %s outputs but layers one after the other have one of each"
              .formatted(batch.numFeatureArrays(), batch.numLabelsArrays()));
    }
    return new DataSet(
        batch.getFeatures(0),
        batch.getLabels(0),
        batch.getFeaturesMaskArray(0),
        batch.getLabelsMaskArray(0));
  }

  @Override
  public Map<String, INDArray> parameters() {
    return network.paramTable();
  }

  @Override
  public void learningRate(double rate) {
    learningRate.accept(rate);
  }

  @Override
  public double step(MultiDataSet batch) {
    fit.accept(batch);
    return network.score();
  }

  @Override
  public double loss(MultiDataSet batch) {
    return score.applyAsDouble(batch);
  }

  @Override
  public Map<String, INDArray> gradient(MultiDataSet batch) {
    if (network instanceof MultiLayerNetwork layers) {
      DataSet one = single(batch);
      layers.clearLayerMaskArrays();
      layers.setInput(one.getFeatures());
      layers.setLabels(one.getLabels());
      layers.setLayerMaskArrays(one.getFeaturesMaskArray(), one.getLabelsMaskArray());
      layers.computeGradientAndScore();
    } else if (network instanceof ComputationGraph graph) {
      graph.setInputs(batch.getFeatures());
      graph.setLabels(batch.getLabels());
      graph.setLayerMaskArrays(batch.getFeaturesMaskArrays(), batch.getLabelsMaskArrays());
      graph.computeGradientAndScore();
    }
    return network.gradient().gradientForVariable();
  }

  /** Writes DL4J's zip, without the updater's state. */
  void write(OutputStream out) throws IOException {
    ModelSerializer.writeModel(network, out, false);
  }

  @Override
  public void close() {
    network.close();
  }
}
