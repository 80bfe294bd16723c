// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/json_gateway.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <memory>

#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/internal/protobuf_versions.h"
#include "skerry/grpc/status.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::etcd {
namespace {

using google::protobuf::Message;
using google::protobuf::MethodDescriptor;

constexpr std::size_t kMaxMessageBytes = std::size_t{1} << 31;

struct Route {
  std::string_view path;    // below /v3/
  std::string_view method;  // "package.Service.Method"
};

// Mirrors the annotations in etcd's rpc.proto.
constexpr auto kRoutes = std::to_array<Route>({
    {"kv/range", "etcdserverpb.KV.Range"},
    {"kv/put", "etcdserverpb.KV.Put"},
    {"kv/deleterange", "etcdserverpb.KV.DeleteRange"},
    {"kv/txn", "etcdserverpb.KV.Txn"},
    {"kv/compaction", "etcdserverpb.KV.Compact"},
    {"watch", "etcdserverpb.Watch.Watch"},
    {"lease/grant", "etcdserverpb.Lease.LeaseGrant"},
    {"lease/revoke", "etcdserverpb.Lease.LeaseRevoke"},
    {"kv/lease/revoke", "etcdserverpb.Lease.LeaseRevoke"},
    {"lease/keepalive", "etcdserverpb.Lease.LeaseKeepAlive"},
    {"lease/timetolive", "etcdserverpb.Lease.LeaseTimeToLive"},
    {"kv/lease/timetolive", "etcdserverpb.Lease.LeaseTimeToLive"},
    {"lease/leases", "etcdserverpb.Lease.LeaseLeases"},
    {"kv/lease/leases", "etcdserverpb.Lease.LeaseLeases"},
    {"cluster/member/add", "etcdserverpb.Cluster.MemberAdd"},
    {"cluster/member/remove", "etcdserverpb.Cluster.MemberRemove"},
    {"cluster/member/update", "etcdserverpb.Cluster.MemberUpdate"},
    {"cluster/member/list", "etcdserverpb.Cluster.MemberList"},
    {"cluster/member/promote", "etcdserverpb.Cluster.MemberPromote"},
    {"maintenance/alarm", "etcdserverpb.Maintenance.Alarm"},
    {"maintenance/status", "etcdserverpb.Maintenance.Status"},
    {"maintenance/defragment", "etcdserverpb.Maintenance.Defragment"},
    {"maintenance/hash", "etcdserverpb.Maintenance.Hash"},
    {"maintenance/hashkv", "etcdserverpb.Maintenance.HashKV"},
    {"maintenance/snapshot", "etcdserverpb.Maintenance.Snapshot"},
    {"maintenance/transfer-leadership", "etcdserverpb.Maintenance.MoveLeader"},
    {"maintenance/downgrade", "etcdserverpb.Maintenance.Downgrade"},
    {"auth/enable", "etcdserverpb.Auth.AuthEnable"},
    {"auth/disable", "etcdserverpb.Auth.AuthDisable"},
    {"auth/status", "etcdserverpb.Auth.AuthStatus"},
    {"auth/authenticate", "etcdserverpb.Auth.Authenticate"},
    {"auth/user/add", "etcdserverpb.Auth.UserAdd"},
    {"auth/user/get", "etcdserverpb.Auth.UserGet"},
    {"auth/user/list", "etcdserverpb.Auth.UserList"},
    {"auth/user/delete", "etcdserverpb.Auth.UserDelete"},
    {"auth/user/changepw", "etcdserverpb.Auth.UserChangePassword"},
    {"auth/user/grant", "etcdserverpb.Auth.UserGrantRole"},
    {"auth/user/revoke", "etcdserverpb.Auth.UserRevokeRole"},
    {"auth/role/add", "etcdserverpb.Auth.RoleAdd"},
    {"auth/role/get", "etcdserverpb.Auth.RoleGet"},
    {"auth/role/list", "etcdserverpb.Auth.RoleList"},
    {"auth/role/delete", "etcdserverpb.Auth.RoleDelete"},
    {"auth/role/grant", "etcdserverpb.Auth.RoleGrantPermission"},
    {"auth/role/revoke", "etcdserverpb.Auth.RoleRevokePermission"},
    {"lock/lock", "v3lockpb.Lock.Lock"},
    {"lock/unlock", "v3lockpb.Lock.Unlock"},
    {"election/campaign", "v3electionpb.Election.Campaign"},
    {"election/proclaim", "v3electionpb.Election.Proclaim"},
    {"election/leader", "v3electionpb.Election.Leader"},
    {"election/observe", "v3electionpb.Election.Observe"},
    {"election/resign", "v3electionpb.Election.Resign"},
});

const MethodDescriptor* find_method(std::string_view path) {
  path.remove_prefix(std::string_view("/v3/").size());
  const auto* const route = std::ranges::find(kRoutes, path, &Route::path);
  if (route == kRoutes.end()) return nullptr;
  return google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(std::string(route->method));
}

std::unique_ptr<Message> new_message(const google::protobuf::Descriptor* type) {
  return std::unique_ptr<Message>(google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

// ---- requests

// Splits off the first of a stream's concatenated messages. Non-object input is left to the parser.
std::string_view take_object(std::string_view& text) {
  int depth = 0;
  bool in_string = false;
  std::size_t end = 0;
  while (end < text.size()) {
    const char c = text[end++];
    if (in_string && c == '\\') ++end;
    if (c == '"') in_string = !in_string;
    if (!in_string && c == '{') ++depth;
    if (!in_string && c == '}' && --depth <= 0) break;
  }
  const std::string_view object = text.substr(0, end);
  text.remove_prefix(std::min(end, text.size()));
  text = trim_start(text, " \t\n\v\f\r");
  return object;
}

Result<std::string> frames_of(std::string_view text, const MethodDescriptor& method) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  std::string frames;
  do {
    const std::string_view object = method.client_streaming() ? take_object(text) : std::exchange(text, {});
    const std::unique_ptr<Message> message = new_message(method.input_type());
    // Empty input is an empty message, as in etcd.
    const auto parsed = google::protobuf::util::JsonStringToMessage(
        grpc::internal::protobuf_text(object.empty() ? "{}" : object), message.get(), options);
    if (!parsed.ok()) return fail(Error::invalid_argument("{}", std::string(parsed.message())));
    grpc::append_frame(frames, false, message->SerializeAsString());
  } while (!text.empty());
  return frames;
}

http::Request grpc_request(http::Request& request, const MethodDescriptor& method, std::string frames) {
  http::Request call;
  call.method = "POST";
  call.target = fmt::format("/{}/{}", method.service()->full_name(), method.name());
  call.version = http::Version::kHttp2;
  call.authority = request.authority;
  call.connection = request.connection;
  call.headers = std::move(request.headers);
  for (const char* name : {"content-type", "content-length", "te"}) call.headers.remove(name);
  call.headers.add_validated("content-type", "application/grpc");
  call.headers.add_validated("te", "trailers");
  // The Authenticate token uses a different header here.
  if (const auto token = call.headers.get("authorization")) call.headers.add_validated("token", std::string(*token));
  call.body = http::Body(std::move(frames));
  return call;
}

// CSRF check: a cross-site page can make a browser send a POST without a preflight.
bool is_from_another_site(const http::Request& request) {
  const auto origin = request.headers.get("origin");
  return origin && !origin->ends_with("://" + request.authority);
}

// ---- responses

Result<std::string> json_of(std::string_view bytes, const MethodDescriptor& method) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  const std::unique_ptr<Message> message = new_message(method.output_type());
  std::string json;
  if (!message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      !google::protobuf::util::MessageToJsonString(*message, &json, options).ok())
    return fail(Error::internal("cannot encode the response as JSON"));
  return json;
}

std::string json_string(std::string_view text) {
  std::string json;
  append_json_string(json, text);
  return json;
}

int status_of(const Error& error) {
  // grpc-gateway maps this code differently from the rest of the platform.
  return error.code() == Code::kFailedPrecondition ? 400 : http::status_of(error);
}

http::Response error_answer(const Error& error) {
  const std::string message = json_string(error.message());
  return http::json(fmt::format(R"({{"error":{0},"code":{1},"message":{0}}})", message, static_cast<int>(error.code())),
                    status_of(error));
}

Result<> outcome_of(const http::Headers& trailers) {
  return grpc::status_from_trailers(
      {.status = trailers.get("grpc-status"), .message = trailers.get("grpc-message"), .details_bin = std::nullopt},
      200);
}

/// Sink for a streaming method; forwards each frame as a line.
class JsonLines final : public http::internal::BodySink {
 public:
  JsonLines(http::BodyWriter out, const MethodDescriptor& method)
      : out_(std::move(out)), method_(method), deframer_(kMaxMessageBytes) {}

