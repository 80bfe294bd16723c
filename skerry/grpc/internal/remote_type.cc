// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/internal/remote_type.h"

#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/json.h"
#include "skerry/grpc/transcoding/remote_schema.h"

namespace skerry::grpc {

Task<RemoteType> RemoteType::load(http::Handler upstream, std::string name) {
  co_return RemoteType(co_await RemoteSchema::fetch_type(std::move(upstream), std::move(name)));
}

Result<std::string> RemoteType::to_json(std::string_view bytes) const {
  const std::unique_ptr<google::protobuf::Message> message(schema_->type()->New());
  if (!parse_message(*message, bytes)) {
    return fail(Error::invalid_argument("the data is not a valid {}", message->GetTypeName()));
  }
  return message_to_json(*message);
}

Result<std::string> RemoteType::from_json(std::string_view json) const {
  const std::unique_ptr<google::protobuf::Message> message(schema_->type()->New());
  if (Result<> read = message_from_json(json, *message); !read) return fail(std::move(read));
  return message->SerializeAsString();
}

}  // namespace skerry::grpc
