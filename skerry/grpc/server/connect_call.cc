// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/connect_call.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <vector>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/grpc/json.h"
#include "skerry/grpc/wire/status_details.h"
#include "skerry/http/limit.h"
#include "skerry/http/uri.h"

namespace skerry::grpc {
namespace {

constexpr std::size_t kTimeoutDigitsMax = 10;
/// The flag of the frame that has the outcome.
constexpr char kEndStreamFlag = '\x02';

std::optional<std::chrono::nanoseconds> parse_milliseconds(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool whole = problem == std::errc() && end == text.data() + text.size();
  if (!whole || text.size() > kTimeoutDigitsMax) return std::nullopt;
  return std::chrono::milliseconds(number);
}

constexpr CallFields kUnaryFields{"connect-timeout-ms", parse_milliseconds, "content-encoding", "accept-encoding"};
constexpr CallFields kStreamFields{"connect-timeout-ms", parse_milliseconds, "connect-content-encoding",
                                   "connect-accept-encoding"};

struct ConnectDetail {
  std::string type;
  std::string value;
};
BOOST_DESCRIBE_STRUCT(ConnectDetail, (), (type, value))

struct ConnectError {
  std::string code;
  std::string message;
  std::vector<ConnectDetail> details;
};
BOOST_DESCRIBE_STRUCT(ConnectError, (), (code, message, details))

struct EndOfStream {
  std::optional<ConnectError> error;
  std::map<std::string, std::vector<std::string>> metadata;
};
BOOST_DESCRIBE_STRUCT(EndOfStream, (), (error, metadata))

/// "not_found".
std::string connect_code(Code code) {
  if (code == Code::kCancelled) return "canceled";
  return lower_case(code_name(code));
}

ConnectError connect_error(const Error& error) {
  http::count_limit_of(error);
  ConnectError described{.code = connect_code(error.code()), .message = error.message(), .details = {}};
  for (const internal::StatusDetail& detail : internal::status_details(error)) {
    described.details.push_back({std::string(detail.type), base64_encode(detail.value, /*padding=*/false)});
  }
  return described;
}

/// Connect's status mapping differs from ours in one code.
int connect_status(Code code) { return code == Code::kFailedPrecondition ? 400 : http_status(code); }

/// A unary response carries its trailers as headers.
void write_trailers(http::Headers& headers, const Metadata& trailers) {
  Metadata prefixed;
  for (const auto& [key, value] : trailers) prefixed.add("trailer-" + key, value);
  write_metadata(headers, prefixed);
}

}  // namespace

ConnectUnaryCall::ConnectUnaryCall(const MethodDefinition& definition, ContentType type, http::Request& request,
                                   const ServerOptions& options)
    : HttpServerCall(definition.method, request, options, kUnaryFields),
      definition_(definition),
      type_(type),
      request_(message_bytes_max()) {}

Result<std::string> ConnectUnaryCall::decode(std::string piece) {
  if (Result<> added = request_.add(std::move(piece)); !added) return fail(std::move(added));
  return std::string();
}

Result<std::string> ConnectUnaryCall::decode_end() {
  std::optional<std::string> message = request_.take();
  if (!message) return std::string();
  if (!message->empty() && info().encoding != Compression::kIdentity) {
    Result<std::string> plain = decompress(info().encoding, *message, message_bytes_max());
    if (!plain) return plain;
    message = *std::move(plain);
  }
  if (type_.format == MessageFormat::kJson) return frame_from_json(*message, *definition_.request);
  std::string frame;
  append_frame(frame, false, *message);
  return frame;
}

Result<std::string> ConnectUnaryCall::encode(std::string frame, http::ResponseHead* head) {
  Result<std::string> message = type_.format == MessageFormat::kJson ? frame_to_json(frame, *definition_.response)
                                                                     : frame.substr(kMessagePrefixBytes);
  if (!message || head == nullptr) return message;
  begin(*head, content_type_name(type_));
  write_trailers(head->headers, trailers());
  return compress(accepted_compression(), *message);
}

Result<std::string> ConnectUnaryCall::encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers&) {
  if (outcome || head == nullptr) return std::string();
  head->status = connect_status(outcome.error().code());
  head->headers.add_validated("content-type", "application/json");
  write_metadata(head->headers, headers());
  write_trailers(head->headers, trailers());
  return to_json(connect_error(outcome.error()));
}

ConnectStreamCall::ConnectStreamCall(const MethodDefinition& definition, ContentType type, http::Request& request,
                                     const ServerOptions& options)
    : HttpServerCall(definition.method, request, options, kStreamFields),
      type_(type),
      format_(definition, type.format, info().encoding, message_bytes_max()) {}

Result<std::string> ConnectStreamCall::decode_end() {
  if (Result<> whole = format_.finish(); !whole) return fail(std::move(whole));
  return std::string();
}

Result<std::string> ConnectStreamCall::encode(std::string frame, http::ResponseHead* head) {
  Result<std::string> written = format_.write(std::move(frame));
  if (!written) return written;
  if (head != nullptr) begin(*head, content_type_name(type_));
  return sent_frame(*std::move(written));
}

Result<std::string> ConnectStreamCall::encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers&) {
  if (head != nullptr) begin(*head, content_type_name(type_));
  EndOfStream end;
  if (!outcome) end.error = connect_error(outcome.error());
  for (const auto& [key, value] : trailers()) end.metadata[key].push_back(encode_metadata_value(key, value));
  std::string frame;
  append_frame(frame, false, to_json(end));
  frame.front() = kEndStreamFlag;
  return frame;
}

Result<> make_post(http::Request& request) {
  const Result<http::Query> query = http::Query::parse(request.query());
  if (!query) return fail(query.error());
  const std::optional<std::string_view> format = query->get("encoding");
  const std::optional<std::string_view> message = query->get("message");
  if (!format || !message) {
    return fail(Error::invalid_argument("a GET call requires the query parameters encoding=json and message={{...}}"));
  }
  std::string bytes(*message);
  if (query->get("base64") == "1") {
    // RFC 4648 section 5.
    std::ranges::replace(bytes, '-', '+');
    std::ranges::replace(bytes, '_', '/');
    const std::optional<std::string> decoded = base64_decode(bytes);
    if (!decoded) return fail(Error::invalid_argument("the query parameter 'message' is not valid base64"));
    bytes = *decoded;
  }
  Result<> set = request.headers.set("content-type", "application/" + std::string(*format));
  if (set) set = request.headers.set("content-encoding", query->get("compression").value_or("identity"));
  if (set) set = request.headers.set(kConnectVersionField, "1");
  request.method = "POST";
  request.body = http::Body(std::move(bytes));
  return set;
}

}  // namespace skerry::grpc
