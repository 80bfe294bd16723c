// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/transcoding/remote_schema.h"

#include <google/protobuf/descriptor.pb.h>

#include <set>
#include <utility>

#include "grpc/reflection/v1/reflection.pb.h"

#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/transcoding/upstream_call.h"

namespace skerry::grpc {
namespace {

/// Both protocol versions have the same messages.
class ReflectionClient {
 public:
  explicit ReflectionClient(http::Handler upstream) : upstream_(std::move(upstream)) {}

  Task<std::vector<std::string>> list_services() {
    Requests requests(1);
    requests.front().set_list_services("*");
    Result<Responses> responses = co_await ask(requests).result();
    if (!responses && responses.error().code() == Code::kUnimplemented) {
      version_ = "v1alpha";
      responses = co_await ask(requests).result();
    }
    if (!responses) co_return std::move(responses).error();
    std::vector<std::string> names;
    for (const auto& response : *responses) {
      for (const auto& service : response.list_services_response().service()) {
        if (!service.name().starts_with("grpc.reflection.")) names.push_back(service.name());
      }
    }
    co_return std::move(names);
  }

  /// Reads the services' files, and then the imports that the server did not send along.
  Task<> read_files(std::vector<std::string> services, google::protobuf::SimpleDescriptorDatabase* files) {
    Requests requests;
    for (const std::string& service : services) requests.emplace_back().set_file_containing_symbol(service);
    std::set<std::string> received;
    std::set<std::string> requested;
    while (!requests.empty()) {
      const Responses responses = co_await ask(std::exchange(requests, {}));
      std::set<std::string> imports;
      for (const auto& response : responses) {
        for (const std::string& bytes : response.file_descriptor_response().file_descriptor_proto()) {
          google::protobuf::FileDescriptorProto file;
          if (!parse_message(file, bytes)) co_await unreadable_message(file);
          if (received.insert(file.name()).second) files->Add(file);
          imports.insert(file.dependency().begin(), file.dependency().end());
        }
      }
      for (const std::string& name : imports) {
        if (!received.contains(name) && requested.insert(name).second)
          requests.emplace_back().set_file_by_filename(name);
      }
    }
  }

 private:
  using Requests = std::vector<::grpc::reflection::v1::ServerReflectionRequest>;
  using Responses = std::vector<::grpc::reflection::v1::ServerReflectionResponse>;

  Task<Responses> ask(Requests requests) {
    std::string frames;
    for (const auto& request : requests) co_await append_message_frame(frames, request);
    UpstreamCall call = co_await UpstreamCall::start(
        &upstream_, "/grpc.reflection." + version_ + ".ServerReflection/ServerReflectionInfo", {}, std::move(frames));
    Responses responses;
    while (const std::optional<std::string> message = co_await call.read()) {
      bytes_ += message->size();
      if (bytes_ > kMaxSchemaBytes) co_await Error::internal("the schema exceeds {} bytes", kMaxSchemaBytes);
      if (responses.size() == requests.size()) co_await Error::internal("the server sent more responses than expected");
      if (!parse_message(responses.emplace_back(), *message)) co_await unreadable_message(responses.back());
    }
    co_return std::move(responses);
  }

  const http::Handler upstream_;
  std::string version_ = "v1";
  std::size_t bytes_ = 0;
};

MethodKind kind_of(const google::protobuf::MethodDescriptor& method) {
  using enum MethodKind;
  if (method.client_streaming()) return method.server_streaming() ? kBidirectional : kClientStream;
  return method.server_streaming() ? kServerStream : kUnary;
}

}  // namespace

Task<std::shared_ptr<const RemoteSchema>> RemoteSchema::fetch(http::Handler upstream) {
  ReflectionClient client(std::move(upstream));
  const std::vector<std::string> services = co_await client.list_services();
  const auto schema = std::make_shared<RemoteSchema>();
  co_await client.read_files(services, &schema->files_);
  co_await schema->define(services);
  co_return schema;
}

Task<std::shared_ptr<const RemoteSchema>> RemoteSchema::fetch_type(http::Handler upstream, std::string name) {
  ReflectionClient client(std::move(upstream));
  // This also finds the server's protocol version.
  (void)co_await client.list_services();
  const auto schema = std::make_shared<RemoteSchema>();
  co_await client.read_files(std::vector<std::string>(1, name), &schema->files_);
  schema->pool_.AllowUnknownDependencies();
  const google::protobuf::Descriptor* type = schema->pool_.FindMessageTypeByName(name);
  if (type == nullptr) co_return Error::not_found("the server does not know the message type {}", name);
  schema->type_ = schema->messages_.GetPrototype(type);
  co_return schema;
}

Result<> RemoteSchema::define(const std::vector<std::string>& services) {
  // Servers often lack the imports that only define options.
  pool_.AllowUnknownDependencies();
  std::vector<RestRoute> routes;
  for (const std::string& name : services) {
    // Some servers list a health service for which they have no descriptor.
    const google::protobuf::ServiceDescriptor* service = pool_.FindServiceByName(name);
    for (int i = 0; service != nullptr && i < service->method_count(); ++i) {
      add_rest_routes(routes, {.definition = &define(*service->method(i))}, *service->method(i));
    }
  }
  if (methods_.empty()) return fail(Error::internal("the server describes no valid service"));
  // An invalid or duplicate annotation must not disable the others, and its method is still reachable by name.
  for (const RestRoute& route : routes) (void)rest_.add(route.method, route.pattern, route);
  return {};
}

const MethodDefinition& RemoteSchema::define(const google::protobuf::MethodDescriptor& method) {
  auto& [path, definition] =
      *methods_.try_emplace(fmt::format("/{}/{}", method.service()->full_name(), method.name())).first;
  definition = {.method = {.path = path, .kind = kind_of(method)},
                .request = messages_.GetPrototype(method.input_type()),
                .response = messages_.GetPrototype(method.output_type())};
  return definition;
}

const MethodDefinition* RemoteSchema::find(std::string_view path) const {
  const auto found = methods_.find(path);
  return found != methods_.end() ? &found->second : nullptr;
}

}  // namespace skerry::grpc
