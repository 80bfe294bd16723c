// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/status_details.h"

#include <fmt/core.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <chrono>

#include "skerry/base/internal/field_errors.h"
#include "skerry/base/internal/proto_writer.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::grpc::internal {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using skerry::internal::ProtoWriter;

constexpr std::string_view kErrorInfoType = "google.rpc.ErrorInfo";
constexpr std::string_view kBadRequestType = "google.rpc.BadRequest";
constexpr std::string_view kRetryInfoType = "google.rpc.RetryInfo";
constexpr std::string_view kTypeUrlPrefix = "type.googleapis.com/";

// One field of a message: a number, or bytes where the wire type says so.
struct Field {
  int number = 0;
  std::string bytes;
};

// Reads the length-delimited fields of a message one by one and skips all others.
class FieldReader {
 public:
  explicit FieldReader(std::string_view message)
      : size_(static_cast<int>(message.size())), input_(reinterpret_cast<const std::uint8_t*>(message.data()), size_) {}

  // False at the end of the message and at the first malformed field.
  bool next(Field& field) {
    while (const std::uint32_t tag = input_.ReadTag()) {
      if (WireFormatLite::GetTagWireType(tag) != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
        if (!WireFormatLite::SkipField(&input_, tag)) return false;
        continue;
      }
      std::uint32_t length = 0;
      if (!input_.ReadVarint32(&length)) return false;
      field.number = WireFormatLite::GetTagFieldNumber(tag);
      const int rest = size_ - input_.CurrentPosition();
      return length <= static_cast<std::uint32_t>(rest) && input_.ReadString(&field.bytes, static_cast<int>(length));
    }
    return false;
  }

 private:
  int size_;
  CodedInputStream input_;
};

// The two strings of field 1 and field 2: Any, a map entry, a FieldViolation.
Error::Detail read_pair(std::string_view message) {
  Error::Detail pair;
  FieldReader reader(message);
  for (Field field; reader.next(field);) {
    if (field.number == 1) pair.first = std::move(field.bytes);
    if (field.number == 2) pair.second = std::move(field.bytes);
  }
  return pair;
}

void read_error_info(std::string_view message, std::vector<Error::Detail>& details) {
  std::string reason;
  std::string domain;
  std::vector<Error::Detail> metadata;
  FieldReader reader(message);
  for (Field field; reader.next(field);) {
    if (field.number == 1) reason = std::move(field.bytes);
    if (field.number == 2) domain = std::move(field.bytes);
    if (field.number == 3 && metadata.size() < kStatusDetailsMax) metadata.push_back(read_pair(field.bytes));
  }
  const auto names = [&](std::string_view name) {
    return std::ranges::find(metadata, name, &Error::Detail::first) != metadata.end();
  };
  if (domain != kErrorDomain) {
    if (!reason.empty() && !names("reason")) details.emplace_back("reason", std::move(reason));
    if (!domain.empty() && !names("domain")) details.emplace_back("domain", std::move(domain));
  }
  std::ranges::move(metadata, std::back_inserter(details));
}

bool is_listed_field(const Error::Detail& detail) {
  return detail.first.starts_with(skerry::internal::kListedFieldPrefix);
}

std::string bad_request_detail(const Error& error) {
  ProtoWriter request;
  for (const auto& [field, problem] : skerry::internal::field_errors(error)) request.pair(1, field, problem);
  return request.bytes;
}

void read_bad_request(std::string_view message, std::vector<Error::Detail>& details) {
  // The ErrorInfo of a Skerry server has the same list.
  if (std::ranges::any_of(details, is_listed_field)) return;
  FieldReader reader(message);
  for (Field field; reader.next(field) && details.size() < kStatusDetailsMax;) {
    if (field.number != 1) continue;
    auto [name, description] = read_pair(field.bytes);
    details.emplace_back("field", std::move(name));
    if (!description.empty()) details.emplace_back("description", std::move(description));
  }
}

std::string retry_info(std::chrono::nanoseconds delay) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(delay);
  google::protobuf::Duration duration;
  duration.set_seconds(seconds.count());
  duration.set_nanos(static_cast<std::int32_t>((delay - seconds).count()));
  return ProtoWriter().text(1, duration.SerializeAsString()).bytes;
}

void read_retry_info(std::string_view message, std::vector<Error::Detail>& details) {
  const bool known = std::ranges::find(details, kRetryAfterDetail, &Error::Detail::first) != details.end();
  google::protobuf::Duration delay;
  if (known || !delay.ParseFromString(read_pair(message).first)) return;
  const double seconds = static_cast<double>(delay.seconds()) + delay.nanos() * 1e-9;
  details.emplace_back(kRetryAfterDetail, fmt::format("{}", seconds));
}

}  // namespace

std::vector<StatusDetail> status_details(const Error& error) {
  if (error.details().empty()) return {};
  const std::string_view reason = error.detail("reason");
  const std::string_view domain = error.detail("domain");
  ProtoWriter info;
  info.text(1, reason.empty() ? code_name(error.code()) : reason).text(2, domain.empty() ? kErrorDomain : domain);
  for (const auto& [name, value] : error.details()) info.pair(3, name, value);
  std::vector<StatusDetail> details{{kErrorInfoType, std::move(info.bytes)}};
  if (std::ranges::any_of(error.details(), is_listed_field)) {
    details.push_back({kBadRequestType, bad_request_detail(error)});
  }
  if (const auto delay = retry_after(error)) details.push_back({kRetryInfoType, retry_info(*delay)});
  return details;
}

std::string serialize_status(const Error& error, std::string_view message) {
  ProtoWriter status;
  status.integer(1, error.code()).text(2, message);
  for (const StatusDetail& detail : status_details(error))
    status.pair(3, std::string(kTypeUrlPrefix).append(detail.type), detail.value);
  return std::move(status.bytes);
}

std::vector<Error::Detail> parse_status_details(std::string_view bytes) {
  std::vector<Error::Detail> details;
  FieldReader reader(bytes);
  for (Field field; reader.next(field) && details.size() < kStatusDetailsMax;) {
    if (field.number != 3) continue;
    const auto [type_url, value] = read_pair(field.bytes);
    const std::string_view type = std::string_view(type_url).substr(type_url.rfind('/') + 1);
    if (type == kErrorInfoType) read_error_info(value, details);
    if (type == kBadRequestType) read_bad_request(value, details);
    if (type == kRetryInfoType) read_retry_info(value, details);
  }
  if (details.size() > kStatusDetailsMax) details.resize(kStatusDetailsMax);
  return details;
}

}  // namespace skerry::grpc::internal
