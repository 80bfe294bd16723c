// SPDX-License-Identifier: Apache-2.0
//
// Subscription follows one document for one instance. Unlike RegistrySource, it takes part in gray releases, decrypts
// secrets with KeyRing::load(), and reports through its Subscriber what it has applied or rejected. If a gray release
// raises the error rate, the subscriptions that run it abort it. subscriber.h has a sample.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/task.h"
#include "skerry/config/config_key.h"
#include "skerry/config/subscriber.h"

namespace skerry::config {

namespace internal {
struct Offer;
}

struct SubscriptionOptions {
  ConfigKey key;
  /// Receives the decrypted document, or nullopt if there is none, and must change nothing if it fails. After an error
  /// other than INVALID_ARGUMENT, the document is offered again, with a growing delay.
  std::function<Task<>(std::optional<std::string> document)> apply;
  /// From json_schema(); empty for none.
  std::string schema = {};
  /// Called once for each rejection, with a reason that quotes no secret. By default, the rejection is logged.
  std::function<void(const std::string& reason)> on_rejected = {};
  /// Whether run() continues without the document if the registry refuses to serve it.
  bool is_optional = false;
  /// Keeps the last accepted version in this file, with its secrets encrypted. The next start uses it if the registry
  /// does not answer, has lost the document, or holds a version that `apply` rejects. May be empty. A gray release is
  /// never copied. The copy is also used if the key of a secret is missing, unless it needs that key too.
  std::filesystem::path copy_file = {};
  /// Identifies the registry, as its URL does. A copy from another registry is not used.
  std::string copy_source = {};
  /// Whether the copy is also written to record that the document has never existed.
  bool copies_absence = false;
  /// How long the registry has to answer before the copy takes its place.
  std::chrono::milliseconds registry_timeout{3'000};
  /// For an `apply` that merges several documents. It then gets the secrets encrypted, and also gets the version that
  /// is in effect already, as after the rollback of a rejected one.
  bool is_layer = false;
};

class Subscription {
 public:
  /// `subscriber` must outlive this object.
  Subscription(Subscriber& subscriber, SubscriptionOptions options);
  ~Subscription();
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;

  /// Follows the document until cancelled. Fails, and treats outages, like RegistrySource::run().
  Task<> run();
  /// Waits until the document, or its absence, has been applied or rejected for the first time. Thread-safe.
  Task<> loaded();

  /// What is in effect after the registry has answered or timed out, and the fallbacks have been tried.
  enum class Start : std::uint8_t {
    kAccepted,  ///< A published version, or the known absence of the document.
    kUnknown,   ///< Nothing, and there is no copy of a document.
    kUnusable,  ///< Nothing, although the copy shows that a document was accepted before.
  };
  /// Waits until that is decided. Thread-safe.
  Task<Start> started();
  /// Waits until a version, or the document's absence, is in effect. Thread-safe.
  Task<> accepted();

 private:
  struct State;
  using Offer = internal::Offer;

  Task<> watch_value();
  Task<> watch_release();
  Task<> keep_applied();
  Task<> apply_wanted();
  void note_refusal(const std::optional<Error>& refusal, const Offer& wanted);
  /// These two are for a start without an accepted version. They return whether another attempt may succeed.
  Task<bool> apply_copy();
  Task<bool> apply_earlier(etcd::KeyValue rejected);
  Task<> read_copy();
  Task<> keep_copy(Offer accepted);
  /// Returns why the offer was rejected, or nullopt.
  Task<std::optional<Error>> try_offer(Offer offer);
  Task<> guard_gray_releases();
  Task<> guard(GrayRelease gray);

  Subscriber& subscriber_;
  const SubscriptionOptions options_;
  const std::unique_ptr<State> state_;
};

}  // namespace skerry::config
