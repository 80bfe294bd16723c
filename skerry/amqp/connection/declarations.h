// SPDX-License-Identifier: Apache-2.0
//
// Declarations remembers a client's exchanges, queues and bindings, to declare them again on each new connection.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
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
  /// A queue that the broker deletes when its last consumer leaves.
  bool auto_delete = false;
};

/// Thread-safe.
class Declarations {
 public:
  /// Replaces an earlier declaration of the same subject.
  Result<> add(Declaration declaration);
  void remove(const std::function<bool(const Binding& subject)>& matches);
  void add_consumer(const std::string& queue);
  /// Forgets an auto-delete queue and its bindings with its last consumer, unless the caller `keeps_queue`.
  void remove_consumer(const std::string& queue, bool keeps_queue);
  /// In the order of their first declaration.
  std::vector<Declaration> list() const;

 private:
  mutable std::mutex mutex_;
  std::vector<Declaration> declarations_;
  /// The number of consumers of each queue that has any.
  std::map<std::string, std::size_t> consumers_;
};

}  // namespace skerry::amqp::internal
