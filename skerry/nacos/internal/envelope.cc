// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/envelope.h"

#include <google/protobuf/unknown_field_set.h>

#include <utility>
#include <vector>

#include "skerry/base/internal/proto_writer.h"
#include "skerry/base/internal/text.h"
#include "skerry/grpc/framing.h"

namespace skerry::nacos {
namespace {

// The field numbers of the message, of its metadata, and of a map entry or an Any. Generated code would claim the names
// Payload and Metadata in every program, since Nacos's messages have no package.
constexpr int kMetadataField = 2, kBodyField = 3;
constexpr int kTypeField = 3, kHeadersField = 7, kClientIpField = 8;
constexpr int kKeyField = 1, kValueField = 2;
constexpr std::size_t kMaxQuotedBytes = 512;

// A malformed message has no fields.
std::vector<std::string> fields_in(std::string_view message, int number) {
  google::protobuf::UnknownFieldSet fields;
  std::vector<std::string> found;
  if (!fields.ParseFromArray(message.data(), static_cast<int>(message.size()))) return found;
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& one = fields.field(i);
    if (one.number() == number && one.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) {
      found.emplace_back(one.length_delimited());
    }
  }
  return found;
}

std::string field_in(std::string_view message, int number) {
  std::vector<std::string> found = fields_in(message, number);
  return found.empty() ? std::string() : std::move(found.back());
}

}  // namespace

std::string Envelope::to_frame() const {
  using skerry::internal::ProtoWriter;
  ProtoWriter metadata;
  metadata.text(kTypeField, type).text(kClientIpField, client_ip);
  for (const auto& [name, value] : headers) metadata.pair(kHeadersField, name, value);
  ProtoWriter payload;
  payload.message(kMetadataField, metadata).message(kBodyField, ProtoWriter().text(kValueField, json_text(body)));
  std::string frame;
  grpc::append_frame(frame, false, payload.bytes);
  return frame;
}

Result<Envelope> Envelope::parse(std::string_view bytes) {
  const std::string metadata = field_in(bytes, kMetadataField);
  Result<boost::json::value> json =
      parse_json_value(field_in(field_in(bytes, kBodyField), kValueField), {.bytes_max = kMaxEnvelopeBytes});
  if (!json) return fail(Error::unavailable("malformed message: {}", json.error().message()));
  Envelope envelope{.type = field_in(metadata, kTypeField),
                    .body = *std::move(json),
                    .client_ip = field_in(metadata, kClientIpField)};
  for (const std::string& entry : fields_in(metadata, kHeadersField)) {
    envelope.headers[field_in(entry, kKeyField)] = field_in(entry, kValueField);
  }
  return envelope;
}

Result<> outcome_of(const Envelope& response) {
  if (response["resultCode"].number(0) == 200) return {};
  const int number = response["errorCode"].number(0);
  const std::string message(utf8_prefix(response["message"].text(), kMaxQuotedBytes));
  if (number == 401 || number == 403) {
    return fail(Error::permission_denied("{}; check NACOS_USERNAME, NACOS_PASSWORD and that user's rights", message));
  }
  // Outside the response to a query, 300 means that the server is starting.
  const bool is_query = response.type == "ConfigQueryResponse";
  Code code = Code::kUnavailable;
  if (number == 300 && is_query) code = Code::kNotFound;
  if (number == 301) code = Code::kFailedPrecondition;
  if (number == 302) code = Code::kUnimplemented;
  if (number == 400) code = is_query && !message.starts_with("Param check") ? Code::kAborted : Code::kInvalidArgument;
  if (message.contains("Cas publish")) code = Code::kAborted;
  return fail(Error::make(code, "error {}: {}", number, message));
}

}  // namespace skerry::nacos
