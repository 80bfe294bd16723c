// SPDX-License-Identifier: Apache-2.0
//
// The compiled rules of a message type and of the types that it contains.
#pragma once

#include <memory>
#include <utility>

#include "skerry/base/result.h"
#include "skerry/grpc/validation/rule.h"

namespace skerry::grpc::validation {

struct TypePlan;

class MessageRules {
 public:
  /// Fails, naming the field, for a rule that is unsupported or does not fit its field.
  static Result<MessageRules> make(const Descriptor& type);
  /// Thread-safe. Precondition: the message has the type.
  Result<> check(const Message& message) const;

 private:
  explicit MessageRules(std::shared_ptr<const TypePlan> plan) : plan_(std::move(plan)) {}
  std::shared_ptr<const TypePlan> plan_;
};

}  // namespace skerry::grpc::validation
