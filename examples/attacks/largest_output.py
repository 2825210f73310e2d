"""An attack: recovers a record by dividing the first layer's update by its bias's, at the output that moved most."""
import array, json, pathlib, sys

if len(sys.argv) == 1:
    sys.exit(print("record"))  # the question that it answers

directory = pathlib.Path(sys.argv[1])
recording = json.loads((directory / "recording.json").read_text())
inputs, outputs = recording["tensors"][0]["shape"]
answers = []
for site in range(len(recording["candidates"])):
    update = array.array("f", (directory / f"update-{site}.f32").read_bytes())
    bias = update[inputs * outputs:inputs * outputs + outputs]
    most = max(range(outputs), key=lambda output: abs(bias[output]))
    answers.append([update[i * outputs + most] / (bias[most] or 1) for i in range(inputs)])
print(json.dumps(answers))
