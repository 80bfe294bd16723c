// SPDX-License-Identifier: Apache-2.0
//
// Writes a protobuf message that has no generated class. It is not protobuf's CodedOutputStream, because telemetry
// needs it and must not link protobuf.
#pragma once

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/byte_order.h"
#include "skerry/base/internal/varint.h"

namespace skerry::internal {

struct ProtoWriter {
  std::string bytes;

  template <class Integer>
  ProtoWriter& integer(std::uint64_t field, Integer value) {
    put_varint(bytes, field << 3U);
    put_varint(bytes, static_cast<std::uint64_t>(value));
    return *this;
  }
  ProtoWriter& real(std::uint64_t field, double value) {
    put_varint(bytes, field << 3U | 1U);
    append_integer(bytes, std::bit_cast<std::uint64_t>(value));
    return *this;
  }
  ProtoWriter& text(std::uint64_t field, std::string_view value) {
    put_varint(bytes, field << 3U | 2U);
    put_varint(bytes, value.size());
    bytes += value;
    return *this;
  }
  ProtoWriter& message(std::uint64_t field, const ProtoWriter& value) { return text(field, value.bytes); }
  /// A message of two strings, such as an entry of a map or an Any.
  ProtoWriter& pair(std::uint64_t field, std::string_view first, std::string_view second) {
    return message(field, ProtoWriter().text(1, first).text(2, second));
  }
};

}  // namespace skerry::internal
