# The forms of the page "New job". A field's key is the job's key; Field.java explains the rest.
- id: classifier
  title: Fine-tune a classifier
  about: Teach a pretrained model to label texts, or to find entities in them.
  fields:
    - &name {key: name, label: Job name, type: text, hint: 'Such as heart-study.'}
    - &study {key: study, label: Study, type: text, optional: true, hint: People who are limited to this study will see the job.}
    - &reference {key: reference, label: Reference, type: text, optional: true, hint: Such as an ethics vote.}
    - &purpose {key: purpose, label: Purpose, type: text, optional: true, hint: The sites’ stewards read it first.}
    - &sites {key: sites, label: Sites, type: list, offers: sites, optional: true, hint: 'If you choose none, every site takes part that accepts the job.'}
    - &dataset {key: dataset, label: Data set, type: text, offers: datasets, optional: true, hint: 'If empty, each site’s default data set.'}
    - key: model.from
      label: Base model
      type: text
      value: sentence-transformers/all-MiniLM-L6-v2
      hint: Its name on the Hugging Face hub. This one reads English; for other languages take sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2.
      choices:
        - {value: sentence-transformers/all-MiniLM-L6-v2, label: English}
        - {value: intfloat/e5-small-v2, label: long English documents}
        - {value: sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2, label: some fifty languages}
    - key: objective
      label: Task
      type: choice
      value: classification
      choices:
        - {value: classification, label: One class for each text}
        - {value: multi-label, label: Several labels for each text}
        - {value: token-classification, label: Named entities}
    - {key: data.classes, label: Classes, type: list, hint: 'As in the sites’ data, with commas: routine, urgent. Of two classes, the second is the positive one. Put a name with a comma in double quotes.', when: {objective: [classification, multi-label]}}
    - {key: data.entities, label: Entity types, type: list, hint: 'With commas: DRUG, DOSE', when: {objective: [token-classification]}}
    - &rounds {key: rounds, label: Rounds, type: number, optional: true, hint: How often the sites’ updates are averaged. The default suits the task.}
    - &tuning
      key: model.tuning.kind
      label: What is trained
      type: choice
      optional: true
      hint: The default is a LoRA adapter, but for a private classifier only the head.
      choices:
        - {value: '', label: The default}
        - {value: lora, label: A LoRA adapter}
        - {value: full, label: The whole model}
    - &steps {key: local.steps, label: Steps per round, type: number, optional: true, advanced: true, hint: 'If empty, they follow each site’s data.'}
    - &rate {key: local.learning-rate, label: Learning rate, type: number, optional: true, advanced: true, hint: The default suits the task.}
    - &context {key: model.context-length, label: Context length, type: number, optional: true, advanced: true, hint: In tokens. Longer texts are cut off.}
    - &protect
      key: privacy.protect
      label: Differential privacy
      type: choice
      optional: true
      advanced: true
      choices:
        - {value: '', label: None}
        - {value: record, label: DP-SGD}
    - &epsilon {key: privacy.epsilon, label: Epsilon, type: number, value: 8, advanced: true, hint: 'Smaller protects better, and costs accuracy.', when: {privacy.protect: [record]}}
    - &delta {key: privacy.delta, label: Delta, type: number, value: '0.000001', advanced: true, hint: Below 1 / the records of the largest site., when: {privacy.protect: [record]}}
    - &masked {key: privacy.masked, label: Secure aggregation, type: flag, optional: true, advanced: true, hint: The coordinator sees only the sum over all sites. It needs three or more.}

- id: images
  title: Classify images
  about: Teach a pretrained vision model to label the sites’ images.
  fields:
    - *name
    - *study
    - *reference
    - *purpose
    - *sites
    - *dataset
    - key: model.from
      label: Base model
      type: text
      value: facebook/dinov2-small
      hint: Its name on the Hugging Face hub. The coordinator fetches it, and sends it to the sites.
    - key: objective
      label: Task
      type: choice
      value: classification
      choices:
        - {value: classification, label: One class for each image}
        - {value: multi-label, label: Several labels for each image}
        - {value: regression, label: A number for each image}
    - {key: data.classes, label: Classes, type: list, hint: 'As the sites’ folders or tables name them, with commas: normal, pneumonia. Of two classes, the second is the positive one. Put a name with a comma in double quotes.', when: {objective: [classification, multi-label]}}
    - {key: data.label.range, label: Label range, type: range, hint: Such as 0 to 100., when: {objective: [regression]}}
    - *rounds
    - key: model.tuning.kind
      label: What is trained
      type: choice
      value: head-only
      hint: The head alone is much faster than an adapter.
      choices:
        - {value: head-only, label: Only the head}
        - {value: lora, label: A LoRA adapter}
        - {value: full, label: The whole model}
    - {key: data.augment, label: Augment the images, type: flag, optional: true, advanced: true, hint: 'Random crops, small rotations, brightness and contrast. No flips.'}
    - *steps
    - *rate
    - *protect
    - *epsilon
    - *delta
    - *masked

- id: chat
  title: Fine-tune a chat model
  about: Teach a language model from the sites’ conversations or texts.
  fields:
    - *name
    - *study
    - *reference
    - *purpose
    - *sites
    - *dataset
    - key: model.from
      label: Base model
      type: text
      value: HuggingFaceTB/SmolLM2-135M-Instruct
      hint: Its name on the Hugging Face hub. The coordinator fetches it, and sends it to the sites.
    - *rounds
    - *tuning
    - *steps
    - *rate
    - *context
    - *protect
    - *epsilon
    - *delta
    - *masked

