// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/connection/declarations.h"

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
        "a client can restore only {} exchanges, queues and bindings; delete unused ones", kMaxDeclarations));
  }
  declarations_.push_back(std::move(declaration));
  return {};
}

void Declarations::remove(const std::function<bool(const Binding&)>& matches) {
  const std::lock_guard lock(mutex_);
  std::erase_if(declarations_, [&](const Declaration& known) { return matches(known.subject); });
}

std::vector<Declaration> Declarations::list() const {
  const std::lock_guard lock(mutex_);
  return declarations_;
}

}  // namespace skerry::amqp::internal
