# SPDX-License-Identifier: Apache-2.0
"""Prints the folder of SEARCH_MODEL, which is a folder or the name of a model on Hugging Face."""

import os
import pathlib
import sys

from huggingface_hub import hf_hub_download, try_to_load_from_cache

model = os.environ.get("SEARCH_MODEL") or "Xenova/all-MiniLM-L6-v2"
if os.path.isdir(model):
    print(os.path.abspath(model))
    sys.exit()
try:
    for name in ("onnx/model.onnx", "vocab.txt"):
        cached = try_to_load_from_cache(model, name)
        path = cached if isinstance(cached, str) else hf_hub_download(model, name)
except (OSError, ValueError) as error:
    sys.exit(f"{model} is no folder, and cannot be downloaded: {error}\n"
             "Set SEARCH_MODEL to a folder with vocab.txt and onnx/model.onnx.")
print(pathlib.Path(path).parent)
