// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the reading of a backup's manifest, whose paths decide where a restore writes.
#include <cstdint>
#include <string_view>

#include "platform/backup/manifest.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace backup = skerry::platform::backup;
  const auto manifest = backup::parse_manifest(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!manifest) return 0;
  const backup::Path root = "/data";
  for (const backup::Entry& entry : manifest->entries) {
    SKERRY_CHECK(backup::lies_within((root / entry.path).lexically_normal(), root), "an entry stays in the directory");
  }
  SKERRY_CHECK(backup::parse_manifest(backup::encode_manifest(*manifest)).has_value(), "it can be written again");
  return 0;
}
