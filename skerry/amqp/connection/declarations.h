// SPDX-License-Identifier: Apache-2.0
//
// Declarations remembers a client's exchanges, queues and bindings, to declare them again on each new connection.
#pragma once

#include <functional>
#include <mutex>
#include <vector>

#include "skerry/amqp/protocol/methods.h"
#include "skerry/base/result.h"

namespace skerry::amqp::internal {

inline constexpr std::size_t kMaxDeclarations = 10'000;

struct Declaration {
  /// A queue or an exchange sets only its own name.
  Binding subject;
  Request request;
  /// An exclusive queue or one of its bindings, which only the consuming connection may declare.
  bool exclusive = false;
};

/// Thread-safe.
class Declarations {
 public:
  /// Replaces an earlier declaration of the same subject.
  Result<> add(Declaration declaration);
  void remove(const std::function<bool(const Binding& subject)>& matches);
  /// In the order of their first declaration.
  std::vector<Declaration> list() const;

 private:
  mutable std::mutex mutex_;
  std::vector<Declaration> declarations_;
};

}  // namespace skerry::amqp::internal
