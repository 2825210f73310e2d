"""What a user of pandas, scikit-learn, XGBoost or transformers would run in our place, on the pooled data.

usage: interface_peers.py WORK DATA [MODEL]. It prints its seconds after the imports, and those after loading the model.
"""

import importlib
import json
import pickle
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

COVARIATES = ["time_in_hospital", "num_medications", "number_inpatient", "gender"]
LABEL = "readmitted"
MAX_TOKENS = 16
BATCH = 32

marks: dict[str, float] = {}


def imported(*names: str) -> list[Any]:
    modules = [importlib.import_module(name) for name in names]
    marks["imported"] = marks["loaded"] = time.perf_counter()
    return modules


def loaded[T](model: T) -> T:
    marks["loaded"] = time.perf_counter()
    return model


def table(pandas: Any, data: Path) -> Any:
    files = sorted(data.iterdir()) if data.is_dir() else [data]
    return pandas.concat(map(pandas.read_csv, files), ignore_index=True)


def describe(data: Path, _: str) -> None:
    (pandas,) = imported("pandas")
    table(pandas, data).describe(include="all")


def fit_table(data: Path, model: str) -> None:
    pandas, compose, linear, pipeline, prepare = imported(
        "pandas", "sklearn.compose", "sklearn.linear_model", "sklearn.pipeline", "sklearn.preprocessing"
    )
    rows = table(pandas, data).drop(columns="encounter_id")
    columns = compose.make_column_transformer(
        (prepare.StandardScaler(), compose.make_column_selector(dtype_include="number")),
        remainder=prepare.OneHotEncoder(handle_unknown="ignore", max_categories=20),
    )
    labels = rows.pop(LABEL)
    Path(model).write_bytes(pickle.dumps(pipeline.make_pipeline(columns, linear.LogisticRegression(max_iter=1000)).fit(rows, labels)))


def predict_table(data: Path, model: str) -> None:
    pandas, _ = imported("pandas", "sklearn.pipeline")
    fitted = loaded(pickle.loads(Path(model).read_bytes()))
    pandas.DataFrame(fitted.predict_proba(table(pandas, data))).to_csv()


def odds_ratios(data: Path, _: str) -> None:
    pandas, linear = imported("pandas", "sklearn.linear_model")
    rows = table(pandas, data)
    linear.LogisticRegression(C=float("inf"), solver="newton-cholesky").fit(pandas.get_dummies(rows[COVARIATES], drop_first=True), rows[LABEL])


def trees(data: Path, _: str) -> None:
    pandas, xgboost = imported("pandas", "xgboost")
    rows = table(pandas, data).drop(columns="encounter_id")
    labels = rows.pop(LABEL) == "yes"
    rows = rows.astype(dict.fromkeys(rows.select_dtypes(exclude="number"), "category"))
    validation = rows.index % 5 == 0
    for depth in (1, 3, 6):  # as our draft tunes them
        model = xgboost.XGBClassifier(enable_categorical=True, max_depth=depth, learning_rate=0.1, n_estimators=200, early_stopping_rounds=20, max_bin=64)
        model.fit(rows[~validation], labels[~validation], eval_set=[(rows[validation], labels[validation])], verbose=False)


def encode(data: Path, model: str) -> tuple[Any, Any]:
    pandas, torch, transformers, _, _ = imported("pandas", "torch", "transformers", "transformers.models.bert.modeling_bert", "sklearn.linear_model")
    tokenizer, encoder = loaded((transformers.AutoTokenizer.from_pretrained(model), transformers.AutoModel.from_pretrained(model)))
    rows = table(pandas, data).sort_values("text", key=lambda texts: texts.str.len())
    texts = list(rows["text"])
    with torch.inference_mode():
        batches = (tokenizer(texts[first : first + BATCH], padding=True, return_tensors="pt") for first in range(0, len(texts), BATCH))
        return torch.cat([encoder(**batch).last_hidden_state.mean(1) for batch in batches]), rows["label"]


def fit_head(data: Path, model: str) -> None:
    vectors, labels = encode(data, model)
    importlib.import_module("sklearn.linear_model").LogisticRegression(max_iter=1000).fit(vectors, labels)


def answer(data: Path, model: str) -> None:
    torch, transformers, _ = imported("torch", "transformers", "transformers.models.llama.modeling_llama")
    tokenizer = transformers.AutoTokenizer.from_pretrained(model, padding_side="left")
    writer = loaded(transformers.AutoModelForCausalLM.from_pretrained(model, dtype=torch.float32))
    talks = [[{"role": "user", "content": json.loads(line)["prompt"]}] for line in data.read_text().splitlines()]
    for first in range(0, len(talks), 50):
        batch = tokenizer.apply_chat_template(talks[first : first + 50], add_generation_prompt=True, padding=True, return_tensors="pt")
        writer.generate(**batch, do_sample=False, max_new_tokens=MAX_TOKENS)


def save(out: Path, model: str) -> None:
    torch, transformers, _ = imported("torch", "transformers", "transformers.modeling_utils")
    transformers.AutoModel.from_pretrained(model, dtype=torch.float32).save_pretrained(out)


WORK: list[Callable[[Path, str], object]] = [describe, fit_table, predict_table, odds_ratios, trees, encode, fit_head, answer, save]

if __name__ == "__main__":
    {work.__name__: work for work in WORK}[sys.argv[1]](Path(sys.argv[2]), "".join(sys.argv[3:]))
    print(json.dumps({mark: time.perf_counter() - moment for mark, moment in marks.items()}))
