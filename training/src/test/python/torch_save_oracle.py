"""Writes files by the real torch.save into a directory, with what PyTorch itself finds in them.

With the argument "models", it also writes whole checkpoints, and what transformers computes with them.
"""

import json
import sys
from pathlib import Path

import torch

OUT = Path(sys.argv[1])
FORMATS = {
    "zip": {},
    "zip-protocol-4": {"pickle_protocol": 4},
    "legacy": {"_use_new_zipfile_serialization": False},
}
TOKENS = [5, 1, 8, 3]


def write_tensors() -> None:
    cube = torch.randn(3, 4, 5)
    state = torch.nn.Sequential(torch.nn.Linear(3, 2), torch.nn.BatchNorm1d(2)).state_dict()
    state.update(
        cube=cube,
        tied=cube,
        permuted=cube.permute(2, 0, 1),
        sliced=cube[1:, ::2, 3],
        scalar=cube[2, 1, 4],
        empty=torch.empty(0, 3),
        half=cube.half()[1].t(),
        brain=cube.bfloat16()[:, 2],
        double=torch.randn(2, 3, dtype=torch.float64).t(),
        parameter=torch.nn.Parameter(cube[0]),
        position_ids=torch.arange(300).expand(1, -1),
        mask=cube > 0,
    )
    for name, options in FORMATS.items():
        torch.save(state, OUT / f"{name}.bin", **options)
    expected = {
        name: {"shape": list(each.shape), "values": each.float().flatten().tolist() if each.is_floating_point() else None}
        for name, each in torch.load(OUT / "zip.bin").items()
    }
    (OUT / "tensors.json").write_text(json.dumps(expected))
    torch.save(torch.nn.Linear(1, 1), OUT / "module.bin")


def write_models() -> None:
    import peft
    import transformers

    sizes = {
        "vocab_size": 9,
        "hidden_size": 8,
        "num_hidden_layers": 1,
        "num_attention_heads": 2,
        "intermediate_size": 12,
        "max_position_embeddings": 16,
        "type_vocab_size": 2,
        "initializer_range": 0.5,
    }

    def save(name: str, state: dict[str, torch.Tensor], config: dict[str, object]) -> Path:
        directory = OUT / name
        directory.mkdir()
        torch.save(state, directory / "pytorch_model.bin")
        (directory / "config.json").write_text(json.dumps(config))
        (directory / "vocab.txt").write_text("[PAD]\n[UNK]\n[CLS]\n[SEP]\n[MASK]\nals\nALS\n##o\nno\n")
        return directory

    def logits(model: torch.nn.Module) -> list[float]:
        return model.eval()(input_ids=torch.tensor([TOKENS])).logits.flatten().tolist()

    # A conversion from TensorFlow left matrices transposed, and called a norm's weights gamma and beta.
    converted = {
        name.replace("Norm.weight", "Norm.gamma").replace("Norm.bias", "Norm.beta"): (
            each.t().contiguous().t() if "encoder" in name else each
        )
        for name, each in transformers.BertForPreTraining(transformers.BertConfig(**sizes)).state_dict().items()
    }
    bert = save("bert", converted, sizes)
    model = transformers.BertForMaskedLM.from_pretrained(bert)
    # We get the same tensors in the format before PyTorch 1.6, which transformers does not read.
    (bert / "pytorch_model.bin").unlink()
    torch.save(converted, bert / "pytorch_model.bin", _use_new_zipfile_serialization=False)
    expected = {"bert": logits(model), "ids": transformers.BertTokenizer.from_pretrained(bert)("ALS also")["input_ids"]}

    tuned = peft.get_peft_model(model, peft.LoraConfig(r=2, target_modules=["query"], init_lora_weights=False))
    tuned.save_pretrained(OUT / "adapter", safe_serialization=False)
    expected["adapter"] = logits(tuned)

    electra = transformers.ElectraForMaskedLM(transformers.ElectraConfig(embedding_size=4, **sizes))
    save("electra", electra.state_dict(), electra.config.to_dict())
    expected["electra"] = logits(electra)
    (OUT / "models.json").write_text(json.dumps(expected))


torch.manual_seed(0)
write_tensors()
if "models" in sys.argv[2:]:
    write_models()