  Task<> write(std::string chunk) override {
    deframer_.feed(std::move(chunk));
    while (auto frame = co_await deframer_.next()) {
      const std::string json = co_await json_of(frame->payload, method_);
      co_await out_.write("{\"result\":" + json + "}\n");
    }
  }
  void set_trailers(http::Headers trailers) override { outcome_ = outcome_of(trailers); }
  http::ResponseHead* head() override { return nullptr; }

  const Result<>& outcome() const { return outcome_; }

 private:
  http::BodyWriter out_;
  const MethodDescriptor& method_;
  grpc::Deframer deframer_;
  Result<> outcome_;
};

Task<> stream_lines(http::BodyWriter out, const MethodDescriptor* method, http::BodyProducer producer) {
  auto lines = std::make_shared<JsonLines>(out, *method);
  co_await producer(http::BodyWriter(lines));
  if (lines->outcome()) co_return;
  const Error& error = lines->outcome().error();
  const int status = status_of(error);
  if (http::ResponseHead* head = out.head()) head->status = status;
  co_await out.write(fmt::format("{{\"error\":{{\"grpc_code\":{},\"http_code\":{},\"message\":{}}}}}\n",
                                 static_cast<int>(error.code()), status, json_string(error.message())));
}

http::Response stream_answer(const MethodDescriptor* method, http::BodyProducer producer) {
  http::Response response(200);
  response.headers.add_validated("content-type", "application/json");
  response.defer_head = true;
  response.producer = [method, producer = std::move(producer)](http::BodyWriter out) mutable {
    return stream_lines(std::move(out), method, std::move(producer));
  };
  return response;
}

}  // namespace

Task<http::Response> JsonGateway::handle(http::Request request) {
  const MethodDescriptor* method = find_method(request.path());
  if (method == nullptr) co_return http::not_found(request);
  if (request.method != "POST") co_return http::method_not_allowed(request, {"POST"});
  if (is_from_another_site(request))
    co_return error_answer(Error::permission_denied("cross-origin requests are not allowed"));
  const std::string text = co_await request.body.read_all(max_body_bytes_);
  Result<std::string> frames = frames_of(text, *method);
  if (!frames) co_return error_answer(frames.error());
  http::Response response = co_await grpc_(grpc_request(request, *method, *std::move(frames)));
  if (response.producer) co_return stream_answer(method, std::move(response.producer));
  const bool has_trailers = response.trailers.get("grpc-status").has_value();
  const Result<> outcome = outcome_of(has_trailers ? response.trailers : response.headers);
  if (!outcome) co_return error_answer(outcome.error());
  const std::string& frame = response.body.bytes();
  std::string json = co_await json_of(std::string_view(frame).substr(grpc::kMessagePrefixBytes), *method);
  co_return http::json(std::move(json));
}

}  // namespace skerry::platform::etcd
