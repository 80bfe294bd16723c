// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/trace_id.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "skerry/base/ids.h"

namespace skerry::telemetry::internal {
namespace {

constexpr std::string_view kDigits = "0123456789abcdef";

// A table, because a processor cannot predict which digits of a random id are letters. Other characters are -1, also
// upper case: W3C Trace Context section 3.2.2 allows only lower-case digits.
constexpr std::array<std::int16_t, 256> kValueOfDigit = [] {
  std::array<std::int16_t, 256> values{};
  values.fill(-1);
  for (std::size_t i = 0; i < kDigits.size(); ++i)
    values[static_cast<unsigned char>(kDigits[i])] = static_cast<std::int16_t>(i);
  return values;
}();

int lower_hex_value(char c) { return kValueOfDigit[static_cast<unsigned char>(c)]; }

constexpr std::array<std::array<char, 2>, 256> make_hex_of_byte() {
  std::array<std::array<char, 2>, 256> hex{};
  for (std::size_t byte = 0; byte < hex.size(); ++byte) hex[byte] = {kDigits[byte >> 4], kDigits[byte & 15]};
  return hex;
}

constexpr std::array<std::array<char, 2>, 256> kHexOfByte = make_hex_of_byte();

}  // namespace

bool read_lower_hex(std::string_view text, std::uint8_t* bytes, std::size_t count) {
  if (text.size() != 2 * count) return false;
  for (std::size_t i = 0; i < count; ++i) {
    const int high = lower_hex_value(text[2 * i]);
    const int low = lower_hex_value(text[2 * i + 1]);
    if (high < 0 || low < 0) return false;
    bytes[i] = static_cast<std::uint8_t>(high * 16 + low);
  }
  return true;
}

void write_lower_hex(const std::uint8_t* bytes, std::size_t count, char* text) {
  for (std::size_t i = 0; i < count; ++i) std::memcpy(text + 2 * i, kHexOfByte[bytes[i]].data(), 2);
}

void fill_with_random(std::uint8_t* bytes, std::size_t count) {
  for (std::size_t done = 0; done < count;) {
    const std::uint64_t bits = random_u64();
    const std::size_t part = std::min(count - done, sizeof bits);
    std::memcpy(bytes + done, &bits, part);
    done += part;
  }
}

}  // namespace skerry::telemetry::internal
