---
backpropType: "Standard"
cacheMode: "NONE"
confs:
- cacheMode: "NONE"
  dataType: "FLOAT"
  epochCount: 0
  iterationCount: 0
  layer: !<org.deeplearning4j.nn.conf.layers.DenseLayer>
    activationFn: !<org.nd4j.linalg.activations.impl.ActivationSigmoid> {}
    biasInit: 0.0
    biasUpdater: null
    constraints: null
    gainInit: 1.0
    gradientNormalization: "None"
    gradientNormalizationThreshold: 1.0
    hasBias: true
    hasLayerNorm: false
    idropout: !<org.deeplearning4j.nn.conf.dropout.Dropout>
      p: 0.9
      helperAllowFallback: true
      pschedule: null
    iupdater: !<org.nd4j.linalg.learning.config.Adam>
      beta1: 0.9
      beta2: 0.999
      epsilon: 1.0E-8
      learningRate: NaN
      learningRateSchedule: !<org.nd4j.linalg.schedule.StepSchedule>
        decayRate: 0.5
        initialValue: 0.01
        scheduleType: "EPOCH"
        step: 3.0
    layerName: "layer0"
    nin: 3
    nout: 4
    regularization:
    - !<org.nd4j.linalg.learning.regularization.L2Regularization>
      l2: !<org.nd4j.linalg.schedule.FixedSchedule>
        value: 0.01
    regularizationBias: []
    timeDistributedFormat: null
    weightInitFn: !<org.deeplearning4j.nn.weights.WeightInitXavier> {}
    weightNoise: null
  maxNumLineSearchIterations: 5
  miniBatch: true
  minimize: true
  optimizationAlgo: "STOCHASTIC_GRADIENT_DESCENT"
  seed: 1
  stepFunction: null
  variables: []
- cacheMode: "NONE"
  dataType: "FLOAT"
  epochCount: 0
  iterationCount: 0
  layer: !<org.deeplearning4j.nn.conf.layers.OutputLayer>
    activationFn: !<org.nd4j.linalg.activations.impl.ActivationSoftmax> {}
    biasInit: 0.0
    biasUpdater: null
    constraints: null
    gainInit: 1.0
    gradientNormalization: "None"
    gradientNormalizationThreshold: 1.0
    hasBias: true
    idropout: null
    iupdater: !<org.nd4j.linalg.learning.config.Adam>
      beta1: 0.9
      beta2: 0.999
      epsilon: 1.0E-8
      learningRate: NaN
      learningRateSchedule: !<org.nd4j.linalg.schedule.StepSchedule>
        decayRate: 0.5
        initialValue: 0.01
        scheduleType: "EPOCH"
        step: 3.0
    layerName: "layer1"
    lossFn: !<org.nd4j.linalg.lossfunctions.impl.LossMCXENT>
      softmaxClipEps: 1.0E-10
      weights:
        dataType: "FLOAT"
        shape:
        - 1
        - 2
        data:
        - 1.0
        - 2.0
    nin: 4
    nout: 2
    regularization:
    - !<org.nd4j.linalg.learning.regularization.L2Regularization>
      l2: !<org.nd4j.linalg.schedule.FixedSchedule>
        value: 0.01
    regularizationBias: []
    timeDistributedFormat: null
    weightInitFn: !<org.deeplearning4j.nn.weights.WeightInitXavier> {}
    weightNoise: null
  maxNumLineSearchIterations: 5
  miniBatch: true
  minimize: true
  optimizationAlgo: "STOCHASTIC_GRADIENT_DESCENT"
  seed: 1
  stepFunction: null
  variables: []
dataType: "FLOAT"
epochCount: 0
inferenceWorkspaceMode: "ENABLED"
inputPreProcessors: {}
iterationCount: 0
tbpttBackLength: 20
tbpttFwdLength: 20
trainingWorkspaceMode: "ENABLED"
validateOutputLayerConfig: true
