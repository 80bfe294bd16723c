// SPDX-License-Identifier: Apache-2.0
//
// How a cache stores its values on Redis. A codec of your own needs the same two functions.
//
// An entry that cannot be decoded is removed, and loaded again.
#pragma once

#include <concepts>
#include <string>

#include "skerry/base/json.h"

namespace skerry::cache {

/// Stores strings as they are, Protocol Buffers messages in their binary format, and everything else as JSON.
template <class T>
struct DefaultCodec {
  static constexpr bool kIsMessage = requires(const T& value) { value.SerializeAsString(); };

  static std::string encode(const T& value) {
    if constexpr (std::same_as<T, std::string>) {
      return value;
    } else if constexpr (kIsMessage) {
      return value.SerializeAsString();
    } else {
      const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kUnchecked);
      return to_json(value);
    }
  }

  static Result<T> decode(const std::string& bytes) {
    if constexpr (std::same_as<T, std::string>) {
      return bytes;
    } else if constexpr (kIsMessage) {
      T message;
      if (!message.ParseFromString(bytes)) return fail(Error::data_loss("the cached message is malformed"));
      return message;
    } else {
      return parse_json<T>(bytes, {.require_members = false});
    }
  }
};

}  // namespace skerry::cache
