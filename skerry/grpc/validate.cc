// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validate.h"

#include <map>
#include <mutex>

#include "skerry/grpc/validation/message_rules.h"

namespace skerry::grpc {
namespace {

const Result<validation::MessageRules>& rules_of_generated(const google::protobuf::Descriptor& type) {
  static std::mutex mutex;
  static std::map<const google::protobuf::Descriptor*, Result<validation::MessageRules>> compiled;
  const std::lock_guard lock(mutex);
  auto found = compiled.find(&type);
  if (found == compiled.end()) found = compiled.emplace(&type, validation::MessageRules::make(type)).first;
  return found->second;
}

}  // namespace

Result<> validate_message(const google::protobuf::Message& message) {
  const auto check = [&](const Result<validation::MessageRules>& rules) -> Result<> {
    if (!rules) return fail(Error(rules.error()).with_private_message());
    return rules->check(message);
  };
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  if (type.file()->pool() == google::protobuf::DescriptorPool::generated_pool()) return check(rules_of_generated(type));
  // Another pool may be destroyed, and the addresses of its types reused.
  return check(validation::MessageRules::make(type));
}

Result<> internal::check_rules_of(const google::protobuf::Descriptor& type) {
  const auto& rules = rules_of_generated(type);
  if (!rules) return fail(Error(rules.error()));
  return {};
}

internal::RequestCheck internal::request_check(const google::protobuf::Descriptor& type) {
  const auto& rules = rules_of_generated(type);
  if (!rules) return validate_message;
  return [&rules](const google::protobuf::Message& request) { return rules->check(request); };
}

}  // namespace skerry::grpc
