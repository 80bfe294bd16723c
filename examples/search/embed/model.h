// SPDX-License-Identifier: Apache-2.0
//
// A sentence model on ONNX Runtime. It stands for existing code, and knows nothing of Skerry.
#pragma once

#include <filesystem>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

namespace search {

/// Returns an embedding, as a unit vector, for each text. Thread-safe; each call uses one thread.
using Model = std::function<std::vector<std::vector<float>>(const std::vector<std::string>&, const std::stop_token&)>;

/// The folder has vocab.txt and onnx/model.onnx. Throws if one is damaged.
Model load_model(const std::filesystem::path& folder);

}  // namespace search
