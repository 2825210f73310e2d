# What `./tributary bench all` measures. It writes docs/benchmarks.md from this file.
#
# name      for --only
# seconds   that the command takes on two idle cores. It is ended after four times as many
# command   run by sh in the checkout. <A|B> is A, or B with --quick. It prints JSON objects, one a line
# value     a formula over that JSON, computed from left to right. `a.0.b` is a field. With several
#           objects, a field begins with the object's number. A list of numbers gives the spread
# beside    the peer or limit. {A formula} in it becomes its median
# at-most, at-least   the bound on the median
runs:
  - name: hearts
    seconds: 25
    command: ./tributary demo hearts --data $HEARTS --output json
    claims:
      - {claim: "The demo of four hospitals: time",
         value: seconds, unit: s, at-most: 60}

  - name: auc
    seconds: 30
    command: ./tributary sweep --job examples/hearts/job.yaml --config examples/hearts/site.yaml --data $HEARTS --seed 1 --seeds <20|2> --partition by-file --out $OUT/a --output json && ./tributary sweep --job examples/hearts/job.yaml --config examples/hearts/site.yaml --data $HEARTS --seed 1 --seeds <20|2> --sites 1 --out $OUT/b --output json
    claims:
      - {claim: "Four hospitals: AUC on all held-out patients, mean of 20 splits",
         value: 0.settings.0.auc.mean, at-least: 0.86,
         beside: "standard deviation of the splits: {0.settings.0.auc.deviation}"}
      - {claim: "The AUC that all rows in one place would add",
         value: 1.settings.0.auc.mean - 0.settings.0.auc.mean, at-most: 0.01,
         beside: "in one place: {1.settings.0.auc.mean}"}

  - name: start
    seconds: 10
    command: ./tributary bench start --output json
    claims:
      - {claim: "`job --help`: time",
         value: millis, unit: ms, at-most: 350}

  - name: table
    seconds: 60
    command: ./tributary bench table --rows <1000000|10000> --pairs <3|1> --output json
    claims:
      - {claim: "Logistic regression, batch 64, AdamW: rows a second, by NumPy's",
         value: rates.0.ratiosToNumpy, unit: ×, at-least: 0.8,
         beside: "NumPy: {rates.0.numpyRowsPerSecond} rows/s; ours: {rates.0.rowsPerSecond}"}
      - {claim: "Two hidden layers of 200, batch 10, AdamW: rows a second, by NumPy's",
         value: rates.1.ratiosToNumpy, unit: ×, at-least: 0.5,
         beside: "NumPy: {rates.1.numpyRowsPerSecond} rows/s; ours: {rates.1.rowsPerSecond}"}
      - {claim: "Logistic regression, batch 64, SGD: rows a second, by NumPy's",
         value: rates.2.ratiosToNumpy, unit: ×, at-least: 0.8,
         beside: "NumPy: {rates.2.numpyRowsPerSecond} rows/s; ours: {rates.2.rowsPerSecond}"}
      - {claim: "Two hidden layers of 200, batch 10, SGD: rows a second, by NumPy's",
         value: rates.3.ratiosToNumpy, unit: ×, at-least: 0.5,
         beside: "NumPy: {rates.3.numpyRowsPerSecond} rows/s; ours: {rates.3.rowsPerSecond}"}
      - {claim: "Training on 1,000,000 rows of 50 columns: peak memory",
         value: peakResidentBytes / 1e6, unit: MB, at-most: 1000}

  - name: cnn
    seconds: 20
    command: ./tributary bench cnn --output json
    claims:
      - {claim: "CNN, 10 pictures: time of a step, by PyTorch's",
         value: ourMillis / peerMillis, unit: ×, at-most: 1.5,
         beside: "{peer}: {peerMillis} ms"}

  - name: train-tiny-1
    seconds: 20
    command: ./tributary bench train --preset gpt-tiny --vocab 96 --steps <40|5> --threads 1 --peer --output json
    claims:
      - {claim: "`gpt-tiny` (0.81 M parameters, 16 × 64 tokens), one thread: time of a step, by PyTorch's",
         value: stepMillis / peerStepMillisMedian, unit: ×, at-most: 1.8,
         beside: "{peer}: {peerStepMillisMedian} ms"}

  - name: train-small-1
    seconds: 40
    command: ./tributary bench train --preset gpt-small --vocab 96 --batch <16|1> --steps 5 --threads 1 --peer --output json
    claims:
      - {claim: "`gpt-small` (4.8 M, 16 × 128), one thread: time of a step, by PyTorch's",
         value: stepMillis / peerStepMillisMedian, unit: ×, at-most: 1.8,
         beside: "{peer}: {peerStepMillisMedian} ms"}

  - name: train-minilm-1
    seconds: 40
    command: ./tributary bench train --preset bert-minilm --classes 2 --batch <8|1> --steps 5 --threads 1 --peer --output json
    claims:
      - {claim: "`bert-minilm` (22.4 M, 8 × 128), one thread: time of a step, by PyTorch's",
         value: stepMillis / peerStepMillisMedian, unit: ×, at-most: 1.8,
         beside: "{peer}: {peerStepMillisMedian} ms"}

  - name: train-tiny-2
    seconds: 20
    command: ./tributary bench train --preset gpt-tiny --vocab 96 --steps <40|5> --threads 2 --peer --output json
    claims:
      - {claim: "`gpt-tiny` (0.81 M parameters, 16 × 64 tokens), two threads: time of a step, by PyTorch's",
         value: stepMillis / peerStepMillisMedian, unit: ×, at-most: 1.1,
         beside: "{peer}: {peerStepMillisMedian} ms"}

  - name: train-small-2
    seconds: 30
    command: ./tributary bench train --preset gpt-small --vocab 96 --batch <16|1> --steps 5 --threads 2 --peer --output json
    claims:
      - {claim: "`gpt-small` (4.8 M, 16 × 128), two threads: time of a step, by PyTorch's",
         value: stepMillis / peerStepMillisMedian, unit: ×, at-most: 1.1,
         beside: "{peer}: {peerStepMillisMedian} ms"}

  - name: train-minilm-2
    seconds: 30
    command: ./tributary bench train --preset bert-minilm --classes 2 --batch <8|1> --steps 5 --threads 2 --peer --output json
    claims:
      - {claim: "`bert-minilm` (22.4 M, 8 × 128), two threads: time of a step, by PyTorch's",
         value: stepMillis / peerStepMillisMedian, unit: ×, at-most: 1.1,
         beside: "{peer}: {peerStepMillisMedian} ms"}

  - name: engine-small
    seconds: 90
    command: ./tributary bench engine --preset gpt-small --batch <16|1> --steps <12|1> --turns <3|1> --output json
    claims:
      - {claim: "`engine: pytorch`, `gpt-small` (16 × 128), two threads: time of a task, by a plain PyTorch loop's",
         value: ratios, unit: ×, at-most: 1.1, beside: "{peer}: {peerStepMillis} ms a step"}

  - name: engine-minilm
    seconds: 90
    command: ./tributary bench engine --preset bert-minilm --batch <8|1> --steps <12|1> --turns <3|1> --output json
    claims:
      - {claim: "`engine: pytorch`, `bert-minilm` (8 × 128), two threads: time of a task, by a plain PyTorch loop's",
         value: ratios, unit: ×, at-most: 1.1, beside: "{peer}: {peerStepMillis} ms a step"}

  - name: attention
    seconds: 10
    command: ./tributary bench attention --length <2048|256> --tile 128 --output json
    claims:
      - {claim: "Attention over 2,048 positions in tiles: forward memory, by the whole matrix's",
         value: tiled.forwardBytes / whole.forwardBytes, unit: ×, at-most: 0.25,
         beside: "whole: {whole.forwardBytes / 1e6} MB in {whole.forwardMillis} ms; tiles: {tiled.forwardMillis} ms"}
      - {claim: "Attention in tiles: largest difference of an answer",
         value: largestDifference, at-most: 0.00001,
         beside: "of a gradient: {largestGradientDifference}"}

  - name: steady-gpt
    seconds: 35
    command: ./tributary bench steady --preset gpt-tiny --batch <4|1> --steps <1000|50> --output json
    claims:
      - {claim: "`gpt-tiny`: growth of memory in 1,000 steps",
         value: residentBytesMost / residentBytesBefore - 1 * 100, unit: "%", at-most: 5,
         beside: "after the warm-up: {residentBytesBefore / 1e6} MB"}

  - name: steady-moe
    seconds: 50
    command: ./tributary bench steady --preset moe-tiny --batch <4|1> --steps <1000|50> --output json
    claims:
      - {claim: "`moe-tiny`: growth of memory in 1,000 steps",
         value: residentBytesMost / residentBytesBefore - 1 * 100, unit: "%", at-most: 5,
         beside: "after the warm-up: {residentBytesBefore / 1e6} MB"}

  - name: decode-tiny
    seconds: 15
    command: ./tributary bench decode --preset gpt-tiny --vocab 96 --context <256|16> --tokens <128|8> --peer --output json
    claims:
      - {claim: "`gpt-tiny`: tokens a second, by PyTorch's",
         value: cachedRates / peerTokensPerSecond, unit: ×, at-least: 0.5,
         beside: "{peer}: {peerTokensPerSecond} tokens/s"}
      - {claim: "`gpt-tiny`: tokens a second, by those without the cache",
         value: cachedRates / uncachedTokensPerSecond, unit: ×, at-least: 10,
         beside: "without: {uncachedTokensPerSecond} tokens/s"}

  - name: decode-small
    seconds: 25
    command: ./tributary bench decode --preset gpt-small --vocab 96 --context <256|16> --tokens <128|8> --peer --output json
    claims:
      - {claim: "`gpt-small`: tokens a second, by PyTorch's",
         value: cachedRates / peerTokensPerSecond, unit: ×, at-least: 0.5,
         beside: "{peer}: {peerTokensPerSecond} tokens/s"}
      - {claim: "`gpt-small`: tokens a second, by those without the cache",
         value: cachedRates / uncachedTokensPerSecond, unit: ×, at-least: 10,
         beside: "without: {uncachedTokensPerSecond} tokens/s"}

  - name: recovery
    seconds: 25
    command: ./tributary bench recovery --parameters <22000000|100000> --updates <20|2> --output json
    claims:
      - {claim: "A coordinator with 20 updates of 89 MB is killed: time until it serves again, beyond reading them",
         value: beyondRereadSeconds, unit: s, at-most: 5,
         beside: "reading and hashing them: {rereadSeconds} s"}

  - name: resume
    seconds: 15
    command: ./tributary bench resume --parameters <22500000|1000000> --cuts 10 --output json
    claims:
      - {claim: "An upload of 89 MB is cut ten times: verified bytes that arrive twice",
         value: receivedAgainShare * 100, unit: "%", at-most: 5,
         beside: "with torn chunks, the link carried {passedAgainShare * 100} % more"}

  - name: swarm-large
    seconds: 30
    command: ./tributary bench swarm --clients 8 --params <22000000|100000> --rounds 5 --warmup-rounds 3 --output json
    claims:
      - {claim: "8 sites, 22 M parameters: ingest, as a share of the limit",
         value: clients * updateBytes / 1e6 / ingestSeconds / (ingestMegabytesPerSecond / ingestShareOfLimit) * 100, unit: "%", at-least: 60,
         beside: "TLS + SHA-256: {tlsSha256LoopbackMegabytesPerSecond} MB/s; disk: {diskWriteFsyncMegabytesPerSecond} MB/s"}
      - {claim: "8 sites, 22 M parameters: the coordinator's processor time for a GB",
         value: coordinatorCpuSeconds / (clients * updateBytes / 1e9), unit: s, at-most: 5}
      - {claim: "8 sites, 22 M: the coordinator's peak memory (300 MB + 3 models)",
         value: coordinatorPeakResidentBytes / 1e6, unit: MB, at-most: 564}

  - name: swarm-many
    seconds: 55
    command: ./tributary bench swarm --clients 2 --params 1000000 --rounds <40|2> --warmup-rounds <150|1> --output json && ./tributary bench swarm --clients <100|4> --params 1000000 --rounds <8|2> --warmup-rounds <12|1> --output json
    claims:
      - {claim: "2 sites, 1 M parameters: ingest, as a share of the limit",
         value: 0.clients * 0.updateBytes / 1e6 / 0.ingestSeconds / (0.ingestMegabytesPerSecond / 0.ingestShareOfLimit) * 100, unit: "%", at-least: 60,
         beside: "TLS + SHA-256: {0.tlsSha256LoopbackMegabytesPerSecond} MB/s; disk: {0.diskWriteFsyncMegabytesPerSecond} MB/s"}
      - {claim: "2 sites, 1 M parameters: the coordinator's processor time for a GB",
         value: 0.coordinatorCpuSeconds / (0.clients * 0.updateBytes / 1e9), unit: s, at-most: 5}
      - {claim: "100 sites, 1 M: ingest, as a share of the limit",
         value: 1.clients * 1.updateBytes / 1e6 / 1.ingestSeconds / (1.ingestMegabytesPerSecond / 1.ingestShareOfLimit) * 100, unit: "%", at-least: 60,
         beside: "TLS + SHA-256: {1.tlsSha256LoopbackMegabytesPerSecond} MB/s; disk: {1.diskWriteFsyncMegabytesPerSecond} MB/s"}
      - {claim: "100 sites, 1 M: the coordinator's processor time for a GB",
         value: 1.coordinatorCpuSeconds / (1.clients * 1.updateBytes / 1e9), unit: s, at-most: 5}
      - {claim: "100 sites, 1 M: time of a round, by the time of its bytes at 60 % of the limits",
         value: 1.roundSeconds * 0.6 / (1.clients * 1.updateBytes / 1e6) / (1.ingestShareOfLimit / 1.ingestMegabytesPerSecond + (1 / 1.tlsLoopbackMegabytesPerSecond)), unit: ×, at-most: 1,
         beside: "TLS: {1.tlsLoopbackMegabytesPerSecond} MB/s; a round: {1.roundSeconds} s"}
      - {claim: "100 sites, 1 M: the coordinator's peak memory (300 MB + 3 models)",
         value: 1.coordinatorPeakResidentBytes / 1e6, unit: MB, at-most: 312}
      - {claim: "Flat memory: what 100 sites take more than 2",
         value: 1.coordinatorPeakResidentBytes - 0.coordinatorPeakResidentBytes / 1e6, unit: MB, at-most: 32,
         beside: "2 sites: {0.coordinatorPeakResidentBytes / 1e6} MB"}

  - name: fold
    seconds: 10
    command: ./tributary bench fold --rules weighted-mean --sites <100|2> --output json
    claims:
      - {claim: "The weighted mean on one thread, as a share of the memory's bandwidth",
         value: memory.sharesOneThread * 100, unit: "%", at-least: 50,
         beside: "memory: {memory.bandwidth / 1e9} GB/s"}

  - name: trainer
    seconds: 15
    command: ./tributary bench trainer --parameters 22000000 --task-millis <2000|10> --output json
    claims:
      - {claim: "A trainer in its own process, 22 M parameters: extra time of a task of 2 s",
         value: millis / taskMillis - 1 * 100, unit: "%", at-most: 5}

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
         value: rounds * cohort / trained, at-least: 30}

  - name: private
    seconds: 65
    command: ./tributary bench private --pairs <3|1> --output json
    claims:
      - {claim: "Logistic regression: time of a private step, by a plain one",
         value: models.0.ratios, unit: ×, at-most: 1.05,
         beside: "plain: {models.0.plainMicros / 1000} ms"}
      - {claim: "Head on frozen features: time of a private step, by a plain one",
         value: models.1.ratios, unit: ×, at-most: 1.05,
         beside: "plain: {models.1.plainMicros / 1000} ms"}
      - {claim: "Dense network: time of a private step, by a plain one",
         value: models.2.ratios, unit: ×, at-most: 1.5,
         beside: "plain: {models.2.plainMicros / 1000} ms"}
      - {claim: "`gpt-tiny`: time of a private step, by a plain one",
         value: models.3.ratios, unit: ×, at-most: 3,
         beside: "plain: {models.3.plainMicros / 1000} ms"}
      - {claim: "`char-lstm`: time of a private step, by a plain one",
         value: models.4.ratios, unit: ×, at-most: 3,
         beside: "plain: {models.4.plainMicros / 1000} ms"}

  - name: overhead
    seconds: 80
    command: ./tributary simulate --job examples/jobs/shakespeare.yaml --sites 100 --cohort <100|4> --rounds <5|1> --output json
    claims:
      - {claim: "Shakespeare, 100 simulated sites, five rounds: time, by the time inside trainers",
         value: overheadRatio, unit: ×, at-most: 1.1,
         beside: "inside trainers: {trainingSeconds / workers} s a worker"}

  - name: masks
    seconds: 95
    command: ./tributary bench masks --clients <100|4> --params <1000000|2500> --rounds 2 --output json
    claims:
      - {claim: "100 sites, 1 M parameters: time of a masked round, by a plain one",
         value: lines.1.rounds / lines.0.roundSeconds, unit: ×, at-most: 1.5,
         beside: "plain: {lines.0.roundSeconds} s"}
      - {claim: "Masked sum: time to open and fold",
         value: lines.1.openings, unit: s, at-most: 0.3,
         beside: "pairwise masks: {lines.3.openingSeconds} s"}
      - {claim: "Masked sum, 10 sites dropped: time to open and fold",
         value: lines.2.openings, unit: s, at-most: 0.3,
         beside: "pairwise masks: {lines.4.openingSeconds} s"}

