"""Tributary's PyTorch engine: the steps of a task, on whatever device PyTorch can use.

A site with `engine: pytorch` starts this process (docs/how-to/gpu.md). The site reads its data and draws the batches,
as it does for its own engine, and sends them. The messages are in docs/design/trainer-protocol.md.
It needs nothing but PyTorch, and opens no connection.
"""
import argparse
import json
import math
import os
import queue
import sys
import threading
import time
import warnings

PROGRESS_SECONDS = 0.1
PIECE_VALUES = 1 << 18
MAX_LOGITS = 1 << 27
# In float16 the mean loss is multiplied by the first of these that does not overflow.
LOSS_SCALES = (2.0 ** 15, 2.0 ** 9)
OLDEST_PYTORCH = (2, 9)
LAYER_NORM_EPSILON = 1e-5  # of pictures; a transformer states its own


class Refused(Exception):
    """The reason may go to the coordinator: it holds no data."""


class Cancelled(Exception):
    pass


def log(text):
    print(text, file=sys.stderr, flush=True)


def headline(error):
    return (str(error).strip().splitlines() or [type(error).__name__])[0]


class Site:
    """Standard input and output. The site bounds how many batches wait here."""

    def __init__(self):
        self.out, self.heard, self.cancelled = os.dup(1), queue.SimpleQueue(), False
        os.dup2(2, 1)  # whatever a library prints must not get between the messages
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        try:
            with open(0, "rb", closefd=False) as incoming:
                for line in incoming:
                    word, body = json.loads(line).popitem()
                    if word == "batch":
                        body["values"] = bytearray(body["bytes"])
                    if word == "bye" or (word == "batch" and incoming.readinto(body["values"]) < body["bytes"]):
                        break
                    self.cancelled = word == "cancel"
                    self.heard.put((word, body))
        finally:
            os._exit(0)  # the site is gone: nobody wants what is being computed

    def say(self, word, body):
        os.write(self.out, json.dumps({word: body}, allow_nan=False).encode() + b"\n")

    def batches(self, count, before_progress=lambda done: None):
        """The site sends more as progress makes room, so progress is also said before waiting."""
        spoke = time.monotonic()
        for done in range(count + 1):
            if done and (done == count or self.heard.empty() or time.monotonic() - spoke > PROGRESS_SECONDS):
                before_progress(done)
                self.say("progress", {"done": done, "total": count})
                spoke = time.monotonic()
            if done < count:
                _, batch = self.heard.get()
                if self.cancelled:
                    raise Cancelled()
                yield batch["examples"], batch["values"]


