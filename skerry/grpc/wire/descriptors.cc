// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/descriptors.h"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>

namespace skerry::grpc {

const google::protobuf::MethodDescriptor* descriptor_of(const Method& method) {
  std::string name(method.path.substr(1));
  std::ranges::replace(name, '/', '.');
  return google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name);
}

bool has_no_side_effects(const Method& method) {
  const google::protobuf::MethodDescriptor* descriptor = method.idempotent ? descriptor_of(method) : nullptr;
  return descriptor != nullptr &&
         descriptor->options().idempotency_level() == google::protobuf::MethodOptions::NO_SIDE_EFFECTS;
}

}  // namespace skerry::grpc
