// SPDX-License-Identifier: Apache-2.0
#include "examples/search/embed/model.h"

#include <onnxruntime_cxx_api.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <numeric>

#include "examples/search/embed/tokenizer.h"

namespace search {
namespace {

constexpr std::size_t kMaxTokens = 256;
constexpr std::array kInputs{"input_ids", "attention_mask", "token_type_ids"};
constexpr const char* kOutput = "last_hidden_state";

std::vector<std::vector<float>> embed_all(const std::shared_ptr<Ort::Session>& session, const Tokenizer& tokenizer,
                                          const std::vector<std::string>& texts, const std::stop_token& stop) {
  std::vector<std::vector<std::int64_t>> tokens(texts.size());
  std::ranges::transform(texts, tokens.begin(), [&](const auto& text) { return tokenizer.encode(text, kMaxTokens); });
  const std::size_t width = std::ranges::max(tokens, {}, std::ranges::size).size();
  const std::array<std::int64_t, 2> shape{std::ssize(texts), static_cast<std::int64_t>(width)};
  std::array<Ort::Value, kInputs.size()> inputs;
  for (Ort::Value& input : inputs) {
    input = Ort::Value::CreateTensor<std::int64_t>(Ort::AllocatorWithDefaultOptions(), shape.data(), shape.size());
    std::fill_n(input.GetTensorMutableData<std::int64_t>(), texts.size() * width, 0);
  }
  for (std::size_t row = 0; row < texts.size(); ++row) {
    std::ranges::copy(tokens[row], inputs[0].GetTensorMutableData<std::int64_t>() + row * width);
    std::fill_n(inputs[1].GetTensorMutableData<std::int64_t>() + row * width, tokens[row].size(), 1);
  }
  Ort::RunOptions run;
  const std::stop_callback interrupt(stop, [&run] { run.SetTerminate(); });
  const auto outputs = session->Run(run, kInputs.data(), inputs.data(), inputs.size(), &kOutput, 1);
  const auto size = static_cast<std::size_t>(outputs[0].GetTensorTypeAndShapeInfo().GetShape().at(2));

  // The direction of the mean of a text's tokens.
  std::vector sums(texts.size(), std::vector<float>(size));
  for (std::size_t row = 0; std::vector<float>& sum : sums) {
    const float* state = outputs[0].GetTensorData<float>() + row * width * size;
    for (std::size_t left = tokens[row++].size(); left > 0; --left) {
      for (float& value : sum) value += *state++;
    }
    const float length = std::sqrt(std::inner_product(sum.begin(), sum.end(), sum.begin(), 0.0F));
    for (float& value : sum) value /= length;
  }
  return sums;
}

}  // namespace

Model load_model(const std::filesystem::path& folder) {
  static const Ort::Env kEnvironment;
  Ort::SessionOptions options;
  options.SetIntraOpNumThreads(1);
  auto session = std::make_shared<Ort::Session>(kEnvironment, (folder / "onnx/model.onnx").c_str(), options);
  return std::bind_front(embed_all, std::move(session), Tokenizer(std::ifstream(folder / "vocab.txt")));
}

}  // namespace search
