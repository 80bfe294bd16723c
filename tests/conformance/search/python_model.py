# SPDX-License-Identifier: Apache-2.0
"""The model of SEARCH_MODEL with Hugging Face's tokenizer, and `app`, which serves it with FastAPI."""

import os
import pathlib

import fastapi
import numpy
import onnxruntime
import tokenizers

FOLDER = os.environ["SEARCH_MODEL"]
VOCABULARY = pathlib.Path(FOLDER, "vocab.txt")


def bert_tokenizer() -> tokenizers.CompiledTokenizer:
    words = VOCABULARY.read_text(encoding="utf-8").split("\n")
    bert = tokenizers.Tokenizer(tokenizers.models.WordPiece(VOCABULARY, max_input_chars_per_word=100))
    bert.normalizer = tokenizers.normalizers.BertNormalizer()
    bert.pre_tokenizer = tokenizers.pre_tokenizers.BertPreTokenizer()
    bert.post_processor = tokenizers.processors.TemplateProcessing(
        [{"ids": [words.index("[CLS]")]}, {"seq": "A"}, {"ids": [words.index("[SEP]")]}])
    bert.truncation = tokenizers.Truncation(256)
    return bert.compile()


tokenizer = bert_tokenizer()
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
