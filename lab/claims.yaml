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
  - title: Fine-tuning on a CPU
    runs:
      - name: finetune
        seconds: 300
        command: ./tributary bench finetune --threads 2 --float32-only --turns <3|1> --output json
        claims:
          - {claim: "LoRA on conversations, SmolLM2-135M-Instruct", value: chat.float32.2.timeRatio,
             ours: "{chat.float32.2.ours.tokensPerSecond} tokens/s", beside: "{chat.float32.2.peer.tokensPerSecond} ({chat.float32.2.peer.name})"}
          - {claim: "… peak memory", value: chat.float32.2.ours.peakBytes / chat.float32.2.peer.peakBytes,
             ours: "{chat.float32.2.ours.peakBytes / 1e6} MB", beside: "{chat.float32.2.peer.peakBytes / 1e6} MB"}
          - {claim: "LoRA on plain text, SmolLM2-135M-Instruct", value: plain.float32.2.timeRatio,
             ours: "{plain.float32.2.ours.tokensPerSecond} tokens/s", beside: "{plain.float32.2.peer.tokensPerSecond} ({plain.float32.2.peer.name})"}
          - {claim: "… our share of the machine's limit for matmul", value: plain.float32.2.shareOfLimit,
             ours: "{plain.float32.2.ours.bestGflops} GFLOP/s at best", beside: "{plain.float32.2.peer.bestGflops} at best"}
          - {claim: "LoRA on short texts, MiniLM", value: texts.float32.2.timeRatio,
             ours: "{texts.float32.2.ours.tokensPerSecond} tokens/s", beside: "{texts.float32.2.peer.tokensPerSecond} ({texts.float32.2.peer.name})"}
          - {claim: "… peak memory", value: texts.float32.2.ours.peakBytes / texts.float32.2.peer.peakBytes,
             ours: "{texts.float32.2.ours.peakBytes / 1e6} MB", beside: "{texts.float32.2.peer.peakBytes / 1e6} MB"}
          - {claim: "Full fine-tuning, MiniLM", value: full.float32.2.timeRatio,
             ours: "{full.float32.2.ours.tokensPerSecond} tokens/s", beside: "{full.float32.2.peer.tokensPerSecond} ({full.float32.2.peer.name})"}
          - {claim: "… peak memory", value: full.float32.2.ours.peakBytes / full.float32.2.peer.peakBytes,
             ours: "{full.float32.2.ours.peakBytes / 1e6} MB", beside: "{full.float32.2.peer.peakBytes / 1e6} MB"}
          - {claim: "LoRA with DP-SGD, MiniLM", value: dp-sgd.float32.2.timeRatio,
             ours: "{dp-sgd.float32.2.ours.tokensPerSecond} tokens/s", beside: "{dp-sgd.float32.2.peer.tokensPerSecond} ({dp-sgd.float32.2.peer.name})"}
          - {claim: "Generation, SmolLM2-135M-Instruct", value: generate.float32.2.timeRatio,
             ours: "{generate.float32.2.ours.tokensPerSecond} tokens/s", beside: "{generate.float32.2.peer.tokensPerSecond} ({generate.float32.2.peer.name})"}

      - name: federation
        seconds: 120
        command: ./tributary bench federation --rounds <10|1> --output json
        claims:
          - {claim: "A whole LoRA job, MiniLM, two sites, ten rounds", value: ours.seconds / peer.seconds,
             ours: "{ours.seconds} s", beside: "{peer.seconds} s ({peer.name} with PEFT)"}
          - {claim: "… memory of all processes", value: ours.peakBytes / peer.peakBytes,
             ours: "{ours.peakBytes / 1e6} MB", beside: "{peer.peakBytes / 1e6} MB"}
          - {claim: "… bytes up (and down, ours with the base model)", value: ours.upBytes / peer.upBytes,
             ours: "{ours.upBytes / 1e6} MB ({ours.downBytes / 1e6})", beside: "{peer.upBytes / 1e6} MB ({peer.downBytes / 1e6})"}

      - name: host-share
        seconds: 60
        command: lab/cuda/host-share
        claims:
          - {claim: "The host's share of a step on the back end nd4j, 2,048 tokens", value: share,
             ours: "{hostSeconds} s", beside: "{cpuSeconds} s (the whole step on the back end cpu)"}
    notes: |
      The ratio is our time, memory or bytes divided by the peer's: below 1 we need less. All rows are in float32, and steps use two threads.
      The speed of bfloat16 and of GPUs is not measured. [How good the models get](reference/fine-tuning-quality.md) has a page of its own.

      ## Method

      ```
      python3 -m venv peers && peers/bin/pip install -r lab/peers/requirements.txt
      export TRIBUTARY_PEER_PYTHON=$PWD/peers/bin/python
      ./tributary bench finetune      # also one thread, bfloat16, the loss reached, and our share of the machine's limit
      ./tributary bench federation
      ./tributary bench all --report  # writes this page; --only RUN measures one run again
      ```

      - [lab/claims.yaml](../lab/claims.yaml) has each run's command, and this text. Nobody types a figure here. A shared machine's speed moves by a third, so trust ratios within one run.
      - **Steps.** Each side is a process of its own. They take turns on the same batches of Shakespeare's speeches, or of your files. Two turns warm up. Tokens are counted without padding.
        LoRA has rank 8 on all linear layers. Our query, key and value share one matrix A, so we train and send fewer values. We compute the common beginning of conversations once.
        In plain text every token has a target, so nothing is skipped. Our share of the limit counts only the base's large matmuls as work.
      - **The host's share** is what no GPU can speed up. It is the whole step on the back end nd4j of a model with SmolLM2's 30 layers, one head and a width of 4, so it is an upper bound for one head.
      - **The peer** gets SDPA, fused AdamW, batches grouped by length, no logits for a prompt, no dropout, and tcmalloc where it is installed. It runs eagerly, without `torch.compile`.
        Opacus uses its hooks, on a batch of 64 in four parts of like length. Generation is a prompt and 32 greedy tokens; the peer has no adapter to compute.
      - **The whole job** counts from the start of the server to the end of the last process, with one thread a site and validation after each round. Ours has mutual TLS, writes its ledger, and sends the base model.
        Flower has no TLS, finds the base model on disk, and keeps it loaded between rounds (`start_client`).
      - **Memory** is the peak of resident memory. A MB is 10⁶ bytes. A spread is the smallest and the largest value, with the number of steps, rounds or pairs.

  - title: Small models without a pretrained base
    runs:
      - name: cnn
        seconds: 20
        command: ./tributary bench cnn --output json
        claims:
          - {claim: "CNN, 10 images: time of a step ÷ PyTorch's",
             value: ourMillis / peerMillis, unit: ×,
             beside: "{peer}: {peerMillis} ms"}

      - name: train-tiny-1
        seconds: 20
        command: ./tributary bench train --preset gpt-tiny --vocab 96 --steps <40|5> --threads 1 --peer --output json
        claims:
          - {claim: "`gpt-tiny` (0.81 M parameters, 16 × 64 tokens), one thread: time of a step ÷ PyTorch's",
             value: stepMillis / peerStepMillisMedian, unit: ×,
             beside: "{peer}: {peerStepMillisMedian} ms"}

      - name: train-small-1
        seconds: 40
        command: ./tributary bench train --preset gpt-small --vocab 96 --batch <16|1> --steps 5 --threads 1 --peer --output json
        claims:
          - {claim: "`gpt-small` (4.8 M, 16 × 128), one thread: time of a step ÷ PyTorch's",
             value: stepMillis / peerStepMillisMedian, unit: ×,
             beside: "{peer}: {peerStepMillisMedian} ms"}

      - name: train-minilm-1
        seconds: 40
        command: ./tributary bench train --preset bert-minilm --classes 2 --batch <8|1> --steps 5 --threads 1 --peer --output json
        claims:
          - {claim: "`bert-minilm` (22.4 M, 8 × 128), one thread: time of a step ÷ PyTorch's",
             value: stepMillis / peerStepMillisMedian, unit: ×,
             beside: "{peer}: {peerStepMillisMedian} ms"}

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

      - name: engine-minilm
        seconds: 90
        command: ./tributary bench engine --preset bert-minilm --batch <8|1> --steps <12|1> --turns <3|1> --output json
        claims:
          - {claim: "`engine: pytorch`, `bert-minilm` (8 × 128), two threads: time of a task ÷ a plain PyTorch loop's",
             value: ratios, unit: ×, beside: "{peer}: {peerStepMillis} ms a step"}

      - name: decode-tiny
        seconds: 15
        command: ./tributary bench decode --preset gpt-tiny --vocab 96 --context <256|16> --tokens <128|8> --peer --output json
        claims:
          - {claim: "`gpt-tiny`: tokens a second ÷ PyTorch's",
             value: cachedRates / peerTokensPerSecond, unit: ×,
             beside: "{peer}: {peerTokensPerSecond} tokens/s"}
          - {claim: "`gpt-tiny`: tokens a second ÷ those without the cache",
             value: cachedRates / uncachedTokensPerSecond, unit: ×,
             beside: "without: {uncachedTokensPerSecond} tokens/s"}

      - name: decode-small
        seconds: 25
        command: ./tributary bench decode --preset gpt-small --vocab 96 --context <256|16> --tokens <128|8> --peer --output json
        claims:
          - {claim: "`gpt-small`: tokens a second ÷ PyTorch's",
             value: cachedRates / peerTokensPerSecond, unit: ×,
             beside: "{peer}: {peerTokensPerSecond} tokens/s"}
          - {claim: "`gpt-small`: tokens a second ÷ those without the cache",
             value: cachedRates / uncachedTokensPerSecond, unit: ×,
             beside: "without: {uncachedTokensPerSecond} tokens/s"}
    notes: |
      These jobs have no `model.from`, and run on [another engine](design/engines.md). The peers are plain PyTorch loops on as many threads.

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
          - {claim: "Four hospitals: AUC on all patients of the validation set, mean of 20 splits",
             value: 0.settings.0.auc.mean,
             beside: "standard deviation of the splits: {0.settings.0.auc.deviation}"}
          - {claim: "The AUC that all rows in one place would add",
             value: 1.settings.0.auc.mean - 0.settings.0.auc.mean,
             beside: "in one place: {1.settings.0.auc.mean}"}

      - name: start
        seconds: 10
        command: ./tributary bench start --output json
        claims:
          - {claim: "`job --help`: time",
             value: millis, unit: ms}

      - name: table
        seconds: 60
        command: ./tributary bench table --rows <1000000|10000> --pairs <3|1> --output json
        claims:
          - {claim: "Logistic regression, batch 64, AdamW: rows a second ÷ NumPy's",
             value: rates.0.ratiosToNumpy, unit: ×,
             beside: "NumPy: {rates.0.numpyRowsPerSecond} rows/s; ours: {rates.0.rowsPerSecond}"}
          - {claim: "Two hidden layers of 200, batch 10, AdamW: rows a second ÷ NumPy's",
             value: rates.1.ratiosToNumpy, unit: ×,
             beside: "NumPy: {rates.1.numpyRowsPerSecond} rows/s; ours: {rates.1.rowsPerSecond}"}
          - {claim: "Logistic regression, batch 64, SGD: rows a second ÷ NumPy's",
             value: rates.2.ratiosToNumpy, unit: ×,
             beside: "NumPy: {rates.2.numpyRowsPerSecond} rows/s; ours: {rates.2.rowsPerSecond}"}
          - {claim: "Two hidden layers of 200, batch 10, SGD: rows a second ÷ NumPy's",
             value: rates.3.ratiosToNumpy, unit: ×,
             beside: "NumPy: {rates.3.numpyRowsPerSecond} rows/s; ours: {rates.3.rowsPerSecond}"}
          - {claim: "Training on 1,000,000 rows of 50 columns: peak memory",
             value: peakResidentBytes / 1e6, unit: MB}

      - name: attention
        seconds: 10
        command: ./tributary bench attention --length <2048|256> --tile 128 --output json
        claims:
          - {claim: "Attention over 2,048 positions in tiles: forward memory ÷ the whole matrix's",
             value: tiled.forwardBytes / whole.forwardBytes, unit: ×,
             beside: "whole: {whole.forwardBytes / 1e6} MB in {whole.forwardMillis} ms; tiles: {tiled.forwardMillis} ms"}
          - {claim: "Attention in tiles: largest difference of an answer",
             value: largestDifference,
             beside: "of a gradient: {largestGradientDifference}"}

      - name: steady-gpt
        seconds: 35
        command: ./tributary bench steady --preset gpt-tiny --batch <4|1> --steps <1000|50> --output json
        claims:
          - {claim: "`gpt-tiny`: growth of memory in 1,000 steps",
             value: residentBytesMost / residentBytesBefore - 1 * 100, unit: "%",
             beside: "after the warm-up: {residentBytesBefore / 1e6} MB"}

      - name: steady-moe
        seconds: 50
        command: ./tributary bench steady --preset moe-tiny --batch <4|1> --steps <1000|50> --output json
        claims:
          - {claim: "`moe-tiny`: growth of memory in 1,000 steps",
             value: residentBytesMost / residentBytesBefore - 1 * 100, unit: "%",
             beside: "after the warm-up: {residentBytesBefore / 1e6} MB"}

      - name: recovery
        seconds: 25
        command: ./tributary bench recovery --parameters <22000000|100000> --updates <20|2> --output json
        claims:
          - {claim: "A coordinator with 20 updates of 89 MB is killed: time until it serves again, beyond reading them",
             value: beyondRereadSeconds, unit: s,
             beside: "reading and hashing them: {rereadSeconds} s"}

      - name: resume
        seconds: 15
        command: ./tributary bench resume --parameters <22500000|1000000> --cuts 10 --output json
        claims:
          - {claim: "An upload of 89 MB is cut ten times: verified bytes that arrive twice",
             value: receivedAgainShare * 100, unit: "%",
             beside: "with torn chunks, the link carried {passedAgainShare * 100} % more"}

      - name: swarm-large
        seconds: 30
        command: ./tributary bench swarm --clients 8 --params <22000000|100000> --rounds 5 --warmup-rounds 3 --output json
        claims:
          - {claim: "8 sites, 22 M parameters: ingest, as a share of the limit",
             value: clients * updateBytes / 1e6 / ingestSeconds / (ingestMegabytesPerSecond / ingestShareOfLimit) * 100, unit: "%",
             beside: "TLS + SHA-256: {tlsSha256LoopbackMegabytesPerSecond} MB/s; disk: {diskWriteFsyncMegabytesPerSecond} MB/s"}
          - {claim: "8 sites, 22 M parameters: the coordinator's processor time for a GB",
             value: coordinatorCpuSeconds / (clients * updateBytes / 1e9), unit: s}
          - {claim: "8 sites, 22 M: the coordinator's peak memory",
             value: coordinatorPeakResidentBytes / 1e6, unit: MB}

      - name: swarm-many
        seconds: 55
        command: ./tributary bench swarm --clients 2 --params 1000000 --rounds <40|2> --warmup-rounds <150|1> --output json && ./tributary bench swarm --clients <100|4> --params 1000000 --rounds <8|2> --warmup-rounds <12|1> --output json
        claims:
          - {claim: "2 sites, 1 M parameters: ingest, as a share of the limit",
             value: 0.clients * 0.updateBytes / 1e6 / 0.ingestSeconds / (0.ingestMegabytesPerSecond / 0.ingestShareOfLimit) * 100, unit: "%",
             beside: "TLS + SHA-256: {0.tlsSha256LoopbackMegabytesPerSecond} MB/s; disk: {0.diskWriteFsyncMegabytesPerSecond} MB/s"}
          - {claim: "2 sites, 1 M parameters: the coordinator's processor time for a GB",
             value: 0.coordinatorCpuSeconds / (0.clients * 0.updateBytes / 1e9), unit: s}
          - {claim: "100 sites, 1 M: ingest, as a share of the limit",
             value: 1.clients * 1.updateBytes / 1e6 / 1.ingestSeconds / (1.ingestMegabytesPerSecond / 1.ingestShareOfLimit) * 100, unit: "%",
             beside: "TLS + SHA-256: {1.tlsSha256LoopbackMegabytesPerSecond} MB/s; disk: {1.diskWriteFsyncMegabytesPerSecond} MB/s"}
          - {claim: "100 sites, 1 M: the coordinator's processor time for a GB",
             value: 1.coordinatorCpuSeconds / (1.clients * 1.updateBytes / 1e9), unit: s}
          - {claim: "100 sites, 1 M: the coordinator's peak memory",
             value: 1.coordinatorPeakResidentBytes / 1e6, unit: MB}
          - {claim: "The coordinator's memory for 100 sites, less that for 2",
             value: 1.coordinatorPeakResidentBytes - 0.coordinatorPeakResidentBytes / 1e6, unit: MB,
             beside: "2 sites: {0.coordinatorPeakResidentBytes / 1e6} MB"}

      - name: fold
        seconds: 10
        command: ./tributary bench fold --rules weighted-mean --sites <100|2> --output json
        claims:
          - {claim: "The weighted mean on one thread, as a share of the memory's bandwidth",
             value: memory.sharesOneThread * 100, unit: "%",
             beside: "memory: {memory.bandwidth / 1e9} GB/s"}

      - name: trainer
        seconds: 15
        command: ./tributary bench trainer --parameters 22000000 --task-millis <2000|10> --output json
        claims:
          - {claim: "A trainer in its own process, 22 M parameters: extra time of a task of 2 s",
             value: millis / taskMillis - 1 * 100, unit: "%"}

      - name: flute
        seconds: 15
        command: ./tributary simulate --job examples/jobs/flute-mnist.yaml --sites 1000 --rounds <100|2> --data $MNIST/train-images-idx3-ubyte.gz --test $MNIST/t10k-images-idx3-ubyte.gz --output json
        claims:
          - {claim: "FLUTE's task: simulated sites trained a second, without the start of Java and the reading of data",
             value: rounds * cohort / wallSeconds}

      - name: rate
        seconds: 30
        command: lab/scaling alone
        claims:
          - {claim: "1,000 simulated sites; 10 train and all evaluate in each of 100 rounds: sites trained a second",
             value: rounds * cohort / trained}

      - name: private
        seconds: 65
        command: ./tributary bench private --pairs <3|1> --output json
        claims:
          - {claim: "Logistic regression: time of a DP-SGD step ÷ a plain one",
             value: models.0.ratios, unit: ×,
             beside: "plain: {models.0.plainMicros / 1000} ms"}
          - {claim: "Head on frozen features: time of a DP-SGD step ÷ a plain one",
             value: models.1.ratios, unit: ×,
             beside: "plain: {models.1.plainMicros / 1000} ms"}
          - {claim: "Dense network: time of a DP-SGD step ÷ a plain one",
             value: models.2.ratios, unit: ×,
             beside: "plain: {models.2.plainMicros / 1000} ms"}
          - {claim: "`gpt-tiny`: time of a DP-SGD step ÷ a plain one",
             value: models.3.ratios, unit: ×,
             beside: "plain: {models.3.plainMicros / 1000} ms"}
          - {claim: "`char-lstm`: time of a DP-SGD step ÷ a plain one",
             value: models.4.ratios, unit: ×,
             beside: "plain: {models.4.plainMicros / 1000} ms"}

      - name: overhead
        seconds: 80
        command: ./tributary simulate --job examples/jobs/shakespeare.yaml --sites 100 --cohort <100|4> --rounds <5|1> --output json
        claims:
          - {claim: "Shakespeare, 100 simulated sites, five rounds: time ÷ the time inside trainers",
             value: overheadRatio, unit: ×,
             beside: "inside trainers: {trainingSeconds / workers} s a worker"}

      - name: masks
        seconds: 95
        command: ./tributary bench masks --clients <100|4> --params <1000000|2500> --rounds 2 --output json
        claims:
          - {claim: "100 sites, 1 M parameters: time of a round with secure aggregation ÷ a plain one",
             value: lines.1.rounds / lines.0.roundSeconds, unit: ×,
             beside: "plain: {lines.0.roundSeconds} s"}
          - {claim: "Secure aggregation: time to open and aggregate",
             value: lines.1.openings, unit: s,
             beside: "pairwise masks: {lines.3.openingSeconds} s"}
          - {claim: "Secure aggregation, 10 sites dropped: time to open and aggregate",
             value: lines.2.openings, unit: s,
             beside: "pairwise masks: {lines.4.openingSeconds} s"}
    notes: |
      - `hearts` and `auc` need UCI's four files `processed.*.data` (`--hearts DIR`), and `flute` MNIST's four files (`--mnist DIR`).
      - In `swarm` and `masks`, real sites speak the whole protocol over TLS, and training takes no time. Ingest is the bytes of all updates, divided by the time
        from the first chunk to the last receipt. Its limit is the slower of TLS + SHA-256 on loopback, and write + fsync.
        Small updates stay further below it, since each site costs two rows of the ledger, a receipt, an fsync and three messages.
      - Attention's memory is the size of all its arrays. Most of the growth in `steady-moe` is Java's optimizing compiler.
      - [Longer measurements](reference/measurements.md) cover large federations and the inner loops.
