// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the reader of .env files. Whatever a value holds, a reference to it must give exactly that value.
#include <cstdint>
#include <string_view>

#include "platform/settings/env_file.h"
#include "skerry/base/check.h"
#include "skerry/config/internal/references.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto entries = skerry::platform::parse_env_file(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!entries) return 0;
  for (const skerry::platform::EnvAssignment& entry : *entries) {
    (void)skerry::platform::with_defaults_from({{"A", "1"}}, entry.value);
    const auto text = skerry::platform::with_defaults_from({{"FUZZED", entry.value}}, "${FUZZED}${FUZZED}");
    if (!text) continue;
    const auto expanded = skerry::config::internal::expand_references(*text, {});
    SKERRY_CHECK(expanded && *expanded == entry.value + entry.value, "a value is never taken for syntax");
  }
  return 0;
}
