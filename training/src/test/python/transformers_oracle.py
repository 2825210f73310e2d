"""Holds exports against real transformers and PEFT. TransformersOracleTest writes the cases."""

import json
import sys
from pathlib import Path

import torch
import transformers as hf
from peft import PeftModel
from safetensors.torch import load_file


def require_logits(model, case, what):
    for ids, ours in zip(case["ids"], case["logits"], strict=True):
        with torch.no_grad():
            theirs = model(input_ids=torch.tensor([ids])).logits[0]
        theirs = theirs if case["classes"] else theirs[-1]
        worst = (theirs - torch.tensor(ours)).abs().max().item()
        print(f"{what}: logits differ by {worst:.1e}")
        assert worst < 1e-3, what


def require_gradient(model, case, directory):
    ids = torch.tensor(case["ids"][:1])
    # In float32, PyTorch's own sum over a vocabulary is the larger error.
    logits = model(input_ids=ids).logits.double()
    pair = (logits, torch.tensor([1])) if case["classes"] else (logits[0, :-1], ids[0, 1:])
    loss = torch.nn.functional.cross_entropy(*pair)
    assert abs(loss.item() - case["loss"]) < 1e-3, (loss, case["loss"])
    loss.backward()
    ours = load_file(directory / "gradient/adapter_model.safetensors")
    # A is shared by the matrices that we fuse, so only B has a counterpart everywhere.
    theirs = {n.replace(".default", ""): p.grad for n, p in model.named_parameters() if "lora_B" in n}
    assert theirs.keys() == {name for name in ours if "lora_B" in name}
    error = sum((ours[name] - grad).square().sum() for name, grad in theirs.items())
    share = (error / sum(grad.square().sum() for grad in theirs.values())).sqrt().item()
    print(f"{directory.name}: gradients differ by {share:.1e} of their norm")
    assert share < 1e-3


def require_answers(directory, case, **loaded):
    classify = hf.pipeline("text-classification", **{"model": str(directory), **loaded})
    for answer, logits in zip(classify(case["texts"], batch_size=2), case["logits"], strict=True):
        ours = torch.tensor(logits).softmax(0)
        assert answer["label"] == case["classes"][ours.argmax()], (directory, answer)
        assert abs(answer["score"] - ours.max()) < 1e-3, (directory, answer)


def check(directory):
    case = json.loads((directory / "case.json").read_text(encoding="utf-8"))
    auto = hf.AutoModelForSequenceClassification if case["classes"] else hf.AutoModelForCausalLM
    merged, loading = auto.from_pretrained(directory / "merged", output_loading_info=True)
    assert not any(loading.values()), loading
    assert merged.dtype == torch.float32
    source = hf.AutoConfig.from_pretrained(case["source"])
    assert merged.config.max_position_embeddings == source.max_position_embeddings
    require_logits(merged, case, f"{directory.name}, merged")
    tokenizer = hf.AutoTokenizer.from_pretrained(directory / "merged")
    original = hf.AutoTokenizer.from_pretrained(case["source"])
    assert tokenizer(case["texts"]).input_ids == original(case["texts"]).input_ids == case["ids"]
    assert tokenizer.chat_template == original.chat_template
    if case["classes"]:
        require_answers(directory / "merged", case)
    if (directory / "adapter").exists():
        config = hf.AutoConfig.from_pretrained(directory / "adapter/base_config.json")
        base = auto.from_pretrained(case["source"], dtype=torch.float32, config=config)
        adapted = PeftModel.from_pretrained(
            base, directory / "adapter", is_trainable=True, strict_adapter_check="error"
        ).eval()
        require_logits(adapted, case, f"{directory.name}, adapter")
        require_gradient(adapted, case, directory)
        if case["classes"]:
            require_answers(directory, case, model=adapted, tokenizer=str(directory / "adapter"))
        else:
            by_its_name = auto.from_pretrained(directory / "adapter", dtype=torch.float32)
            require_logits(by_its_name, case, f"{directory.name}, adapter alone")


def shard_without_tokenizer_json(source, out):
    hf.AutoModel.from_pretrained(source).save_pretrained(out, max_shard_size="30MB")
    assert len(list(out.glob("*.safetensors"))) > 1
    for name in ("vocab.txt", "tokenizer_config.json"):
        (out / name).write_bytes((source / name).read_bytes())


if __name__ == "__main__":
    hf.logging.set_verbosity_error()
    hf.logging.disable_progress_bar()
    if sys.argv[1] == "shard":
        shard_without_tokenizer_json(Path(sys.argv[2]), Path(sys.argv[3]))
    else:
        for each in sys.argv[2:]:
            check(Path(each))
