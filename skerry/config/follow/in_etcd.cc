// SPDX-License-Identifier: Apache-2.0
//
// Each layer has a Subscription of its own, and so its own status, gray releases and copy.
#include <algorithm>
#include <deque>

#include "skerry/async/scope.h"
#include "skerry/config/centres/document_names.h"
#include "skerry/config/follow/layer_target.h"
#include "skerry/config/internal/followed_document.h"

namespace skerry::config::internal {
namespace {

class EtcdLayers final : public FollowedDocument {
 public:
  EtcdLayers(Subscriber& subscriber, const Reader& reader, const SubscriptionOptions& options)
      : target_(reader, options) {
    const std::vector<ConfigKey> keys = layer_keys(options.key, target_.has_fields(), reader);
    for (const ConfigKey& key : keys) {
      Part& part = parts_.emplace_back();
      SubscriptionOptions own = options;
      own.key = key;
      own.copy_file = copy_path(options.copy_file, key);
      own.copies_absence = options.copies_absence || keys.size() > 1;
      own.is_layer = true;
      own.apply = [this, &part](std::optional<std::string> document) { return offer(part, std::move(document)); };
      part.subscription = std::make_unique<Subscription>(subscriber, std::move(own));
    }
  }

  Task<> run() override {
    co_await with_scope([this](Scope& scope) -> Task<> {
      for (Part& part : parts_) {
        scope.go([&part] { return part.subscription->run(); });
        scope.go([&part]() -> Task<> {
          (void)co_await part.subscription->started();
          part.heard.set();
        });
      }
      co_return;
    });
  }

  Task<Subscription::Start> started() override {
    Subscription::Start worst = Subscription::Start::kAccepted;
    for (Part& part : parts_) worst = std::max(worst, co_await part.subscription->started());
    co_return worst;
  }

  Task<> accepted() override {
    for (Part& part : parts_) co_await part.subscription->accepted();
  }

 private:
  struct Part {
    std::unique_ptr<Subscription> subscription;
    std::optional<std::string> offered;
    std::optional<std::string> in_effect;
    Event heard;
  };

  // Applies what one part has offered, or with null what all have.
  Task<> take(const Part* only) {
    std::vector<std::optional<std::string>> next;
    std::vector<std::string> layers;
    for (const Part& part : parts_) {
      next.push_back(only == nullptr || only == &part ? part.offered : part.in_effect);
      if (next.back()) layers.push_back(*next.back());
    }
    co_await target_.apply(std::move(layers));
    for (std::size_t i = 0; i < parts_.size(); ++i) parts_[i].in_effect = std::move(next[i]);
  }

  Task<> offer(Part& part, std::optional<std::string> document) {
    part.offered = std::move(document);
    if (parts_.size() == 1) co_return co_await take(nullptr);
    // A layer may be valid only together with the others.
    part.heard.set();
    for (Part& other : parts_) co_await other.heard.wait();
    const Mutex::Guard guard = co_await mutex_.lock();
    if (co_await take(nullptr).result()) co_return;
    const Result<> alone = co_await take(&part).result();
    // A change of another layer can make this one valid, and this code has it offered again.
    if (!alone) co_await Error(Code::kFailedPrecondition, alone.error().message());
  }

  LayerTarget target_;
  std::deque<Part> parts_;
  Mutex mutex_;
};

}  // namespace

std::unique_ptr<FollowedDocument> follow_in_etcd(Subscriber& subscriber, const Reader& reader,
                                                 const SubscriptionOptions& options) {
  return std::make_unique<EtcdLayers>(subscriber, reader, options);
}

}  // namespace skerry::config::internal
