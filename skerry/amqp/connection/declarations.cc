// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/connection/declarations.h"

#include <algorithm>

namespace skerry::amqp::internal {

Result<> Declarations::add(Declaration declaration) {
  const std::lock_guard lock(mutex_);
  for (Declaration& known : declarations_) {
    if (known.subject == declaration.subject) {
      known = std::move(declaration);
      return {};
    }
    if (known.exclusive && known.subject.queue == declaration.subject.queue) declaration.exclusive = true;
  }
  if (declarations_.size() == kMaxDeclarations) {
    return fail(Error::resource_exhausted(
                    "a client can restore only {} exchanges, queues and bindings; delete unused ones", kMaxDeclarations)
                    .as_server_fault());
  }
  declarations_.push_back(std::move(declaration));
  return {};
}

void Declarations::remove(const std::function<bool(const Binding&)>& matches) {
  const std::lock_guard lock(mutex_);
  std::erase_if(declarations_, [&](const Declaration& known) { return matches(known.subject); });
}

void Declarations::add_consumer(const std::string& queue) {
  const std::lock_guard lock(mutex_);
  ++consumers_[queue];
}

void Declarations::remove_consumer(const std::string& queue, bool keeps_queue) {
  const std::lock_guard lock(mutex_);
  if (--consumers_[queue] > 0) return;
  consumers_.erase(queue);
  const auto is_about_queue = [&](const Declaration& known) { return known.subject.queue == queue; };
  const auto is_deleted = [&](const Declaration& known) { return known.auto_delete && is_about_queue(known); };
  if (!keeps_queue && std::ranges::any_of(declarations_, is_deleted)) std::erase_if(declarations_, is_about_queue);
}

std::vector<Declaration> Declarations::list() const {
  const std::lock_guard lock(mutex_);
  return declarations_;
}

}  // namespace skerry::amqp::internal
