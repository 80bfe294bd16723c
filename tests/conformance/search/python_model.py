# SPDX-License-Identifier: Apache-2.0
"""The model of SEARCH_MODEL with Hugging Face's tokenizer, and `app`, which serves it with FastAPI."""

import os

import fastapi
import numpy
import onnxruntime
import tokenizers

FOLDER = os.environ["SEARCH_MODEL"]
tokenizer = tokenizers.BertWordPieceTokenizer(f"{FOLDER}/vocab.txt")
tokenizer.enable_truncation(256)
options = onnxruntime.SessionOptions()
options.intra_op_num_threads = 1
session = onnxruntime.InferenceSession(f"{FOLDER}/onnx/model.onnx", options)
app = fastapi.FastAPI()


@app.get("/embed")
def embed(text: str) -> list[float]:
    ids = numpy.array([tokenizer.encode(text).ids])
    inputs = {"input_ids": ids, "attention_mask": numpy.ones_like(ids), "token_type_ids": numpy.zeros_like(ids)}
    mean = session.run(None, inputs)[0][0].mean(axis=0)
    return (mean / numpy.linalg.norm(mean)).tolist()
