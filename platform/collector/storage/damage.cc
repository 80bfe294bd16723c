// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/damage.h"

#include <cstdint>

#include "skerry/base/byte_order.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::collector {

Salvage salvage_records(std::string_view bytes, bool (*is_plausible)(std::string_view payload),
                        const std::function<bool(const SalvagedRecord&)>& take) {
  constexpr std::size_t kHeaderBytes = 8;
  // Bytes that look like many long records would otherwise take quadratic time.
  constexpr std::size_t kMaxChecksumPasses = 64;
  Salvage salvage;
  std::size_t checked = 0;
  for (std::size_t at = 0; at + kHeaderBytes < bytes.size() && checked < kMaxChecksumPasses * bytes.size();) {
    std::string_view rest = bytes.substr(at);
    const auto length = take_integer<std::uint32_t>(rest);
    const auto checksum = take_integer<std::uint32_t>(rest);
    const std::string_view payload = rest.substr(0, length);
    const bool is_candidate = length > 0 && length <= rest.size() && is_plausible(payload);
    if (is_candidate) checked += length;
    if (is_candidate && crc32c(payload) == checksum && take({payload, at, at == 0 || at > salvage.end})) {
      salvage.skipped_bytes += at - salvage.end;
      at += kHeaderBytes + length;
      salvage.end = at;
    } else {
      ++at;
    }
  }
  return salvage;
}

}  // namespace skerry::platform::collector
