// SPDX-License-Identifier: Apache-2.0
//
// Any header block is either decoded or rejected, and decoded fields round-trip. The first byte of each piece is its
// size.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/check.h"
#include "skerry/http/http2/hpack.h"

namespace skerry::http::internal {
namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;

bool decode(HpackDecoder& decoder, std::string_view block, Fields& fields) {
  HpackField field;
  decoder.begin(block);
  for (;;) {
    const HpackDecoder::Step step = decoder.next(field);
    if (step != HpackDecoder::Step::kField) return step == HpackDecoder::Step::kEnd;
    fields.emplace_back(field.name, field.value);
    if (field.note != nullptr) *field.note = 1;
  }
}

void read_blocks(std::string_view input) {
  HpackDecoder decoder(512);
  HpackEncoder encoder;
  HpackDecoder again;
  while (!input.empty()) {
    const std::size_t size = static_cast<unsigned char>(input.front());
    input.remove_prefix(1);
    Fields fields;
    if (!decode(decoder, input.substr(0, size), fields)) return;
    input.remove_prefix(std::min(size, input.size()));
    encoder.set_max_table_bytes(size * 16);
    std::string block;
    encoder.begin(block);
    for (const auto& [name, value] : fields) encoder.add(block, name, value);
    Fields same;
    SKERRY_CHECK(decode(again, block, same), "what was written can be read");
    SKERRY_CHECK(same == fields, "what was written is what was read");
  }
}

}  // namespace
}  // namespace skerry::http::internal

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skerry::http::internal::read_blocks(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
