// SPDX-License-Identifier: Apache-2.0
//
// For any input: the result is the same regardless of how the input is split into pieces, no message exceeds
// the size limit, and parsed messages round-trip. The first byte selects the input split and the reader's
// rules.
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/http/testing/websocket.h"

namespace skerry::http::websocket_fuzzer {

constexpr std::size_t kMaxMessageBytes = 4096;

void check_messages(const internal::WebSocketReader::Rules& rules, std::string_view input) {
  internal::WebSocketReader reader(rules);
  while (true) {
    const auto step = reader.next(input);
    if (!step || step->event == internal::WebSocketReader::Event::kNeedMore) return;
    SKERRY_CHECK(step->consumed <= input.size(), "no more is consumed than there is");
    input.remove_prefix(step->consumed);
    if (step->event != internal::WebSocketReader::Event::kMessage) continue;
    const WebSocketMessage message = reader.take_message();
    SKERRY_CHECK(message.data.size() <= kMaxMessageBytes, "no message is too large");
    internal::WebSocketReader again(rules);
    const auto opcode = message.is_text ? internal::WebSocketOpcode::kText : internal::WebSocketOpcode::kBinary;
    const internal::WebSocketFrame frame{.opcode = opcode, .payload = message.data};
    const std::string wire = rules.from_client ? testing::client_frame(frame) : testing::server_frame(frame);
    const auto reread = again.next(wire);
    SKERRY_CHECK(reread && reread->consumed == wire.size() && again.take_message() == message, "the same message");
  }
}

}  // namespace skerry::http::websocket_fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::http;
  if (size == 0) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data + 1), size - 1);
  const internal::WebSocketReader::Rules rules{.from_client = (data[0] & 1) != 0,
                                               .max_message_bytes = websocket_fuzzer::kMaxMessageBytes,
                                               .may_compress = (data[0] & 2) != 0,
                                               .peer_keeps_context = (data[0] & 4) != 0};
  internal::WebSocketReader whole(rules);
  internal::WebSocketReader parts(rules);
  const std::string text = skerry::http::testing::transcript(whole, input, input.size() + 1);
  SKERRY_CHECK(skerry::http::testing::transcript(parts, input, data[0] / 8 + 1) == text,
               "frames read the same in pieces");
  websocket_fuzzer::check_messages(rules, input);
  return 0;
}
