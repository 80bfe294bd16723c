// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/registry_source.h"

#include "skerry/etcd/internal/lasting_mirror.h"

namespace skerry::config {

RegistrySource::RegistrySource(std::shared_ptr<etcd::Client> client, ConfigKey key, Apply apply,
                               OnConnection on_connection)
    : client_(std::move(client)),
      key_(std::move(key)),
      apply_(std::move(apply)),
      on_connection_(std::move(on_connection)) {}

Task<> RegistrySource::run() {
  co_await key_.validate();
  co_await etcd::lasting_mirror(client_, {.keys = etcd::KeyRange::single(key_.path()), .on_connection = on_connection_},
                                [this, is_lost = false](etcd::MirrorUpdate update) mutable {
                                  // A key that a listing after a compaction still lacks has not been deleted.
                                  update.after_loss = update.after_loss || is_lost;
                                  is_lost = update.after_loss && update.key_values.empty() && update.events.empty();
                                  return take(std::move(update));
                                });
}

Task<> RegistrySource::take(etcd::MirrorUpdate update) {
  if (update.kind == etcd::MirrorUpdate::Kind::kAll) {
    if (!update.key_values.empty()) {
      apply_(update.key_values.front().value);
    } else if (!update.after_loss) {
      apply_(std::nullopt);
    } else if (on_loss_) {
      on_loss_();
    }
    loaded_.set();
    co_return;
  }
  // The last change in a batch wins.
  if (update.events.empty()) co_return;
  const etcd::Event& last = update.events.back();
  if (last.type == etcd::Event::Type::kDelete) {
    apply_(std::nullopt);
  } else {
    apply_(last.key_value.value);
  }
}

}  // namespace skerry::config
