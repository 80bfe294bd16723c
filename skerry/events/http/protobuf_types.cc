// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http/protobuf_types.h"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/descriptor_database.h>
#include <google/protobuf/dynamic_message.h>

#include "grpc/reflection/v1/reflection.pb.h"

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/events/cloud_event.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/json.h"
#include "skerry/grpc/status.h"

namespace skerry::events::internal {

/// Thread-safe once its files are added.
class ProtobufSchema {
 public:
  struct Converted {
    std::string json;
    /// The data has fields that the schema lacks.
    bool is_partial = false;
  };

  // Programs often lack the imports that only define options.
  ProtobufSchema() { pool_.AllowUnknownDependencies(); }

  void add(const google::protobuf::FileDescriptorProto& file) { files_.Add(file); }
  bool has(const std::string& type) const { return pool_.FindMessageTypeByName(type) != nullptr; }

  /// Precondition: has(type).
  Result<Converted> to_json(const std::string& type, std::string_view data) const {
    const std::unique_ptr<google::protobuf::Message> message(
        messages_.GetPrototype(pool_.FindMessageTypeByName(type))->New());
    if (!grpc::parse_message(*message, data)) {
      return fail(Error::invalid_argument("cannot parse {} bytes of event data as {}", data.size(), type));
    }
    const std::size_t bytes = message->ByteSizeLong();
    message->DiscardUnknownFields();
    Result<std::string> json = grpc::message_to_json(*message);
    if (!json) return fail(Error::invalid_argument("{}", json.error().message()));
    return Converted{.json = *std::move(json), .is_partial = message->ByteSizeLong() != bytes};
  }

 private:
  google::protobuf::SimpleDescriptorDatabase files_;
  google::protobuf::DescriptorPool pool_{&files_};
  mutable google::protobuf::DynamicMessageFactory messages_{&pool_};
};

namespace {

namespace reflection = ::grpc::reflection::v1;

constexpr std::chrono::seconds kReflectionTimeout{10};
// How often a type is fetched again while events have fields that it lacks.
constexpr std::chrono::seconds kMinRefreshInterval{1};
constexpr std::size_t kMaxReflectionBytes = std::size_t{16} << 20;
constexpr std::string_view kUnknownTypeAdvice = "set `descriptors`, or `data: original` to deliver the bytes";

http::ClientOptions reflection_client_options(http::ClientOptions options) {
  options.protocol = http::Protocol::kHttp2;
  options.redirects.max = 0;
  options.retry.reset();
  return options;
}

// Anybody who can publish chooses the source, so it must never name a host.
bool may_be_service(std::string_view source) {
  return source != "localhost" && source.find_first_not_of("0123456789") != std::string_view::npos &&
         source.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

Task<reflection::ServerReflectionResponse> ask_for_symbol(http::Client& client, std::string service,
                                                          std::string symbol) {
  reflection::ServerReflectionRequest question;
  question.set_file_containing_symbol(std::move(symbol));
  std::string frame;
  co_await grpc::append_message_frame(frame, question);
  http::RequestHead head{.method = "POST",
                         .target = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
                         .authority = std::move(service),
                         .scheme = "http"};
  head.headers.add_validated("content-type", "application/grpc");
  head.headers.add_validated("te", "trailers");
  http::Response response = co_await client.send(http::Request(std::move(head), std::move(frame)));
  const std::string body = co_await response.body.read_all(kMaxReflectionBytes);
  const http::Headers& trailers =
      body.empty() && response.body.trailers().empty() ? response.headers : response.body.trailers();
  const grpc::StatusTrailers status{
      .status = trailers.get("grpc-status"), .message = trailers.get("grpc-message"), .details_bin = {}};
  co_await grpc::status_from_trailers(status, response.status);
  const grpc::Frame message = co_await grpc::single_frame(body, kMaxReflectionBytes);
  reflection::ServerReflectionResponse answer;
  if (!grpc::parse_message(answer, message.payload)) co_await grpc::unreadable_message(answer);
  co_return std::move(answer);
}

}  // namespace

Result<std::shared_ptr<const ProtobufSchema>> parse_descriptor_set(const std::string& bytes) {
  if (bytes.empty()) return nullptr;
  google::protobuf::FileDescriptorSet set;
  if (!grpc::parse_message(set, bytes) || set.file().empty()) {
    return fail(Error::invalid_argument(
        "not a descriptor set; write one with protoc --include_imports --descriptor_set_out=FILE"));
  }
  auto schema = std::make_shared<ProtobufSchema>();
  for (const google::protobuf::FileDescriptorProto& file : set.file()) schema->add(file);
  return schema;
}

ProtobufTypes::ProtobufTypes(http::ClientOptions client, WakeService wake)
    : client_(reflection_client_options(std::move(client))), wake_(std::move(wake)) {}

Task<> ProtobufTypes::convert(Envelope& event, std::shared_ptr<const ProtobufSchema> known) {
  const std::string source(event.get("source"));
  const std::string type(event.get("type"));
  const bool is_known = known != nullptr && known->has(type);
  if (!is_known) known = co_await find(source, type, false);
  ProtobufSchema::Converted converted = co_await known->to_json(type, event.data);
  if (converted.is_partial && !is_known) {
    known = co_await find(source, type, true);
    converted = co_await known->to_json(type, event.data);
  }
  event.data = std::move(converted.json);
  event.attributes["datacontenttype"] = kJsonContentType;
}

Task<std::shared_ptr<const ProtobufSchema>> ProtobufTypes::find(std::string source, std::string type, bool refresh) {
  const std::pair key(source, type);
  std::shared_ptr<const ProtobufSchema> cached;
  {
    std::lock_guard lock(mutex_);
    if (const auto found = cache_.find(key); found != cache_.end()) {
      cached = found->second.schema;
      if (!refresh || steady_now() < found->second.fetched + kMinRefreshInterval) co_return cached;
    }
  }
  auto fetched = co_await fetch(std::move(source), std::move(type)).result();
  if (!fetched && cached == nullptr) co_return std::move(fetched).error();
  std::lock_guard lock(mutex_);
  if (cache_.size() >= kMaxCachedTypes) cache_.clear();
  cache_[key] = {.schema = fetched.value_or(cached), .fetched = steady_now()};
  co_return cache_[key].schema;
}

Task<std::shared_ptr<const ProtobufSchema>> ProtobufTypes::fetch(std::string source, std::string type) {
  const Error unknown = Error::failed_precondition("the protobuf type {} is unknown; {}", type, kUnknownTypeAdvice);
  if (!may_be_service(source)) co_return unknown;
  std::shared_ptr<const void> awake;
  if (wake_) awake = co_await wake_(source);
  const auto answer = co_await with_timeout(kReflectionTimeout, ask_for_symbol(client_, source, type)).result();
  if (!answer) {
    const Code code = answer.error().code();
    const bool is_final = code == Code::kUnimplemented || code == Code::kPermissionDenied;
    co_return Error::make(is_final ? Code::kFailedPrecondition : Code::kUnavailable,
                          "cannot ask {} for the protobuf type {} ({}); {}", source, type, answer.error().message(),
                          kUnknownTypeAdvice);
  }
  auto schema = std::make_shared<ProtobufSchema>();
  for (const std::string& bytes : answer->file_descriptor_response().file_descriptor_proto()) {
    google::protobuf::FileDescriptorProto file;
    if (grpc::parse_message(file, bytes)) schema->add(file);
  }
  if (!schema->has(type)) co_return unknown;
  co_return std::shared_ptr<const ProtobufSchema>(std::move(schema));
}

}  // namespace skerry::events::internal
