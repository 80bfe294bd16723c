// SPDX-License-Identifier: Apache-2.0
//
// Decodes arbitrary bodies as gRPC-Web, Connect and JSON calls, whole and in chunks, requires identical frames, then
// echoes them. The first three bytes select the protocol, method and chunk size.
#include <boost/json/value.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "skerry/base/check.h"
#include "skerry/base/json.h"
#include "skerry/grpc/server/protocols.h"
#include "skerry/grpc/testing/echo_service.h"

namespace {

using namespace skerry::grpc;

constexpr std::array<std::string_view, 7> kTypes{
    "application/grpc-web",     "application/grpc-web+json", "application/grpc-web-text", "application/connect+proto",
    "application/connect+json", "application/proto",         "application/json"};
constexpr std::size_t kFuzzMessageBytesMax = 4096;
constexpr std::size_t kPrefix = 3;

const ServiceDefinition& service() {
  static const ServiceDefinition kService =
      ServiceTraits<skerry::testing::EchoService>::definition(std::make_shared<skerry::testing::EchoImplementation>());
  return kService;
}

std::shared_ptr<HttpServerCall> call_of(std::string_view type, const MethodDefinition& method) {
  skerry::http::Request request;
  request.headers.add_validated("content-type", type);
  request.headers.add_validated("grpc-encoding", "gzip");
  request.headers.add_validated("connect-content-encoding", "gzip");
  return make_call(parse_content_type(type), &method, request, {.receive_message_bytes_max = kFuzzMessageBytesMax});
}

/// The frames of the body; nullopt if it is rejected.
std::optional<std::string> frames_of(HttpServerCall& call, std::string_view body, std::size_t step) {
  std::string frames;
  for (std::size_t at = 0; at < body.size(); at += step) {
    auto part = call.decode(std::string(body.substr(at, step)));
    for (; part && !part->empty(); part = call.decode("")) frames += *part;
    if (!part) return std::nullopt;
  }
  const auto last = call.decode_end();
  if (!last) return std::nullopt;
  return frames + *last;
}

void answer(HttpServerCall& call, const std::string& text) {
  skerry::testing::EchoResponse response;
  response.set_text("x");
  std::string frame;
  SKERRY_CHECK(append_message_frame(frame, response).has_value(), "a small message has a frame");
  skerry::http::ResponseHead head;
  skerry::http::Headers trailers;
  SKERRY_CHECK(call.encode(frame, &head).has_value(), "what is a message can be answered");
  const skerry::Error error = skerry::Error::aborted("{}", text).with_detail("text", text);
  (void)call.encode_end(skerry::fail(error), &head, trailers);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < kPrefix) return 0;
  const std::string_view type = kTypes[data[0] % kTypes.size()];
  const MethodDefinition& method = service().methods()[data[1] % service().methods().size()];
  const std::string_view body(reinterpret_cast<const char*>(data) + kPrefix, size - kPrefix);
  const auto whole = call_of(type, method);
  const auto cut = call_of(type, method);
  const std::optional<std::string> frames = frames_of(*whole, body, std::max<std::size_t>(body.size(), 1));
  SKERRY_CHECK(frames == frames_of(*cut, body, 1 + data[2]), "the cut of the body must not matter");
  if (frames) {
    Deframer deframer(kFuzzMessageBytesMax);
    deframer.feed(*frames);
    for (auto frame = deframer.next(); frame && *frame; frame = deframer.next()) {
    }
  }
  answer(*whole, std::string(body));
  return 0;
}
