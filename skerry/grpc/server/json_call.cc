// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/json_call.h"

#include "skerry/grpc/json.h"

namespace skerry::grpc {
namespace {

bool streams_requests(MethodKind kind) {
  return kind == MethodKind::kClientStream || kind == MethodKind::kBidirectional;
}

bool streams_responses(MethodKind kind) {
  return kind == MethodKind::kServerStream || kind == MethodKind::kBidirectional;
}

/// The timeout uses gRPC's format; messages are not compressed.
constexpr CallFields kJsonFields{"grpc-timeout", parse_timeout, "", ""};

}  // namespace

JsonCall::JsonCall(const MethodDefinition& definition, http::Request& request, const ServerOptions& options)
    : HttpServerCall(definition.method, request, options, kJsonFields),
      definition_(definition),
      request_(message_bytes_max()),
      requests_(message_bytes_max()) {}

Result<std::string> JsonCall::decode(std::string piece) {
  std::string frames;
  if (!streams_requests(method().kind)) {
    if (Result<> added = request_.add(std::move(piece)); !added) return fail(std::move(added));
    return frames;
  }
  const Result<std::vector<std::string>> elements = requests_.feed(piece);
  if (!elements) return fail(elements.error());
  for (const std::string& element : *elements) {
    const Result<std::string> frame = request_frame(element);
    if (!frame) return fail(frame.error());
    frames += *frame;
  }
  return frames;
}

Result<std::string> JsonCall::decode_end() {
  if (!streams_requests(method().kind)) {
    const std::optional<std::string> json = request_.take();
    return json ? request_frame(*json) : std::string();
  }
  if (Result<> whole = requests_.finish(); !whole) return fail(std::move(whole));
  return std::string();
}

Result<std::string> JsonCall::request_frame(std::string_view text) const {
  return frame_from_json(text, *definition_.request);
}

Result<JsonCall::Text> JsonCall::response_text(std::string_view frame) const {
  Result<std::string> json = frame_to_json(frame, *definition_.response);
  if (!json) return fail(std::move(json));
  return Text{.text = *std::move(json)};
}

Result<std::string> JsonCall::encode(std::string frame, http::ResponseHead* head) {
  Result<Text> message = response_text(frame);
  if (!message) return fail(std::move(message));
  const bool streams = streams_responses(method().kind);
  if (head != nullptr) {
    if (Result<> typed = head->headers.set("content-type", streams ? "application/json" : message->content_type);
        !typed) {
      return fail(std::move(typed));
    }
    write_metadata(head->headers, headers());
    // A unary method has already finished, so its trailers can be sent as headers.
    if (!streams) write_metadata(head->headers, trailers());
  }
  if (!streams) return std::move(message->text);
  return (head != nullptr ? "[" : ",\n") + message->text;
}

Result<std::string> JsonCall::encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) {
  if (outcome) {
    if (!streams_responses(method().kind)) return std::string();
    write_metadata(trailers, this->trailers());
    if (head == nullptr) return "]";
    head->headers.add_validated("content-type", "application/json");
    write_metadata(head->headers, headers());
    return "[]";
  }
  if (head == nullptr) return fail(outcome.error());
  http::Response error = http::error_response(outcome.error());
  head->status = error.status;
  for (const auto [name, value] : error.headers) head->headers.add_validated(name, value);
  write_metadata(head->headers, headers());
  write_metadata(head->headers, this->trailers());
  return error.body.take_bytes();
}

}  // namespace skerry::grpc