- id: regression
  title: Regression
  about: Odds ratios, coefficients or rate ratios, as from the pooled rows.
  fields:
    - *name
    - *study
    - *reference
    - *purpose
    - &members {key: sites, label: Sites, type: list, offers: sites, optional: true, hint: 'An analysis needs all its sites. If you choose none, it waits for every site.'}
    - *dataset
    - key: analysis.method
      label: Method
      type: choice
      value: logistic
      choices:
        - {value: logistic, label: 'Logistic: yes or no'}
        - {value: linear, label: 'Linear: a measurement'}
        - {value: poisson, label: 'Poisson: a count'}
    - {key: analysis.outcome.name, label: Outcome column, type: text, offers: columns}
    - {key: analysis.outcome.values, label: Outcome values, type: list, hint: 'Two, the event last: 0, 1 or healthy, ill', when: {analysis.method: [logistic]}}
    - {key: analysis.exposure, label: Exposure column, type: text, offers: columns, optional: true, hint: Such as person-years., when: {analysis.method: [poisson]}}
    - {key: analysis.covariates, label: Covariates, type: columns, offers: columns, hint: 'For a category, list its levels with commas, the reference first: no, yes'}
    - &confidence {key: analysis.confidence, label: Confidence level, type: number, optional: true, advanced: true, hint: 'Default: 0.95'}
    - {key: analysis.site-effects, label: Adjust for the site, type: flag, optional: true, advanced: true}
    - *masked

- id: survival
  title: Survival
  about: Hazard ratios by Cox regression, or Kaplan–Meier curves.
  fields:
    - *name
    - *study
    - *reference
    - *purpose
    - *members
    - *dataset
    - key: analysis.method
      label: Method
      type: choice
      value: cox
      choices:
        - {value: cox, label: Cox regression}
        - {value: kaplan-meier, label: Kaplan–Meier curves}
    - {key: analysis.time, label: Time column, type: text, offers: columns, hint: The length of follow-up.}
    - {key: analysis.event.name, label: Event column, type: text, offers: columns}
    - {key: analysis.event.values, label: Event values, type: list, hint: 'Censored first, then the event: 0, 1 or alive, dead. If 1 marks the censored rows: 1, 0'}
    - {key: analysis.covariates, label: Covariates, type: columns, offers: columns, hint: 'For a category, list its levels with commas, the reference first: no, yes', when: {analysis.method: [cox]}}
    - {key: analysis.grid.step, label: Interval, type: number, hint: 'In the unit of the time column, such as 30 for days.', when: &curves {analysis.method: [kaplan-meier]}}
    - {key: analysis.grid.end, label: End of follow-up, type: number, hint: Later times are censored., when: *curves}
    - {key: analysis.group.name, label: Group column, type: text, offers: columns, optional: true, hint: For a curve of each group., when: *curves}
    - {key: analysis.group.values, label: Groups, type: list, optional: true, hint: 'With commas: placebo, treated', when: *curves}
    - {key: analysis.proportional-hazards-test, label: Test proportional hazards, type: flag, optional: true, when: {analysis.method: [cox]}}
    - key: analysis.cells
      label: Small counts
      type: choice
      value: pooled
      when: *curves
      hint: 'To pool, turn on secure aggregation. Two sites cannot, and must both have policy.require: nothing.'
      choices:
        - {value: pooled, label: The coordinator withholds them from the pooled curves}
        - {value: site, label: 'Each site withholds them, which usually leaves no curve'}
    - *confidence
    - *masked

- id: predictor
  title: Predict from a table
  about: Train a model that predicts one column from the others.
  fields:
    - *name
    - *study
    - *reference
    - *purpose
    - *sites
    - *dataset
    - key: model.preset
      label: Model
      type: choice
      value: logistic-regression
      choices:
        - {value: logistic-regression, label: Logistic regression}
        - {value: mlp, label: MLP classifier}
        - {value: linear-regression, label: Linear regression}
    - {key: data.label.name, label: Label column, type: text, offers: columns, hint: What the model predicts.}
    - {key: data.label.classes, label: Classes, type: list, hint: 'With commas: healthy, ill. Of two classes, the second is the positive one. Put a name with a comma in double quotes.', when: {model.preset: [logistic-regression, mlp]}}
    - {key: data.label.range, label: Label range, type: range, hint: Such as 0 to 60., when: {model.preset: [linear-regression]}}
    - {key: data.features, label: Features, type: features, offers: columns, hint: 'Give a category its levels (no, yes), and a number its usual range (20 to 90). The level “other” takes all values that you do not list. “If missing” is imputed for empty cells.'}
    - *rounds
    - key: keep
      label: Model to keep
      type: choice
      optional: true
      advanced: true
      when: {privacy.protect: ['']}
      choices:
        - {value: '', label: The default}
        - {value: best, label: Lowest validation loss}
        - {value: last, label: Last round}
    - {key: local.steps, label: Steps per round, type: number, optional: true, advanced: true}
    - {key: local.learning-rate, label: Learning rate, type: number, optional: true, advanced: true}
    - {key: local.batch-size, label: Batch size, type: number, optional: true, advanced: true}
    - *protect
    - *epsilon
    - *delta
    - *masked

- id: table-one
  title: Table 1
  about: Describe the study population by means, quartiles and counts.
  fields:
    - *name
    - *study
    - *reference
    - *purpose
    - *members
    - *dataset
    - {key: analysis.method, label: Method, type: choice, value: table-one, choices: [{value: table-one, label: Table 1}]}
    - {key: analysis.columns, label: Columns, type: columns, offers: columns, hint: 'For a category, list its levels with commas: no, yes'}
    - {key: analysis.group.name, label: Group column, type: text, offers: columns, optional: true, hint: To compare groups side by side.}
    - {key: analysis.group.values, label: Groups, type: list, optional: true, hint: 'With commas: placebo, treated'}
    - *masked
