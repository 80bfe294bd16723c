// SPDX-License-Identifier: Apache-2.0
//
// The WordPiece tokenizer of BERT's uncased models.
#pragma once

#include <cstdint>
#include <istream>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace search {

/// Thread-safe.
class Tokenizer {
 public:
  /// Reads a vocab.txt, which has one token on each line. Throws if a special token is missing.
  explicit Tokenizer(std::istream&& vocabulary);

  /// Returns [CLS], the first tokens of the text, and [SEP]: at most `limit` ids. Skips invalid UTF-8.
  std::vector<std::int64_t> encode(std::string_view text, std::size_t limit) const;

 private:
  void add_word(const std::string& word, std::vector<std::int64_t>& out) const;

  std::unordered_map<std::string, std::int64_t> ids_;
};

}  // namespace search