class Transformer:
    """docs/reference/models.md names the parts. Matrices are (in, out)."""

    def __init__(self, weights, plan, device):
        self.w, self.config, self.device = weights, plan["model"], device
        self.length, self.heads = self.config["context-length"], self.config["heads"]
        self.causal = self.config["stack"] == "decoder"
        self.before = self.config["norm"]["place"] == "before"
        self.classifies = "classifier.weight" in weights
        self.rotary = bool(plan["frequencies"])
        angles = torch.arange(self.length).double()[:, None] * torch.tensor(plan["frequencies"] * 2, dtype=torch.double)
        self.cos, self.sin = angles.cos().float().to(device), angles.sin().float().to(device)

    def linear(self, x, name):
        y = F.linear(x, self.w[name + ".weight"].t(), self.w.get(name + ".bias"))
        if name + ".lora.down" in self.w:
            tuning = self.config["tuning"]
            y = y + (x @ self.w[name + ".lora.down"] * (tuning["alpha"] / tuning["rank"])) @ self.w[name + ".lora.up"]
        return y

    def norm(self, x, name):
        gain, epsilon = self.w[name + ".gain"], self.config["norm"]["epsilon"]
        if name + ".bias" in self.w:
            return F.layer_norm(x, gain.shape, gain, self.w[name + ".bias"], epsilon)
        return x * torch.rsqrt(x.square().mean(-1, keepdim=True) + epsilon) * gain

    def turned(self, x):
        first, second = x.chunk(2, -1)
        length = x.shape[2]
        return (x * self.cos[:length] + torch.cat((-second, first), -1) * self.sin[:length]).to(x.dtype)

    def attention(self, x, name, visible):
        sequences, length, width = x.shape
        size = width // self.heads
        heads = self.linear(x, name + ".input").view(sequences, length, -1, size)
        shared = (heads.shape[2] - self.heads) // 2
        q, k, v = (part.transpose(1, 2) for part in heads.split([self.heads, shared, shared], 2))
        if self.rotary:
            q, k = self.turned(q), self.turned(k)
        if shared < self.heads:
            k, v = (part.repeat_interleave(self.heads // shared, 1) for part in (k, v))
        if hasattr(F, "scaled_dot_product_attention"):
            y = F.scaled_dot_product_attention(q, k, v, attn_mask=visible, is_causal=self.causal)
        else:  # PyTorch 1
            if self.causal:
                visible = torch.ones(length, length, dtype=torch.bool, device=self.device).tril()
            scores = (q / math.sqrt(size)) @ k.transpose(2, 3)
            y = (scores if visible is None else scores + torch.where(visible, 0.0, -math.inf)).softmax(-1) @ v
        return self.linear(y.transpose(1, 2).reshape(x.shape), name + ".output")

    def feed_forward(self, x, name, _visible):
        y, kind = self.linear(x, name + ".input"), self.config["feed-forward"]["kind"]
        if kind == "swiglu":
            gate, up = y.chunk(2, -1)
            return self.linear(F.silu(gate) * up, name + ".output")
        return self.linear(F.gelu(y, approximate="tanh" if kind == "gelu" else "none"), name + ".output")

    def layers(self, tokens, visible):
        x = F.embedding(tokens, self.w["token.embedding"])
        if "position.embedding" in self.w:
            x = x + self.w["position.embedding"][:tokens.shape[1]]
        x = x if self.before else self.norm(x, "embedding.norm")
        for layer in range(self.config["layers"]):
            for part, name in (self.attention, f"layer.{layer}.attention"), (self.feed_forward, f"layer.{layer}.feedforward"):
                if self.before:
                    x = x + part(self.norm(x, name + ".norm"), name, visible)
                else:
                    x = self.norm(x + part(x, name, visible), name + ".norm")
        return self.norm(x, "final.norm") if self.before else x

    def answers(self, count, values, compiled):
        """What `head` reads for each target, and the targets. Shapes are worked out here, so that a card never waits."""
        values = torch.frombuffer(values, dtype=torch.int32).long()
        tokens, targets = values[:count * self.length].view(count, -1), values[count * self.length:]
        present = tokens >= 0
        visible = present | ~present.any(1, keepdim=True)  # an empty text must see something
        # Padding at the end of all sequences changes nothing. Compiled code keeps its one shape.
        length = self.length if compiled else int(visible.any(0).nonzero().max()) + 1
        tokens, present, visible = tokens[:, :length].clamp(min=0), present[:, :length], visible[:, :length]
        visible = None if self.causal or (visible.all() and not compiled) else sent(visible[:, None, None].contiguous(), self.device)
        x = (compiled or self.layers)(sent(tokens, self.device), visible)
        if self.classifies:
            share = sent(present / present.sum(1, keepdim=True).clamp(min=1), self.device)
            pooled = x[:, 0] if self.config["head"]["pooling"] == "first" else (x * share[:, :, None]).sum(1)
            return pooled, sent(targets, self.device)
        x, targets = x.flatten(0, 1), targets.view(count, -1)[:, :length].flatten()
        asked = (targets >= 0).nonzero()[:, 0]
        if len(asked) < len(targets):
            x, targets = x.index_select(0, sent(asked, self.device)), targets[asked]
        return x, sent(targets, self.device)

    def head(self, x: "torch.Tensor") -> "torch.Tensor":
        if self.classifies:
            return self.linear(x, "classifier").float()
        return (self.linear(x, "head") if "head.weight" in self.w else F.linear(x, self.w["token.embedding"])).float()

    @staticmethod
    def loss(logits, targets, class_weights=None):
        return F.cross_entropy(logits, targets, class_weights, reduction="sum") / max(1, len(targets))


class Pictures:
    """A network of convolutions and dense layers. A picture is (height, width, channels), as the site has it."""

    classifies = True

    def __init__(self, weights, plan, device):
        self.w, self.config, self.device = weights, plan["model"], device
        self.shape = [self.config["image"][side] for side in ("height", "width", "channels")]

    def layers(self, x, kept):
        for index, layer in enumerate(self.config["network"]):
            kind, weight, bias = layer["kind"], self.w.get(f"layer.{index}.weight"), self.w.get(f"layer.{index}.bias")
            if kind == "convolution":
                x = F.conv2d(x.permute(0, 3, 1, 2), weight.permute(3, 2, 0, 1), bias, padding=layer["size"] // 2).permute(0, 2, 3, 1)
            elif kind == "pooling":
                x = F.max_pool2d(x.permute(0, 3, 1, 2), layer["size"]).permute(0, 2, 3, 1)
            elif kind == "flatten":
                x = x.flatten(1)
            elif kind == "dense":
                x = F.linear(x, weight.t(), bias)
            elif kind == "layer-norm":
                x = F.layer_norm(x, bias.shape, self.w[f"layer.{index}.gain"], bias, LAYER_NORM_EPSILON)
            elif kind != "dropout":
                x = {"relu": torch.relu, "tanh": torch.tanh, "sigmoid": torch.sigmoid}[kind](x)
            elif len(kept):  # the site has drawn them; an evaluation has none
                x, kept = x * kept[:x.numel()].view(x.shape) / (1 - layer["rate"]), kept[x.numel():]
        return F.linear(x.flatten(1), self.w["output.weight"].t(), self.w["output.bias"])

    def answers(self, count, values, compiled):
        pixels = math.prod(self.shape)
        rows = sent(torch.frombuffer(values, dtype=torch.float32, count=count * (pixels + 1)), self.device).view(count, -1)
        kept = sent(torch.frombuffer(values, dtype=torch.uint8)[4 * rows.numel():], self.device)
        return (compiled or self.layers)(rows[:, :pixels].view(count, *self.shape), kept), rows[:, pixels]

    @staticmethod
    def head(outputs: "torch.Tensor") -> "torch.Tensor":
        return outputs.float()

    def loss(self, outputs, labels, class_weights=None):
        if not self.config["label"].get("classes"):
            losses = (outputs[:, 0] - labels).square()
        elif outputs.shape[1] == 1:  # of two classes the first has no output
            losses = F.binary_cross_entropy_with_logits(outputs[:, 0], labels, reduction="none")
        else:
            losses = F.cross_entropy(outputs, labels.long(), reduction="none")
        return (losses if class_weights is None else losses * class_weights[labels.long()]).mean()


def sent(tensor, device):
    if device.type == "cpu" or not tensor.numel():
        return tensor.to(device)
    return tensor.contiguous().pin_memory().to(device, non_blocking=True)


def read(path):
    """The file is mapped, not copied. The site leaves it as it is during a task."""
    return torch.from_file(path, shared=False, size=os.path.getsize(path) // 4, dtype=torch.float32)


def write(path, pairs):
    """Writes the difference of each pair, in pieces that stay in the processor's cache."""
    values = bytearray(4 * PIECE_VALUES)
    piece = torch.frombuffer(values, dtype=torch.float32)
    with open(path, "r+b") as file:
        for new, old in pairs:
            for left, right in zip(new.cpu().flatten().split(PIECE_VALUES), old.flatten().split(PIECE_VALUES)):
                torch.sub(left, right, out=piece[:len(left)])
                file.write(memoryview(values)[:4 * len(left)])


class Engine:
    """Answers `hello`, `plan`, `train` and `evaluate`. From task to task it keeps arrays and compiled code, and no value."""

    def __init__(self, site, options):
        self.site, self.options, self.key = site, options, None

    def hello(self, files):
        global torch, F
        warnings.filterwarnings("ignore", "Failed to initialize NumPy")
        try:
            import torch
            import torch.nn.functional as F
        except (ImportError, OSError) as error:
            raise Refused(f"its Python cannot import torch ({type(error).__name__}): install PyTorch, or name another Python")
        version = tuple(int(number) for number in torch.__version__.split(".")[:2])
        name = f"PyTorch {torch.__version__}"
        if version < OLDEST_PYTORCH:
            raise Refused(f"{name} is too old: install {OLDEST_PYTORCH[0]}.{OLDEST_PYTORCH[1]} or later")
        self.files, self.device, options = files, torch.device(self.options.device), self.options
        torch.set_num_threads(options.threads)
        capability, words = None, [f"{name} on the CPU"]
        if self.device.type == "cuda":
            if not torch.version.cuda:
                raise Refused(f"{name} is built without CUDA: install a build with it")
            try:  # only a kernel that has run proves that this build and this driver fit the card
                torch.cuda.set_device(self.device.index or 0)
                torch.ones(8, 8, device=self.device).matmul(torch.ones(8, 8, device=self.device)).sum().item()
            except Exception as error:
                raise Refused(f"{name} for CUDA {torch.version.cuda} cannot use the card: {headline(error)}")
            capability, words = torch.cuda.get_device_capability(), [f"{name} on {torch.cuda.get_device_name()}"]
            torch.backends.cudnn.allow_tf32 = False  # float32 means float32
        left, right = torch.randn(2, 96, 96, generator=torch.Generator().manual_seed(1))
        exact = left.double() @ right.double()
        off = float(((left.to(self.device) @ right.to(self.device)).cpu() - exact).norm() / exact.norm())
        if not off <= 1e-2:  # NaN too
            raise Refused(f"{words[0]} computes wrongly: a matrix product is off by {off:.1e} of its norm")
        mixed = (torch.bfloat16, "bf16") if capability is None or capability >= (8, 0) else (torch.float16, "float16 with loss scaling")
        self.dtype, precision = mixed if options.precision == "bf16" else (torch.float32, "float32")
        self.compiles = options.compile and (capability is None or capability >= (7, 0))
        words.append(precision)
        words += ["compiled"] if self.compiles else ["cannot compile"] if options.compile else []
        return "hello", {"version": 1, "software": ", ".join(words)[:100]}

    def plan(self, body):
        self.task, self.local, self.tensors = body["engine"], body["job"]["local"], body["tensors"]
        self.class_weights = torch.tensor(self.task["class-weights"], device=self.device) if self.task["class-weights"] else None
        key = [self.task["model"], self.tensors]
        if key != self.key:
            self.key = self.model = self.compiled = self.weights = self.trained = None  # make room first
            self.weights = {t["name"]: torch.empty(t["shape"], device=self.device, requires_grad=t["trainable"]) for t in self.tensors}
            self.trained = [weight for weight in self.weights.values() if weight.requires_grad]
            self.model = (Pictures if "image" in self.task["model"] else Transformer)(self.weights, self.task, self.device)
            if self.compiles:
                torch.compiler.reset()  # PyTorch compiles one function only a few times
                self.compiled = torch.compile(self.model.layers, dynamic=False)
            self.key = key
        return "planned", {"examples": self.task["examples"], "steps": self.task["batches"], "held-out": self.task["examples"]}

    def load(self):
        """Puts the site's parameters on the device. Returns those that are trained, on the CPU."""
        values = read(self.files["parameters"]).split([weight.numel() for weight in self.weights.values()])
        with torch.no_grad():
            for weight, value in zip(self.weights.values(), values):
                weight.copy_(value.view_as(weight))
        return [value.view_as(weight) for weight, value in zip(self.weights.values(), values) if weight.requires_grad]

    def optimizer(self, rate):
        """Biases and gains do not decay."""
        groups = [{"params": [w for w in self.trained if w.dim() > 1], "weight_decay": self.local["weight-decay"]},
                  {"params": [w for w in self.trained if w.dim() == 1], "weight_decay": 0}]
        groups = [group for group in groups if group["params"]]
        if self.local["optimizer"] == "sgd":
            return torch.optim.SGD(groups, rate, foreach=True)
        return torch.optim.AdamW(groups, rate, fused=True)

    def chunks(self, x: "torch.Tensor", targets: "torch.Tensor") -> "list[tuple[torch.Tensor, torch.Tensor]]":
        """A language model's logits for a whole batch could take more memory than all else."""
        if self.model.classifies:
            return [(x, targets)]
        rows = max(1, MAX_LOGITS // len(self.weights["token.embedding"]))
        return list(zip(x.split(rows), targets.split(rows)))

    def backward(self, count: int, values: bytearray, compiled: object, dtype: "torch.dtype", scale: float = 1) -> "torch.Tensor":
        """Returns the loss, and leaves its gradient times `scale` on the weights."""
        for weight in self.trained:
            weight.grad = None
        autocast = torch.enable_grad() if dtype == torch.float32 else torch.autocast(self.device.type, dtype)
        with autocast:
            x, targets = self.model.answers(count, values, compiled)
        total, gradients = 0, []
        for chunk, wanted in self.chunks(x.detach(), targets):
            with autocast:
                outputs = self.model.head(chunk.requires_grad_())
            loss = self.model.loss(outputs, wanted, self.class_weights) * (len(wanted) / max(1, len(targets)))
            del outputs
            (loss * scale).backward()
            total += loss.detach()
            gradients.append(chunk.grad)
        if x.requires_grad:
            x.backward(torch.cat(gradients))
        return total

    def backward_in_float16(self, count: int, values: bytearray, compiled: object) -> "torch.Tensor":
        """No step is skipped and no scale is remembered, so a task does not depend on those before it."""
        for scale in LOSS_SCALES:
            loss = self.backward(count, values, compiled, torch.float16, scale)
            norms = [weight.grad.div_(scale).norm() for weight in self.trained if weight.grad is not None]
            if torch.stack([loss, *norms]).isfinite().all():
                return loss
        return self.backward(count, values, None, torch.float32)

    def gradient(self, count, values):
        compiled = self.compiled if count == self.local["batch-size"] else None  # a short last batch is not worth compiling
        try:
            if self.dtype == torch.float16:
                return self.backward_in_float16(count, values, compiled)
            return self.backward(count, values, compiled, self.dtype)
        except Exception as error:
            if not compiled or isinstance(error, torch.cuda.OutOfMemoryError):
                raise
            causes = [line for line in str(error).splitlines() if "error:" in line] or [headline(error)]
            log(f"torch.compile failed, so training goes on without it: {causes[0]}")
        self.compiles, self.compiled = False, None
        return self.gradient(count, values)

    def train(self, order):
        old, steps = self.load(), self.task["batches"]
        optimizer, total = self.optimizer(order["learning-rate"]), torch.zeros((), dtype=torch.double, device=self.device)
        mu, bound = self.local["proximal-mu"], self.local["gradient-clipping-norm"]
        start = [value.to(self.device) for value in old] if mu else []
        correction = []
        if "correction" in order:
            correction = read(order["correction"]).to(self.device).split([weight.numel() for weight in self.trained])

        def require_finite(done):
            if not math.isfinite(total.item()):
                raise Refused(f"training diverged: the loss is {total.item()} by step {done}: lower local.learning-rate")

        for count, values in self.site.batches(steps, require_finite):
            total += self.gradient(count, values)
            with torch.no_grad():
                for weight, first in zip(self.trained, start):
                    weight.grad.add_(weight - first, alpha=mu)
                for weight, more in zip(self.trained, correction):
                    weight.grad.add_(more.view_as(weight))
            if bound != "none":
                torch.nn.utils.clip_grad_norm_(self.trained, bound)
            optimizer.step()
        optimizer.zero_grad(set_to_none=True)
        write(self.files["update"], zip((weight.detach() for weight in self.trained), old))
        return "trained", {"examples": self.task["examples"], "metrics": {"training-loss": total.item() / steps}}

    def evaluate(self, _order):
        """Always in float32, so that all sites judge alike. The site scores a classifier's outputs itself."""
        self.load()
        total, answers = torch.zeros((), dtype=torch.double, device=self.device), []
        with torch.no_grad():
            for count, values in self.site.batches(self.task["batches"]):
                parts = []
                for x, targets in self.chunks(*self.model.answers(count, values, None)):
                    outputs = self.model.head(x)
                    total += self.model.loss(outputs, targets) * len(targets)
                    parts.append(outputs if self.model.classifies else (outputs.argmax(1) == targets).sum())
                answers.append(sum(parts).flatten().float())
        if not math.isfinite(total.item()):
            raise Refused(f"the validation loss is {total.item()}: the model has diverged")
        answers = torch.cat(answers)
        write(self.task["answers"], [(answers, torch.zeros(len(answers)))])
        return "evaluated", {"loss-total": total.item(), "examples": self.task["examples"]}

    def serve(self):
        while True:
            word, body = self.site.heard.get()
            try:
                if word not in ("batch", "cancel"):  # these are left over from a task that has ended
                    self.site.say(*getattr(self, word)(body))
            except Refused as refusal:
                self.site.say("refused", {"reason": str(refusal)[:300]})
            except Cancelled:
                self.site.say("cancelled", {})
            except OSError as error:
                self.site.say("refused", {"reason": f"its files cannot be used ({os.strerror(error.errno or 0)}): check the disk of the site's state directory"})
            except RuntimeError as error:
                if not isinstance(error, torch.cuda.OutOfMemoryError):
                    raise
                self.site.say("refused", {"reason": "the card's memory is full: lower local.batch-size, or free the card"})


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--device", required=True)
    parser.add_argument("--threads", type=int, required=True)
    parser.add_argument("--precision", choices=("float32", "bf16"), required=True)
    parser.add_argument("--compile", action="store_true")
    Engine(Site(), parser.parse_args()).serve()
