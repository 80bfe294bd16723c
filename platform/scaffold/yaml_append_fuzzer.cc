// SPDX-License-Identifier: Apache-2.0
//
// Appends to arbitrary text. The edit must stay in bounds, and one that succeeds must keep every comment and line.
#include <algorithm>
#include <cstdint>

#include "platform/scaffold/yaml_append.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto edited =
      skerry::platform::scaffold::append_to_yaml(text, {.path = {"a", "b"}, .fields = {"x: 1", "y: 2"}});
  if (!edited) return 0;
  SKERRY_CHECK(std::ranges::count(*edited, '#') == std::ranges::count(text, '#'), "comments stay");
  SKERRY_CHECK(std::ranges::count(*edited, '\n') >= std::ranges::count(text, '\n'), "lines stay");
  return 0;
}
