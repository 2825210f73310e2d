# What `./tributary bench all` measures. It writes docs/benchmarks.md from this file, a table for each section.
#
# name      for --only
# seconds   that the command takes on two idle cores. It is ended after four times as many
# command   run by sh in the checkout. <A|B> is A, or B with --quick. It prints JSON objects, one a line
# value     a formula over that JSON, computed from left to right. `a.0.b` is a field. With several
#           objects, a field begins with the object's number. A list of numbers gives the spread
# beside    the peer or limit. {A formula} in it becomes its median
# ours      our own figure, written like `beside`, where `value` is the ratio. In all claims of a section, or in none
sections:
  - title: Fine-tuning and prediction on a CPU
    runs:
      - name: finetune
        seconds: 600
        command: ./tributary bench finetune --workloads chat,plain,generate --threads 2 --precision auto --turns <3|1 --eager-only> --output json
        claims:
          - {claim: "LoRA on conversations, SmolLM2-135M-Instruct", value: chat.auto.2.timeRatio,
             ours: "{1000 / chat.auto.2.ours.tokensPerSecond} ms a token, loss {chat.auto.2.ours.loss}", beside: "{1000 / chat.auto.2.peer.tokensPerSecond} ms, loss {chat.auto.2.peer.loss} ({chat.auto.2.peer.name})"}
          - {claim: "… in float32", value: chat.float32.2.timeRatio,
             ours: "{1000 / chat.float32.2.ours.tokensPerSecond} ms a token, loss {chat.float32.2.ours.loss}", beside: "{1000 / chat.float32.2.peer.tokensPerSecond} ms, loss {chat.float32.2.peer.loss}"}
          - {claim: "… peak memory", value: chat.auto.2.ours.peakBytes / chat.auto.2.peer.peakBytes,
             ours: "{chat.auto.2.ours.peakBytes / 1e6} MB", beside: "{chat.auto.2.peer.peakBytes / 1e6} MB"}
          - {claim: "LoRA on plain text, SmolLM2-135M-Instruct", value: plain.auto.2.timeRatio,
             ours: "{1000 / plain.auto.2.ours.tokensPerSecond} ms a token, loss {plain.auto.2.ours.loss}", beside: "{1000 / plain.auto.2.peer.tokensPerSecond} ms, loss {plain.auto.2.peer.loss} ({plain.auto.2.peer.name})"}
          - {claim: "… in float32", value: plain.float32.2.timeRatio,
             ours: "{1000 / plain.float32.2.ours.tokensPerSecond} ms a token, loss {plain.float32.2.ours.loss}", beside: "{1000 / plain.float32.2.peer.tokensPerSecond} ms, loss {plain.float32.2.peer.loss}"}
          - {claim: "Generation, SmolLM2-135M-Instruct", value: generate.float32.2.timeRatio,
             ours: "{1000 / generate.float32.2.ours.tokensPerSecond} ms a token", beside: "{1000 / generate.float32.2.peer.tokensPerSecond} ms ({generate.float32.2.peer.name})"}

      - name: texts
        seconds: 250
        command: ./tributary bench finetune --workloads texts,dp-sgd --threads 2 --precision auto --turns <3|1 --eager-only> --output json
        claims:
          - {claim: "LoRA on short texts, MiniLM", value: texts.auto.2.timeRatio,
             ours: "{1000 / texts.auto.2.ours.tokensPerSecond} ms a token, loss {texts.auto.2.ours.loss}", beside: "{1000 / texts.auto.2.peer.tokensPerSecond} ms, loss {texts.auto.2.peer.loss} ({texts.auto.2.peer.name})"}
          - {claim: "… in float32", value: texts.float32.2.timeRatio,
             ours: "{1000 / texts.float32.2.ours.tokensPerSecond} ms a token, loss {texts.float32.2.ours.loss}", beside: "{1000 / texts.float32.2.peer.tokensPerSecond} ms, loss {texts.float32.2.peer.loss}"}
          - {claim: "… peak memory", value: texts.auto.2.ours.peakBytes / texts.auto.2.peer.peakBytes,
             ours: "{texts.auto.2.ours.peakBytes / 1e6} MB", beside: "{texts.auto.2.peer.peakBytes / 1e6} MB"}
          - {claim: "LoRA with DP-SGD, MiniLM", value: dp-sgd.auto.2.timeRatio,
             ours: "{1000 / dp-sgd.auto.2.ours.tokensPerSecond} ms a token, loss {dp-sgd.auto.2.ours.loss}", beside: "{1000 / dp-sgd.auto.2.peer.tokensPerSecond} ms, loss {dp-sgd.auto.2.peer.loss} ({dp-sgd.auto.2.peer.name})"}
          - {claim: "… in float32", value: dp-sgd.float32.2.timeRatio,
             ours: "{1000 / dp-sgd.float32.2.ours.tokensPerSecond} ms a token, loss {dp-sgd.float32.2.ours.loss}", beside: "{1000 / dp-sgd.float32.2.peer.tokensPerSecond} ms, loss {dp-sgd.float32.2.peer.loss}"}

      - name: images
        seconds: 250
        command: ./tributary bench finetune --workloads images --threads 2 --precision auto --turns <3 --images "$IMAGES"|1 --eager-only> --output json
        claims:
          - {claim: "LoRA on images, DINOv2-small", value: images.auto.2.timeRatio,
             ours: "{1000 / images.auto.2.ours.tokensPerSecond} ms a token, loss {images.auto.2.ours.loss}", beside: "{1000 / images.auto.2.peer.tokensPerSecond} ms, loss {images.auto.2.peer.loss} ({images.auto.2.peer.name})"}
          - {claim: "… in float32", value: images.float32.2.timeRatio,
             ours: "{1000 / images.float32.2.ours.tokensPerSecond} ms a token, loss {images.float32.2.ours.loss}", beside: "{1000 / images.float32.2.peer.tokensPerSecond} ms, loss {images.float32.2.peer.loss}"}
          - {claim: "… peak memory", value: images.auto.2.ours.peakBytes / images.auto.2.peer.peakBytes,
             ours: "{images.auto.2.ours.peakBytes / 1e6} MB", beside: "{images.auto.2.peer.peakBytes / 1e6} MB"}

      - name: predict
        seconds: 200
        command: ./tributary bench predict --turns <3|1> --output json
        claims:
          - {claim: "Prediction, MiniLM with LoRA", value: transformers.textsPerSecond / ours.textsPerSecond,
             ours: "{1000 / ours.textsPerSecond} ms a text", beside: "{1000 / transformers.textsPerSecond} ms ({transformers.name})"}
          - {claim: "… beside ONNX Runtime", value: onnxRuntime.textsPerSecond / ours.textsPerSecond,
             ours: "{1000 / ours.textsPerSecond} ms a text", beside: "{1000 / onnxRuntime.textsPerSecond} ms ({onnxRuntime.name})"}
          - {claim: "… beside the plain base in transformers", value: plainTransformers.textsPerSecond / ours.textsPerSecond,
             ours: "{1000 / ours.textsPerSecond} ms a text", beside: "{1000 / plainTransformers.textsPerSecond} ms"}
          - {claim: "… beside the plain base in ONNX Runtime", value: plainOnnxRuntime.textsPerSecond / ours.textsPerSecond,
             ours: "{1000 / ours.textsPerSecond} ms a text", beside: "{1000 / plainOnnxRuntime.textsPerSecond} ms"}

      - name: answers
        seconds: 1900
        command: >-
          ./tributary bench federation --sites "$(ls "$PROMPTS"/sites/*.jsonl | paste -sd,)" --test "$PROMPTS/test.jsonl" <|--rounds 1> --out "$OUT" --output json
          && ./tributary bench predict --model "$OUT/coordinator/home/runs/bench/models" --texts "$PROMPTS/test.jsonl" --turns 1 --output json
        claims:
          - {claim: "A language model's default job, SmolLM2-135M-Instruct, three sites", value: 0.ours.seconds / 0.peer.seconds,
             ours: "{0.ours.seconds} s, right answers {0.ours.accuracy}", beside: "{0.peer.seconds} s, right answers {0.peer.accuracy} ({0.peer.name} with PEFT)"}
          - {claim: "… memory of all processes", value: 0.ours.peakBytes / 0.peer.peakBytes,
             ours: "{0.ours.peakBytes / 1e6} MB", beside: "{0.peer.peakBytes / 1e6} MB"}
          - {claim: "Answering a file of prompts with that model", value: 1.ours.seconds / 1.transformers.seconds,
             ours: "{1.ours.seconds} s for {1.prompts} prompts", beside: "{1.transformers.seconds} s, {1.transformers.same} equal answers ({1.transformers.name})"}
    notes: |
      Every ratio on this page is our time, memory or bytes divided by those of the peer, so **lower is better**. Steps use two threads.
      **The peer computes in float32.** Our LoRA rows have the default precision, [int8](design/engines.md#int8), and a row in float32 compares equal arithmetic.
      [The quality of the models](reference/fine-tuning-quality.md) has its own page. GPUs and bfloat16 are not measured.

      The ratios depend on the processor. This one has no instructions for int8 dot products (VNNI), so int8 gains less here than on others.

      ## Method

      ```
      python3.12 -m venv peers && peers/bin/pip install -r lab/peers/requirements.txt
      export TRIBUTARY_PEER_PYTHON=$PWD/peers/bin/python
      ./tributary bench finetune      # also one thread, and bfloat16
      ./tributary bench predict
      ./tributary bench federation
      ./tributary bench all --report  # writes this page; --only RUN measures one run again
      ```

      - [lab/claims.yaml](../lab/claims.yaml) has each run's command, and this text. The speed of a shared machine varies by a third, so compare only within a row.
      - **Steps.** The peer and each of our precisions are processes that take turns on the same batches, after two turns of warm-up. So all our precisions are divided by the same time.
        The texts are Shakespeare's speeches, and padding is not counted. A classifier learns which play a speech is from. The images are 112 sketches of PACS (Li et al., 2017; `--images DIR`), which each step decodes, and neither side crops; a patch counts as a token.
        LoRA has rank 8 on all linear layers. We compute a prefix that conversations share only once.
      - **Losses** are validation losses after the last turn, ours on the exact base. The peer starts from our A and head. Where layers share one A, as our query, key and value do, it ties its copies.
        With DP-SGD each side draws its own noise, so those losses differ by chance. The images' steps have a rate of 0.001, at which training is erratic: [whole jobs](reference/fine-tuning-quality.md#int8-costs-no-quality) lose nothing by int8.
      - **The peer** gets SDPA, fused AdamW, batches grouped by length, no logits for a prompt, no dropout, and tcmalloc where it is installed.
        It trains both with and without `torch.compile` on its blocks, and the faster counts, with the memory of the uncompiled one; a row names the compiler if it won. Compiling is not timed. If it fails, as without a C++ compiler, the output says so.
        Opacus computes a batch of 64 in four parts of similar length. Generation is a prompt and 32 greedy tokens; the peer has no adapter to compute.
      - **Memory** is the peak of resident memory. A spread is the smallest and the largest value, with the number of values.
      - **Prediction** classifies Shakespeare's short speeches in float32, with tokenizing, by turns after one turn of warm-up. We call the Java API, and compute the adapters apart from the base.
        The peers run [our export](reference/export.md#a-text-classifier-in-onnx-runtime) in sorted batches of 32. It has the adapters merged, but **a seventh block for [the pooling](reference/pretrained.md#pooling)**, where the base has six. So they also run the plain base, which has neither that block nor our answers. ONNX Runtime has its default optimizations, and no quantization.
      - **The language model's job** has the README's two lines, on [the task `commands`](reference/fine-tuning-quality.md#method) (`--prompts DIR`). It is timed like [the other whole jobs](#whole-jobs-beside-flower), so its three sites share two cores. Flower takes the same [balanced rounds](design/balanced-rounds.md), and keeps its last model. A right answer equals the test set's exactly. The quality page's share is from a simulation, and 180 answers leave each share uncertain by about 0.04.
      - **Answering** is greedy, up to 200 tokens, and timed after a turn of 16 prompts. Transformers gets the merged export, and takes sorted batches of 50 in float32. `bench predict` also compares with a `llama-server` on the `PATH`, but only if it is built for the processor, as `cmake` does by default in llama.cpp's sources. conda-forge's build is not, and this page has no figure for it.

  - title: Full fine-tuning
    runs:
      - name: full
        seconds: 200
        command: ./tributary bench finetune --workloads full --threads 2 --float32-only --turns <10|1 --eager-only> --output json
        claims:
          - {claim: "Full fine-tuning, MiniLM", value: full.float32.2.timeRatio,
             ours: "{1000 / full.float32.2.ours.tokensPerSecond} ms a token, loss {full.float32.2.ours.loss}", beside: "{1000 / full.float32.2.peer.tokensPerSecond} ms, loss {full.float32.2.peer.loss} ({full.float32.2.peer.name})"}
          - {claim: "… peak memory", value: full.float32.2.ours.peakBytes / full.float32.2.peer.peakBytes,
             ours: "{full.float32.2.ours.peakBytes / 1e6} MB", beside: "{full.float32.2.peer.peakBytes / 1e6} MB"}
    notes: |
      A step is timed like [those of LoRA](#method). Both sides compute in float32.

  - title: Whole jobs beside Flower
    runs:
      - name: federation
        seconds: 300
        command: ./tributary bench federation --rounds <3|1> --output json
        claims:
          - {claim: "A classifier's default job, MiniLM, two sites", value: ours.seconds / peer.seconds,
             ours: "{ours.seconds} s, test accuracy {ours.accuracy}", beside: "{peer.seconds} s, test accuracy {peer.accuracy} ({peer.name} with PEFT)"}
          - {claim: "… in float32", value: float32.seconds / peer.seconds,
             ours: "{float32.seconds} s, test accuracy {float32.accuracy}", beside: "{peer.seconds} s, test accuracy {peer.accuracy}"}
          - {claim: "… memory of all processes", value: ours.peakBytes / peer.peakBytes,
             ours: "{ours.peakBytes / 1e6} MB", beside: "{peer.peakBytes / 1e6} MB"}
          - {claim: "… bytes that the sites send; in brackets what they receive, which for us includes the base model", value: ours.upBytes / peer.upBytes,
             ours: "{ours.upBytes / 1e6} MB ({ours.downBytes / 1e6})", beside: "{peer.upBytes / 1e6} MB ({peer.downBytes / 1e6})"}

      - name: tools
        seconds: 2400
        command: ./tributary bench federation --sites "$(ls "$CONVERSATIONS"/sites/*.jsonl | paste -sd,)" --test "$CONVERSATIONS/test.jsonl" <|--rounds 1> --output json
        claims:
          - {claim: "The default job on conversations that call tools, SmolLM2-135M-Instruct, three sites", value: ours.seconds / peer.seconds,
             ours: "{ours.seconds} s, right calls {ours.accuracy}", beside: "{peer.seconds} s, right calls {peer.accuracy} ({peer.name} with PEFT)"}
          - {claim: "… memory of all processes", value: ours.peakBytes / peer.peakBytes,
             ours: "{ours.peakBytes / 1e6} MB", beside: "{peer.peakBytes / 1e6} MB"}
    notes: |
      A job counts from the start of the server to the end of the last process, with one thread a site and validation after each round. Ours has mutual TLS, writes its ledger, and sends the base model.
      Flower has no TLS, finds the base model on disk, and keeps it loaded between rounds (`start_client`). It computes in float32, and is not compiled, since compiling would count here.
      This processor has no instructions for int8 dot products (VNNI) or for bfloat16, so our default precision gains less than on newer ones.

      - **The classifier's job** learns which of three plays a speech is from. Each site has a third of the speeches, and the last third is the test set.
        We fit the head from sums. Flower trains its head with the adapters, for as many epochs, at our first learning rate.
        It has our first weights and validation sets, but draws its own batches. It does not tie its copies of A, so its updates are larger, but our sites also send the head's sums.
      - **The job on conversations** has the README's two lines. Its sites have 120, 50 and 20 dialogues of up to about 1,000 tokens (`--conversations DIR`). Flower takes the same [balanced rounds](design/balanced-rounds.md). A right call has the name and the arguments of the test set's. Its 90 dialogues leave each share uncertain by about 0.05.

  - title: Small models without a pretrained base
    runs:
      - name: cnn
        seconds: 20
        command: ./tributary bench cnn --output json
        claims:
          - {claim: "CNN, 10 images: time of a step ÷ PyTorch's",
             value: ourMillis / peerMillis, unit: ×,
             beside: "{peer}: {peerMillis} ms"}

      - name: train-tiny-2
        seconds: 20
        command: ./tributary bench train --preset gpt-tiny --vocab 96 --steps <40|5> --threads 2 --peer --output json
        claims:
          - {claim: "`gpt-tiny` (0.81 M parameters, 16 × 64 tokens), two threads: time of a step ÷ PyTorch's",
             value: stepMillis / peerStepMillisMedian, unit: ×,
             beside: "{peer}: {peerStepMillisMedian} ms"}

      - name: train-small-2
        seconds: 30
        command: ./tributary bench train --preset gpt-small --vocab 96 --batch <16|1> --steps 5 --threads 2 --peer --output json
        claims:
          - {claim: "`gpt-small` (4.8 M, 16 × 128), two threads: time of a step ÷ PyTorch's",
             value: stepMillis / peerStepMillisMedian, unit: ×,
             beside: "{peer}: {peerStepMillisMedian} ms"}

      - name: train-minilm-2
        seconds: 30
        command: ./tributary bench train --preset bert-minilm --classes 2 --batch <8|1> --steps 5 --threads 2 --peer --output json
        claims:
          - {claim: "`bert-minilm` (22.4 M, 8 × 128), two threads: time of a step ÷ PyTorch's",
             value: stepMillis / peerStepMillisMedian, unit: ×,
             beside: "{peer}: {peerStepMillisMedian} ms"}

      - name: engine-small
        seconds: 90
        command: ./tributary bench engine --preset gpt-small --batch <16|1> --steps <12|1> --turns <3|1> --output json
        claims:
          - {claim: "`engine: pytorch`, `gpt-small` (16 × 128), two threads: time of a task ÷ a plain PyTorch loop's",
             value: ratios, unit: ×, beside: "{peer}: {peerStepMillis} ms a step"}
    notes: |
      These jobs have no `model.from`, so [other code](design/engines.md) computes them. The peers are plain PyTorch loops on as many threads.

  - title: Tables, coordinator and simulation
    runs:
      - name: hearts
        seconds: 25
        command: ./tributary demo hearts --data $HEARTS --output json
        claims:
          - {claim: "The demo of four hospitals: time",
             value: seconds, unit: s}

      - name: auc
        seconds: 30
        command: ./tributary sweep --job examples/hearts/job.yaml --config examples/hearts/site.yaml --data $HEARTS --seed 1 --seeds <20|2> --partition by-file --out $OUT/a --output json && ./tributary sweep --job examples/hearts/job.yaml --config examples/hearts/site.yaml --data $HEARTS --seed 1 --seeds <20|2> --sites 1 --out $OUT/b --output json
        claims:
          - {claim: "Four hospitals, federated: validation AUC, mean of 20 splits",
             value: 0.settings.0.auc.mean,
             beside: "standard deviation of the splits: {0.settings.0.auc.deviation}"}
          - {claim: "… what pooling all their rows would add to it",
             value: 1.settings.0.auc.mean - 0.settings.0.auc.mean,
             beside: "pooled: {1.settings.0.auc.mean}"}

      - name: table
        seconds: 60
        command: ./tributary bench table --rows <1000000|10000> --pairs <3|1> --output json
        claims:
          - {claim: "Training on 1,000,000 rows of 50 columns: peak memory",
             value: peakResidentBytes / 1e6, unit: MB}

      - name: recovery
        seconds: 25
        command: ./tributary bench recovery --parameters <22000000|100000> --updates <20|2> --output json
        claims:
          - {claim: "A killed coordinator with 20 updates of 89 MB: time to restart, after it has checked them",
             value: beyondRereadSeconds, unit: s,
             beside: "the check: {rereadSeconds} s"}

      - name: swarm-large
        seconds: 30
        command: ./tributary bench swarm --clients 8 --params <22000000|100000> --rounds 5 --warmup-rounds 3 --output json
        claims:
          - {claim: "8 sites, 22 M parameters: the coordinator's peak memory",
             value: coordinatorPeakResidentBytes / 1e6, unit: MB}

      - name: swarm-many
        seconds: 40
        command: ./tributary bench swarm --clients <100|4> --params 1000000 --rounds <8|2> --warmup-rounds <12|1> --output json
        claims:
          - {claim: "100 sites, 1 M parameters: the coordinator's peak memory",
             value: coordinatorPeakResidentBytes / 1e6, unit: MB}

      - name: flute
        seconds: 15
        command: ./tributary simulate --job examples/jobs/flute-mnist.yaml --sites 1000 --rounds <100|2> --data $MNIST/train-images-idx3-ubyte.gz --test $MNIST/t10k-images-idx3-ubyte.gz --output json
        claims:
          - {claim: "Simulation of 1,000 sites with logistic regression on MNIST: sites trained in a second, after the start",
             value: rounds * cohort / wallSeconds}

      - name: private
        seconds: 65
        command: ./tributary bench private --pairs <3|1> --output json
        claims:
          - {claim: "Logistic regression: time of a DP-SGD step ÷ a plain one",
             value: models.0.ratios, unit: ×,
             beside: "plain: {models.0.plainMicros / 1000} ms"}
          - {claim: "Dense network: time of a DP-SGD step ÷ a plain one",
             value: models.2.ratios, unit: ×,
             beside: "plain: {models.2.plainMicros / 1000} ms"}
          - {claim: "`gpt-tiny`: time of a DP-SGD step ÷ a plain one",
             value: models.3.ratios, unit: ×,
             beside: "plain: {models.3.plainMicros / 1000} ms"}

      - name: masks
        seconds: 95
        command: ./tributary bench masks --clients <100|4> --params <1000000|2500> --rounds 2 --output json
        claims:
          - {claim: "100 sites, 1 M parameters: time of a round with secure aggregation ÷ a plain one",
             value: lines.1.rounds / lines.0.roundSeconds, unit: ×,
             beside: "plain: {lines.0.roundSeconds} s"}
    notes: |
      - `hearts` and `auc` need UCI's four files `processed.*.data` (`--hearts DIR`), and `flute` needs MNIST's four files (`--mnist DIR`).
      - In `swarm` and `masks`, the sites speak the whole protocol over TLS, but do not train.
      - [Longer measurements](reference/measurements.md) cover large federations.
