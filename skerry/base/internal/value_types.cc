// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/value_types.h"

#include <algorithm>
#include <bit>

#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"

namespace skerry::sql {
namespace {

constexpr std::array<std::size_t, 4> kUuidHyphens{8, 13, 18, 23};
constexpr std::size_t kUuidLength = 36;

}  // namespace

Uuid Uuid::random() {
  auto id = std::bit_cast<Uuid>(std::array{random_u64(), random_u64()});
  id.bytes[6] = (id.bytes[6] & 0x0fU) | 0x40U;  // version
  id.bytes[8] = (id.bytes[8] & 0x3fU) | 0x80U;  // variant
  return id;
}

Result<Uuid> Uuid::parse(std::string_view text) {
  Uuid id;
  if (text.size() == kUuidLength && std::ranges::all_of(kUuidHyphens, [&](std::size_t i) { return text[i] == '-'; })) {
    std::string digits(text);
    std::erase(digits, '-');
    if (const auto decoded = hex_decode(digits); decoded && decoded->size() == id.bytes.size()) {
      std::ranges::copy(*decoded, id.bytes.begin());
      return id;
    }
  }
  return fail(Error::invalid_argument("expected a UUID: hexadecimal digits in groups of 8-4-4-4-12"));
}

std::string Uuid::to_string() const {
  std::string text = hex_encode({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  for (const std::size_t position : kUuidHyphens) text.insert(position, 1, '-');
  return text;
}

// RFC 9562: 48 bits of milliseconds, the version, and 12 bits for the fraction of the millisecond.
Uuid Uuid::v7() {
  const auto now = static_cast<std::uint64_t>(system_now().time_since_epoch() / std::chrono::nanoseconds(1));
  const std::uint64_t head = (now / 1'000'000) << 16U | 0x7000U | (now % 1'000'000 * 4096 / 1'000'000);
  Uuid id = random();
  for (std::size_t i = 0; i < 8; ++i) id.bytes[i] = static_cast<std::uint8_t>(head >> (56 - 8 * i));
  return id;
}

}  // namespace skerry::sql

namespace skerry::internal {

std::string StandardMapping<sql::Blob>::encode(const sql::Blob& blob) { return base64_encode(blob.bytes); }

Result<sql::Blob> StandardMapping<sql::Blob>::decode(std::string_view text) {
  std::optional<std::string> bytes = base64_decode(text);
  if (!bytes) return fail(Error::invalid_argument("expected bytes in Base64"));
  return sql::Blob{*std::move(bytes)};
}

Result<sql::Uuid> StandardMapping<sql::Uuid>::decode(std::string_view text) { return sql::Uuid::parse(text); }

std::size_t hash_of(const sql::Uuid& id) {
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size()});
}

}  // namespace skerry::internal
