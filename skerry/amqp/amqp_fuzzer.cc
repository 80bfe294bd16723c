// SPDX-License-Identifier: Apache-2.0
//
// Reads the input as a URL, and as a broker's frames on one channel.
#include "skerry/amqp/connection/session.h"
#include "skerry/amqp/connection/settings.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::amqp::internal;
  std::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto settings = parse_url(input)) SKERRY_CHECK(!settings->hosts.empty(), "a valid URL has a host");

  const auto session = std::make_shared<Session>(std::make_shared<Output>(), 1);
  for (auto frame = take_frame(input); frame && *frame && session->on_frame(**frame); frame = take_frame(input)) {
    if (const auto delivery = session->take_delivery()) {
      std::string out;
      SKERRY_CHECK(append_publish(out, 1, delivery->message(), true, kMaxReceivedBodyBytes).has_value(),
                   "a received message can be published again");
    }
  }
  return 0;
}
