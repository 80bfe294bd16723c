// SPDX-License-Identifier: Apache-2.0
//
// Reads the input as a message from Nacos. Whatever is accepted must keep its metadata when it is written again.
#include <cstdint>

#include "skerry/base/check.h"
#include "skerry/grpc/framing.h"
#include "skerry/nacos/internal/envelope.h"
#include "skerry/nacos/internal/naming.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::nacos;
  skerry::Result<Envelope> read = Envelope::parse({reinterpret_cast<const char*>(data), size});
  if (!read) return 0;
  (void)outcome_of(*read);
  (void)service_in(*read);
  read->body = nullptr;
  const skerry::Result<Envelope> again = Envelope::parse(read->to_frame().substr(skerry::grpc::kMessagePrefixBytes));
  SKERRY_CHECK(again && again->type == read->type && again->headers == read->headers, "the metadata is kept");
  return 0;
}
