"""Converts the published weights of the BERT encoder to 8-bit integers and an ONNX graph.

The word table, four fifths of the weights, is converted in slices and stays outside the graph, so
that no process holds it as floats, or twice.
"""

import json
import math
from pathlib import Path
from typing import Any, BinaryIO

import numpy as np
from numpy.typing import NDArray
from onnx import NodeProto, TensorProto, helper, numpy_helper

from zmqchat.features.suggestions.model.files import DIMENSIONS, TOKENIZER, WEIGHTS

# From the model's config.json.
_LAYERS = 12
_HEADS = 12
_EPSILON = 1e-12

_WORD_TABLE = "embeddings.word_embeddings.weight"
_SLICE_ROWS = 4096
# With larger weights, sums saturate on x86 processors without VNNI, and vectors would depend on
# the machine.
_MAX_WEIGHT = 64


class _Safetensors:
    """Reads float32 tensors from a file: the length of a JSON index, the index, and the data."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._index = json.loads(file.read(int.from_bytes(file.read(8), "little")))
        self._data_start = file.tell()

    def count_rows(self, name: str) -> int:
        return int(self._index[name]["shape"][0])

    def read(self, name: str, rows: slice = slice(None)) -> NDArray[np.float32]:
        count, *row_shape = self._index[name]["shape"]
        start, stop, _ = rows.indices(count)
        row_bytes = 4 * math.prod(row_shape)
        self._file.seek(self._data_start + self._index[name]["data_offsets"][0] + start * row_bytes)
        data = self._file.read((stop - start) * row_bytes)
        return np.frombuffer(data, "<f4").reshape(-1, *row_shape)


def _quantize(rows: NDArray[np.float32], limit: int) -> tuple[NDArray[np.int8], NDArray[Any]]:
    """Return integers up to ``limit``, and the factor that restores each row."""
    scales = np.maximum(np.abs(rows).max(axis=1), 1e-12) / limit
    return np.rint(rows / scales[:, None]).astype(np.int8), scales


class _GraphBuilder:
    """Builds the graph for one text, which needs no padding. Strings name values in the graph."""

    def __init__(self, weights: _Safetensors) -> None:
        self._weights = weights
        self._nodes: list[NodeProto] = []
        self._constants: list[TensorProto] = []

    def build(self) -> bytes:
        states = self._normalize("tokens", "embeddings")
        for number in range(_LAYERS):
            states = self._layer(states, f"encoder.layer.{number}")
        inputs, outputs = (
            [helper.make_tensor_value_info(name, TensorProto.FLOAT, ["length", DIMENSIONS])]
            for name in ("tokens", states)
        )
        graph = helper.make_graph(self._nodes, "encoder", inputs, outputs, self._constants)
        model = helper.make_model(graph, opset_imports=[helper.make_opsetid("", 20)], ir_version=9)
        return bytes(model.SerializeToString())

    def _layer(self, states: str, name: str) -> str:
        attended = self._attend(states, f"{name}.attention.self")
        states = self._add_residual(states, attended, f"{name}.attention.output")
        expanded = self._apply("Gelu", self._linear(states, f"{name}.intermediate.dense"))
        return self._add_residual(states, expanded, f"{name}.output")

    def _attend(self, states: str, name: str) -> str:
        width = DIMENSIONS // _HEADS

        def by_head(part: str, *axes: int) -> str:
            projected = self._linear(states, f"{name}.{part}")
            split = self._apply("Reshape", projected, np.array([-1, _HEADS, width], np.int64))
            return self._apply("Transpose", split, perm=axes)

        scores = self._apply("MatMul", by_head("query", 1, 0, 2), by_head("key", 1, 2, 0))
        scores = self._apply("Div", scores, np.array(math.sqrt(width), np.float32))
        mixed = self._apply("MatMul", self._apply("Softmax", scores), by_head("value", 1, 0, 2))
        return self._apply("Flatten", self._apply("Transpose", mixed, perm=(1, 0, 2)))

    def _add_residual(self, states: str, update: str, name: str) -> str:
        total = self._apply("Add", self._linear(update, f"{name}.dense"), states)
        return self._normalize(total, name)

    def _normalize(self, states: str, name: str) -> str:
        gain, bias = (self._weights.read(f"{name}.LayerNorm.{one}") for one in ("weight", "bias"))
        return self._apply("LayerNormalization", states, gain, bias, epsilon=_EPSILON)

    def _linear(self, states: str, name: str) -> str:
        weights, scales = _quantize(self._weights.read(f"{name}.weight"), _MAX_WEIGHT)
        integers, scale, zero = outputs = [f"{name}.{one}" for one in ("input", "scale", "zero")]
        self._nodes.append(helper.make_node("DynamicQuantizeLinear", [states], outputs))
        product = self._apply("MatMulInteger", integers, weights.T, zero)
        product = self._apply("Cast", product, to=TensorProto.FLOAT)
        product = self._apply("Mul", product, self._apply("Mul", scale, scales))
        return self._apply("Add", product, self._weights.read(f"{name}.bias"))

    def _apply(self, operator: str, *inputs: str | NDArray[Any], **attributes: Any) -> str:
        names = [one if isinstance(one, str) else self._add_constant(one) for one in inputs]
        output = f"value{len(self._nodes)}"
        self._nodes.append(helper.make_node(operator, names, [output], **attributes))
        return output

    def _add_constant(self, array: NDArray[Any]) -> str:
        name = f"constant{len(self._constants)}"
        self._constants.append(numpy_helper.from_array(array, name))
        return name


def _convert_words(weights: _Safetensors) -> tuple[NDArray[np.int8], NDArray[np.float32]]:
    count = weights.count_rows(_WORD_TABLE)
    words, scales = np.empty((count, DIMENSIONS), np.int8), np.empty(count, np.float32)
    for start in range(0, count, _SLICE_ROWS):
        rows = slice(start, start + _SLICE_ROWS)
        words[rows], scales[rows] = _quantize(weights.read(_WORD_TABLE, rows), 127)
    return words, scales


def convert(source: Path, target: BinaryIO) -> None:
    """Write the file that `Encoder` loads. The hashes of the files in ``source`` were checked."""
    with (source / WEIGHTS.name).open("rb") as file:
        weights = _Safetensors(file)
        graph = _GraphBuilder(weights).build()
        words, scales = _convert_words(weights)
        positions = weights.read("embeddings.position_embeddings.weight")
        first_segment = weights.read("embeddings.token_type_embeddings.weight")[0]
    np.savez(
        target,
        graph=np.frombuffer(graph, np.uint8),
        tokenizer=np.fromfile(source / TOKENIZER.name, np.uint8),
        words=words,
        scales=scales,
        positions=positions + first_segment,
    )