notes: |
  ## Notes

  - "A by B" is A divided by B. "Holds" compares the median with the bound. The spread is the smallest and the largest value, with the number of
    steps, rounds or pairs. A shared machine's speed moves by a third, so most claims are ratios within one run.
  - `./tributary bench all` needs a checkout. `--only NAME` measures one name again, and `--repeats 5` runs each command five times.
    The bound for two threads is meant for the median of five runs.
  - `$HEARTS` is a directory with only UCI's four files `processed.*.data` (`--hearts`). `$MNIST` has MNIST's four files (`--mnist`). `$OUT` is a new directory.
  - The peers are the scripts in `lab/peers`. They run on as many threads as we do, before and after us or by turns. On Debian they need
    `python3-numpy` and `python3-torch`. PyTorch gets `libopenblas0-openmp` and `libtcmalloc-minimal4` if they are installed; each row says what it had.
  - Memory is resident memory, except for attention, where it is the size of all arrays. A MB is 10⁶ bytes.
  - In `swarm` and `masks`, real sites speak the whole protocol over TLS, and training takes no time. Ingest is the bytes of all updates, divided by the time
    from the first chunk to the last receipt. Its limit is the slower of TLS + SHA-256 on loopback, and write + fsync.
  - The load is the system's load average when a command began. It includes the command before.
  - Measurements that take too long for this table are in [decision 0044](decisions/0044-one-table-of-claims.md).
