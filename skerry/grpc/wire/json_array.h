// SPDX-License-Identifier: Apache-2.0
//
// Incrementally splits a JSON array into elements, so that each message can be parsed before the next one arrives. Does
// no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::grpc {

class JsonArrayReader {
 public:
  explicit JsonArrayReader(std::size_t element_bytes_max) : element_bytes_max_(element_bytes_max) {}

  /// Returns the raw elements completed by this chunk; the caller validates their contents. INVALID_ARGUMENT if the
  /// input is not an array, RESOURCE_EXHAUSTED for an element over the limit.
  Result<std::vector<std::string>> feed(std::string_view piece);
  /// INVALID_ARGUMENT when the array is not closed.
  Result<> finish() const;
  /// Bytes buffered for an incomplete element.
  std::size_t buffered_bytes() const { return element_.size(); }

 private:
  enum class Place : std::uint8_t { kBefore, kFirst, kNext, kElement, kBehind };

  Result<> step(char c, std::vector<std::string>& elements);
  void step_in_element(char c, std::vector<std::string>& elements);

  std::size_t element_bytes_max_;
  Place place_ = Place::kBefore;
  std::string element_;
  std::size_t depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
};

}  // namespace skerry::grpc
