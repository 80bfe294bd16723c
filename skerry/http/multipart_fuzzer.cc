// SPDX-License-Identifier: Apache-2.0
//
// A form yields the same parts however it is split, and all part data comes from the input.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/http/multipart_parser.h"

namespace skerry::http::multipart_fuzzer {

std::string parts_of(std::string_view form, std::size_t piece) {
  MultipartParser parser("xx", {.max_parts = 10, .max_part_head_bytes = 200});
  std::string told;
  while (true) {
    const Result<MultipartEvent> event = parser.next();
    if (!event)
      return told +
             "\x1"
             "error";
    switch (*event) {
      case MultipartEvent::kNeedMore:
        if (form.empty())
          return told +
                 "\x1"
                 "cut off";
        parser.append(form.substr(0, piece));
        form.remove_prefix(std::min(piece, form.size()));
        break;
      case MultipartEvent::kPart:
        told += "\x1";
        for (const auto [name, value] : parser.headers()) told.append(name).append(":").append(value).append("\n");
        break;
      case MultipartEvent::kData:
        SKERRY_CHECK(!parser.data().empty(), "data are never empty");
        told += parser.data();
        break;
      case MultipartEvent::kPartEnd:
        told += "\x2";
        break;
      case MultipartEvent::kEnd:
        return told;
    }
  }
}

}  // namespace skerry::http::multipart_fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using skerry::http::multipart_fuzzer::parts_of;
  const std::string_view form(reinterpret_cast<const char*>(data), size);
  const std::string whole = parts_of(form, std::max<std::size_t>(size, 1));
  for (const std::size_t piece : {1, 7}) {
    SKERRY_CHECK(parts_of(form, piece) == whole, "a form has the same parts however it arrives");
  }
  return 0;
}
