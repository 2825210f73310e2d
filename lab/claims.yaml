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

      The ratios depend on the processor. This one has instructions for int8 dot products (VNNI). On a 2.0 GHz Xeon without them, and with Java 17, the LoRA steps have ratios from 0.79 for conversations to 1.11 for images.

      ## Method

      ```
      python3 -m venv peers && peers/bin/pip install -r lab/peers/requirements.txt
      export TRIBUTARY_PEER_PYTHON=$PWD/peers/bin/python
      ./tributary bench finetune      # also one thread, and bfloat16
      ./tributary bench predict
      ./tributary bench serve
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
      - **Answering** is greedy, up to 200 tokens, and timed after a turn of 16 prompts. Transformers gets the merged export, and takes sorted batches of 50 in float32.

  - title: Serving beside llama.cpp
    runs:
      - name: serve-small
        seconds: 600
        command: ./tributary bench serve --model HuggingFaceTB/SmolLM2-135M-Instruct --turns <3|1> --dialogues "$CONVERSATIONS/test.jsonl" --output json
        claims:
          - {claim: "SmolLM2-135M-Instruct: one client writes", value: work.oneWrites.ours.millis / work.oneWrites.f16.millis,
             ours: "{work.oneWrites.ours.millis} ms a token", beside: "{work.oneWrites.f16.millis} in f16; {work.oneWrites.q8.millis} in Q8_0"}
          - {claim: "… the same with `--int8`", value: work.oneWrites.int8.millis / work.oneWrites.q8.millis,
             ours: "{work.oneWrites.int8.millis} ms a token", beside: "{work.oneWrites.q8.millis} in Q8_0"}
          - {claim: "… eight clients write", value: work.eightWrite.ours.millis / work.eightWrite.f16.millis,
             ours: "{work.eightWrite.ours.millis} ms a token", beside: "{work.eightWrite.f16.millis} in f16; {work.eightWrite.q8.millis} in Q8_0"}
          - {claim: "… the same with `--int8`", value: work.eightWrite.int8.millis / work.eightWrite.q8.millis,
             ours: "{work.eightWrite.int8.millis} ms a token", beside: "{work.eightWrite.q8.millis} in Q8_0"}
          - {claim: "… a long prompt is read", value: work.longPrompt.ours.millis / work.longPrompt.f16.millis,
             ours: "{work.longPrompt.ours.millis} ms a token", beside: "{work.longPrompt.f16.millis} in f16; {work.longPrompt.q8.millis} in Q8_0"}
          - {claim: "… dialogues with tools, one client", value: work.oneTalks.ours.millis / work.oneTalks.q8.millis,
             ours: "{work.oneTalks.ours.millis / 1000} s a dialogue", beside: "{work.oneTalks.q8.millis / 1000} in Q8_0; {work.oneTalks.f16.millis / 1000} in f16"}
          - {claim: "… the same with `--int8`", value: work.oneTalks.int8.millis / work.oneTalks.q8.millis,
             ours: "{work.oneTalks.int8.millis / 1000} s a dialogue", beside: "{work.oneTalks.q8.millis / 1000} in Q8_0"}
          - {claim: "… dialogues with tools, eight clients", value: work.eightTalk.ours.millis / work.eightTalk.q8.millis,
             ours: "{work.eightTalk.ours.millis / 1000} s a dialogue", beside: "{work.eightTalk.q8.millis / 1000} in Q8_0; {work.eightTalk.f16.millis / 1000} in f16"}
          - {claim: "… peak memory", value: peakBytes.ours / peakBytes.f16,
             ours: "{peakBytes.ours / 1e6} MB; {peakBytes.int8 / 1e6} with `--int8`", beside: "{peakBytes.f16 / 1e6} in f16; {peakBytes.q8 / 1e6} in Q8_0"}

      - name: serve-large
        seconds: 1200
        command: ./tributary bench serve --model ibm-granite/granite-4.0-350m --turns <2|1> --dialogues "$CONVERSATIONS/test.jsonl" --output json
        claims:
          - {claim: "granite-4.0-350m: one client writes", value: work.oneWrites.ours.millis / work.oneWrites.f16.millis,
             ours: "{work.oneWrites.ours.millis} ms a token", beside: "{work.oneWrites.f16.millis} in f16; {work.oneWrites.q8.millis} in Q8_0"}
          - {claim: "… the same with `--int8`", value: work.oneWrites.int8.millis / work.oneWrites.q8.millis,
             ours: "{work.oneWrites.int8.millis} ms a token", beside: "{work.oneWrites.q8.millis} in Q8_0"}
          - {claim: "… eight clients write", value: work.eightWrite.ours.millis / work.eightWrite.f16.millis,
             ours: "{work.eightWrite.ours.millis} ms a token", beside: "{work.eightWrite.f16.millis} in f16; {work.eightWrite.q8.millis} in Q8_0"}
          - {claim: "… the same with `--int8`", value: work.eightWrite.int8.millis / work.eightWrite.q8.millis,
             ours: "{work.eightWrite.int8.millis} ms a token", beside: "{work.eightWrite.q8.millis} in Q8_0"}
          - {claim: "… a long prompt is read", value: work.longPrompt.ours.millis / work.longPrompt.f16.millis,
             ours: "{work.longPrompt.ours.millis} ms a token", beside: "{work.longPrompt.f16.millis} in f16; {work.longPrompt.q8.millis} in Q8_0"}
          - {claim: "… dialogues with tools, one client", value: work.oneTalks.ours.millis / work.oneTalks.q8.millis,
             ours: "{work.oneTalks.ours.millis / 1000} s a dialogue", beside: "{work.oneTalks.q8.millis / 1000} in Q8_0; {work.oneTalks.f16.millis / 1000} in f16"}
          - {claim: "… the same with `--int8`", value: work.oneTalks.int8.millis / work.oneTalks.q8.millis,
             ours: "{work.oneTalks.int8.millis / 1000} s a dialogue", beside: "{work.oneTalks.q8.millis / 1000} in Q8_0"}
          - {claim: "… dialogues with tools, eight clients", value: work.eightTalk.ours.millis / work.eightTalk.q8.millis,
             ours: "{work.eightTalk.ours.millis / 1000} s a dialogue", beside: "{work.eightTalk.q8.millis / 1000} in Q8_0; {work.eightTalk.f16.millis / 1000} in f16"}
          - {claim: "… peak memory", value: peakBytes.ours / peakBytes.f16,
             ours: "{peakBytes.ours / 1e6} MB; {peakBytes.int8 / 1e6} with `--int8`", beside: "{peakBytes.f16 / 1e6} in f16; {peakBytes.q8 / 1e6} in Q8_0"}
    notes: |
      On a 2.0 GHz Xeon, one client's token takes as long as in f16, for both models.

      The ratio is to the peer's first figure. The peer is `llama-server` from the sources of llama-cpp-python 0.3.38, built for the processor, with its defaults and eight slots, on our GGUF export:

      ```
      cmake -S llama.cpp -B build -DCMAKE_BUILD_TYPE=Release && cmake --build build -t llama-server llama-quantize
      export TRIBUTARY_PEER_LLAMA_CPP=$PWD/build/bin
      ```

      - The four servers take turns on two threads, with new prompts in each turn. They first write 256 tokens, during which ours is slower, because Java compiles it.
      - The models are untrained. Ours still computes adapters of rank 8 beside the base, and the peer has them merged.
      - One client writes 64 tokens a turn, and eight write 32 each, at temperature 0.8 with top-k 40 and top-p 0.95. Greedy text would repeat itself, and flatter [our drafts](reference/serving.md#speed). The long prompt has about 800 tokens.
      - In a dialogue (`--conversations DIR`), the client asks greedily for each answer, of up to 100 tokens. One client holds four dialogues, and eight hold one each. Only we check drafts by default. The first dialogue also pays for a server's first use of tools.

  - title: Each feature through each interface
    runs:
      - name: interfaces
        seconds: 1200
        command: '"${TRIBUTARY_PEER_PYTHON:-python3}" lab/peers/interfaces.py "$SAMPLES" <|--quick>'
        claims:
          - {claim: "A table of 600 and 30,000 rows: `job new`", value: tableDraft.large.seconds / tableDraft.large.peer,
             ours: "{tableDraft.small.seconds} and {tableDraft.large.seconds} s", beside: "{tableDraft.small.peer} and {tableDraft.large.peer} s: pandas reads and describes it"}
          - {claim: "… `client data`", value: tableCheck.large.seconds / tableCheck.large.peer,
             ours: "{tableCheck.small.seconds} and {tableCheck.large.seconds} s", beside: "{tableCheck.small.peer} and {tableCheck.large.peer} s: the same"}
          - {claim: "… `simulate` of the draft", value: tableSimulate.large.seconds / tableSimulate.large.peer,
             ours: "{tableSimulate.small.seconds} and {tableSimulate.large.seconds} s; {tableSimulate.small.peakBytes / 1e6} and {tableSimulate.large.peakBytes / 1e6} MB", beside: "{tableSimulate.small.peer} and {tableSimulate.large.peer} s: scikit-learn, pooled"}
          - {claim: "… in Python", value: tableSimulatePython.large.seconds / tableSimulatePython.large.peer,
             ours: "{tableSimulatePython.small.seconds} and {tableSimulatePython.large.seconds} s; {tableSimulatePython.small.peakBytes / 1e6} and {tableSimulatePython.large.peakBytes / 1e6} MB", beside: "{tableSimulatePython.small.peer} and {tableSimulatePython.large.peer} s: the same, after its imports"}
          - {claim: "… `evaluate`", value: tableEvaluate.large.seconds / tableEvaluate.large.peer,
             ours: "{tableEvaluate.small.seconds} and {tableEvaluate.large.seconds} s; {tableEvaluate.small.peakBytes / 1e6} and {tableEvaluate.large.peakBytes / 1e6} MB", beside: "{tableEvaluate.small.peer} and {tableEvaluate.large.peer} s: scikit-learn predicts"}
          - {claim: "… `predict`", value: tablePredict.large.seconds / tablePredict.large.peer,
             ours: "{tablePredict.small.seconds} and {tablePredict.large.seconds} s; {tablePredict.small.peakBytes / 1e6} and {tablePredict.large.peakBytes / 1e6} MB", beside: "{tablePredict.small.peer} and {tablePredict.large.peer} s: the same"}
          - {claim: "… in Java", value: tablePredictJava.large.seconds / tablePredictJava.large.peer,
             ours: "{tablePredictJava.small.seconds} and {tablePredictJava.large.seconds} s; {tablePredictJava.small.peakBytes / 1e6} and {tablePredictJava.large.peakBytes / 1e6} MB", beside: "{tablePredictJava.small.peer} and {tablePredictJava.large.peer} s: the same"}
          - {claim: "… in Python, for a data frame", value: tablePredictPython.large.seconds / tablePredictPython.large.peer,
             ours: "{tablePredictPython.small.seconds} and {tablePredictPython.large.seconds} s; {tablePredictPython.small.peakBytes / 1e6} and {tablePredictPython.large.peakBytes / 1e6} MB", beside: "{tablePredictPython.small.peer} and {tablePredictPython.large.peer} s: the same, after its imports"}
          - {claim: "… over HTTP, 500 rows a request", value: tablePredictHttp.large.seconds / tablePredictHttp.large.peer,
             ours: "{tablePredictHttp.small.seconds} and {tablePredictHttp.large.seconds} s", beside: "{tablePredictHttp.small.peer} and {tablePredictHttp.large.peer} s: the same, after loading"}
          - {claim: "Analyses of that table, simulated: Table 1", value: tableOne.large.seconds / tableOne.large.peer,
             ours: "{tableOne.small.seconds} and {tableOne.large.seconds} s; {tableOne.small.peakBytes / 1e6} and {tableOne.large.peakBytes / 1e6} MB", beside: "{tableOne.small.peer} and {tableOne.large.peer} s: pandas describes it"}
          - {claim: "… logistic regression", value: logistic.large.seconds / logistic.large.peer,
             ours: "{logistic.small.seconds} and {logistic.large.seconds} s; {logistic.small.peakBytes / 1e6} and {logistic.large.peakBytes / 1e6} MB", beside: "{logistic.small.peer} and {logistic.large.peer} s: scikit-learn, pooled"}
          - {claim: "… tuned trees, in some hundred rounds", value: trees.large.seconds / trees.large.peer,
             ours: "{trees.small.seconds} and {trees.large.seconds} s; {trees.small.peakBytes / 1e6} and {trees.large.peakBytes / 1e6} MB", beside: "{trees.small.peer} and {trees.large.peer} s: XGBoost at the same depths, pooled"}
          - {claim: "That table at three real sites: `job check`", value: jobCheck.large.seconds / jobCheck.large.peer,
             ours: "{jobCheck.small.seconds} and {jobCheck.large.seconds} s", beside: "{jobCheck.small.peer} and {jobCheck.large.peer} s: pandas reads and describes it"}
          - {claim: "… over HTTP, as the page asks", value: jobCheckHttp.large.seconds / jobCheckHttp.large.peer,
             ours: "{jobCheckHttp.small.seconds} and {jobCheckHttp.large.seconds} s", beside: "{jobCheckHttp.small.peer} and {jobCheckHttp.large.peer} s: the same, after its imports"}
          - {claim: "… the first job, by `job submit --wait`", value: job.large.seconds / job.large.peer,
             ours: "{job.small.seconds} and {job.large.seconds} s", beside: "{job.small.peer} and {job.large.peer} s: its simulation"}
          - {claim: "… the next, in Java", value: jobJava.large.seconds / jobJava.large.peer,
             ours: "{jobJava.small.seconds} and {jobJava.large.seconds} s", beside: "{jobJava.small.peer} and {jobJava.large.peer} s: the same"}
          - {claim: "… in Python", value: jobPython.large.seconds / jobPython.large.peer,
             ours: "{jobPython.small.seconds} and {jobPython.large.seconds} s", beside: "{jobPython.small.peer} and {jobPython.large.peer} s: the same"}
          - {claim: "… over HTTP", value: jobHttp.large.seconds / jobHttp.large.peer,
             ours: "{jobHttp.small.seconds} and {jobHttp.large.seconds} s", beside: "{jobHttp.small.peer} and {jobHttp.large.peer} s: the same"}
          - {claim: "… a job of 5 and 200 rounds", value: rounds.large.seconds / rounds.large.peer,
             ours: "{rounds.small.seconds} and {rounds.large.seconds} s", beside: "{rounds.small.peer} and {rounds.large.peer} s: its simulation"}
          - {claim: "… its `job report`", value: report.large.seconds / report.large.peer,
             ours: "{report.small.seconds} and {report.large.seconds} s", beside: "{report.small.peer} and {report.large.peer} s: `job list`"}
          - {claim: "… the page of all jobs", value: jobsPage.large.seconds / jobsPage.large.peer,
             ours: "{jobsPage.small.seconds} and {jobsPage.large.seconds} s", beside: "{jobsPage.small.peer} and {jobsPage.large.peer} s: Chromium opens the saved report"}
          - {claim: "… that job's page", value: jobPage.large.seconds / jobPage.large.peer,
             ours: "{jobPage.small.seconds} and {jobPage.large.seconds} s", beside: "{jobPage.small.peer} and {jobPage.large.peer} s: the same"}
          - {claim: "… a site's page", value: sitePage.large.seconds / sitePage.large.peer,
             ours: "{sitePage.small.seconds} and {sitePage.large.seconds} s", beside: "{sitePage.small.peer} and {sitePage.large.peer} s: the same"}
          - {claim: "… the page of `serve`", value: servePage.large.seconds / servePage.large.peer,
             ours: "{servePage.small.seconds} and {servePage.large.seconds} s", beside: "{servePage.small.peer} and {servePage.large.peer} s: the same"}
          - {claim: "90 and 3,000 texts, a head on MiniLM: `job new`", value: textDraft.large.seconds / textDraft.large.peer,
             ours: "{textDraft.small.seconds} and {textDraft.large.seconds} s", beside: "{textDraft.small.peer} and {textDraft.large.peer} s: pandas reads and describes them"}
          - {claim: "… `client data`", value: textCheck.large.seconds / textCheck.large.peer,
             ours: "{textCheck.small.seconds} and {textCheck.large.seconds} s", beside: "{textCheck.small.peer} and {textCheck.large.peer} s: the same"}
          - {claim: "… `simulate`", value: textSimulate.large.seconds / textSimulate.large.peer,
             ours: "{textSimulate.small.seconds} and {textSimulate.large.seconds} s; {textSimulate.small.peakBytes / 1e6} and {textSimulate.large.peakBytes / 1e6} MB", beside: "{textSimulate.small.peer} and {textSimulate.large.peer} s: transformers and scikit-learn, pooled"}
          - {claim: "… in Python", value: textSimulatePython.large.seconds / textSimulatePython.large.peer,
             ours: "{textSimulatePython.small.seconds} and {textSimulatePython.large.seconds} s; {textSimulatePython.small.peakBytes / 1e6} and {textSimulatePython.large.peakBytes / 1e6} MB", beside: "{textSimulatePython.small.peer} and {textSimulatePython.large.peer} s: the same, after its imports"}
          - {claim: "… `evaluate`", value: textEvaluate.large.seconds / textEvaluate.large.peer,
             ours: "{textEvaluate.small.seconds} and {textEvaluate.large.seconds} s; {textEvaluate.small.peakBytes / 1e6} and {textEvaluate.large.peakBytes / 1e6} MB", beside: "{textEvaluate.small.peer} and {textEvaluate.large.peer} s: transformers encodes them"}
          - {claim: "… `predict`", value: textPredict.large.seconds / textPredict.large.peer,
             ours: "{textPredict.small.seconds} and {textPredict.large.seconds} s; {textPredict.small.peakBytes / 1e6} and {textPredict.large.peakBytes / 1e6} MB", beside: "{textPredict.small.peer} and {textPredict.large.peer} s: the same"}
          - {claim: "… in Java", value: textPredictJava.large.seconds / textPredictJava.large.peer,
             ours: "{textPredictJava.small.seconds} and {textPredictJava.large.seconds} s; {textPredictJava.small.peakBytes / 1e6} and {textPredictJava.large.peakBytes / 1e6} MB", beside: "{textPredictJava.small.peer} and {textPredictJava.large.peer} s: the same"}
          - {claim: "… in Python, for a data frame", value: textPredictPython.large.seconds / textPredictPython.large.peer,
             ours: "{textPredictPython.small.seconds} and {textPredictPython.large.seconds} s; {textPredictPython.small.peakBytes / 1e6} and {textPredictPython.large.peakBytes / 1e6} MB", beside: "{textPredictPython.small.peer} and {textPredictPython.large.peer} s: the same, after its imports"}
          - {claim: "… over HTTP, 500 rows a request", value: textPredictHttp.large.seconds / textPredictHttp.large.peer,
             ours: "{textPredictHttp.small.seconds} and {textPredictHttp.large.seconds} s", beside: "{textPredictHttp.small.peer} and {textPredictHttp.large.peer} s: the same, after loading"}
          - {claim: "1 and 100 prompts, 16 tokens each by SmolLM2: `predict`", value: promptPredict.large.seconds / promptPredict.large.peer,
             ours: "{promptPredict.small.seconds} and {promptPredict.large.seconds} s; {promptPredict.small.peakBytes / 1e6} and {promptPredict.large.peakBytes / 1e6} MB", beside: "{promptPredict.small.peer} and {promptPredict.large.peer} s: transformers"}
          - {claim: "… in Java", value: promptPredictJava.large.seconds / promptPredictJava.large.peer,
             ours: "{promptPredictJava.small.seconds} and {promptPredictJava.large.seconds} s; {promptPredictJava.small.peakBytes / 1e6} and {promptPredictJava.large.peakBytes / 1e6} MB", beside: "{promptPredictJava.small.peer} and {promptPredictJava.large.peer} s: the same"}
          - {claim: "MiniLM and SmolLM2 as safetensors: `model export`", value: export.large.seconds / export.large.peer,
             ours: "{export.small.seconds} and {export.large.seconds} s", beside: "{export.small.peer} and {export.large.peer} s: transformers loads and saves it"}
          - {claim: "… in Java", value: exportJava.large.seconds / exportJava.large.peer,
             ours: "{exportJava.small.seconds} and {exportJava.large.seconds} s; {exportJava.small.peakBytes / 1e6} and {exportJava.large.peakBytes / 1e6} MB", beside: "{exportJava.small.peer} and {exportJava.large.peer} s: the same"}
          - {claim: "… in Python", value: exportPython.large.seconds / exportPython.large.peer,
             ours: "{exportPython.small.seconds} and {exportPython.large.seconds} s; {exportPython.small.peakBytes / 1e6} and {exportPython.large.peakBytes / 1e6} MB", beside: "{exportPython.small.peer} and {exportPython.large.peer} s: the same, after its imports"}
    notes: |
      Each row has one run on a small input and one on ten times the usual, and the ratio is that of the large one. The data (`--samples DIR`) are hospital stays (UCI's data set 296), review sentences (UCI's 331), and [the prompts of `commands`](reference/fine-tuning-quality.md#method).

      - Commands and Java programs count from the start of their process, as the peer's script does. Python counts after its imports, and HTTP after the server's first answer. A page counts until Chromium shows its content.
      - **The peers pool the data**, so they have no rounds, signed log, secure aggregation or rules for small groups. They also check no cell, and `evaluate` computes intervals that they do not.
      - Most small inputs show the start of Java. Each call in Python starts it anew, so pass many rows at once, or ask [a server](how-to/serving.md).
      - [Whole jobs on pretrained models](#whole-jobs-beside-flower) and [large sites](reference/measurements.md#large-sites) have their own tables.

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
      On an AMD EPYC with AVX2, which has no instructions for int8 dot products, and with Java 17, the two jobs have ratios of 0.99 and 0.48.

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
        command: ./tributary bench table --python "${TRIBUTARY_PEER_PYTHON:-python3}" --rows <1000000|10000> --pairs <3|1> --output json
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
