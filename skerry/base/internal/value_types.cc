// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/value_types.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"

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

const char* StandardMapping<sql::Decimal>::unreadable(const sql::Decimal& number) {
  if (number.text.empty()) return "a Decimal that is unset; set it, or make it a std::optional";
  // Wider than decode(), because the databases take and return exponents, NaN and Infinity.
  const std::string_view text = std::string_view(number.text).substr(number.text.starts_with('+') ? 1 : 0);
  double ignored = 0;
  const bool is_number = !text.empty() && std::from_chars(text.begin(), text.end(), ignored).ptr == text.end();
  return is_number ? nullptr : "a Decimal whose text is not a number; write it like \"1234.50\"";
}

Result<sql::Decimal> StandardMapping<sql::Decimal>::decode(std::string text) {
  // The limits of PostgreSQL's numeric.
  constexpr std::size_t kMaxWholeDigits = 131'072;
  constexpr std::size_t kMaxFractionDigits = 16'383;
  const auto are_digits = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  std::string_view rest = std::string_view(text).substr(sign);
  const std::string_view whole = take_until(rest, '.');
  if (!are_digits(whole) || (text.contains('.') && !are_digits(rest))) {
    return fail(Error::invalid_argument("expected a decimal number, such as \"19.90\""));
  }
  if (whole.size() > kMaxWholeDigits || rest.size() > kMaxFractionDigits) {
    return fail(Error::invalid_argument("expected at most {} digits before the point and {} after it", kMaxWholeDigits,
                                        kMaxFractionDigits));
  }
  // PostgreSQL drops leading zeros and the sign of zero, and SQLite would keep them.
  text.erase(sign, whole.size() - std::max<std::size_t>(trim_start(whole, "0").size(), 1));
  if (text.find_first_not_of("-0.") == std::string::npos) text.erase(0, sign);
  return sql::Decimal{std::move(text)};
}

Result<sql::Uuid> StandardMapping<sql::Uuid>::decode(std::string_view text) { return sql::Uuid::parse(text); }

}  // namespace skerry::internal
