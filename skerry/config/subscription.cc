// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/subscription.h"

#include <deque>

#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/config/internal/apply_decrypted.h"
#include "skerry/config/internal/local_copy.h"
#include "skerry/config/registry/journal.h"
#include "skerry/config/registry/keys.h"
#include "skerry/config/registry/reports.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/internal/lasting_mirror.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::config {
namespace {

constexpr BackoffPolicy kOfferBackoff{.first = std::chrono::milliseconds(250), .max = std::chrono::seconds(15)};
constexpr std::chrono::seconds kGuardInterval{1};
// The error rate covers this many intervals.
constexpr std::size_t kGuardWindow = 60;
// How far a start goes back through rejected versions.
constexpr int kMaxEarlierVersions = 10;

// The key's state after the update, unless the update has no events.
std::optional<etcd::KeyValue> latest_of(etcd::MirrorUpdate& update) {
  if (!update.key_values.empty()) return std::move(update.key_values.front());
  if (update.events.empty() || update.events.back().type == etcd::Event::Type::kDelete) return std::nullopt;
  return std::move(update.events.back().key_value);
}

// Nobody else may have noticed, so every instance that runs the release judges it.
Task<> abort_if_failing(std::shared_ptr<etcd::Client> client, ConfigKey key, GrayRelease gray, std::string instance) {
  const std::optional<std::string> reason = reason_to_abort(gray, co_await internal::read_statuses(client, key));
  if (!reason) co_return;
  const internal::Plan plan([&](internal::DocumentState state) -> Task<std::optional<internal::Edit>> {
    const std::optional<GrayRelease>& current = state.release.gray;
    if (!current || current->version != gray.version) co_return std::optional<internal::Edit>();
    co_return std::optional(internal::Edit{
        .action = Action::kGrayAbort, .author = instance, .comment = *reason, .source_version = gray.version});
  });
  if (co_await internal::edit_document(client, key, plan)) {
    log::warning("aborted a gray release", {{"key", key.path()}, {"version", gray.version}, {"reason", *reason}});
  }
}

}  // namespace

// Apart from the last three events, used only by the tasks of run(), which share a worker.
struct Subscription::State {
  std::size_t index = 0;
  internal::DocumentState document;
  /// The revisions up to which the two watches are current.
  std::optional<etcd::Revision> value_seen;
  std::optional<etcd::Revision> release_seen;
  /// The value in effect, with encrypted secrets. Meaningful once `has_applied`.
  std::optional<std::string> applied;
  bool has_applied = false;
  std::optional<std::string> last_rejected;
  /// Whether the last rejection may pass without a change of the document.
  bool may_retry = false;
  /// What the file holds, or should hold if it cannot be written.
  std::optional<Offer> copy;
  bool is_copy_failing = false;
  /// Whether the registry may still turn out to have lost the document of the copy.
  bool may_be_lost = true;
  /// Whether the key has been missing ever since the registry lost data.
  bool outlasts_loss = false;
  InstanceStatus status;
  Event changed;
  Event settled;
  /// Written once, before `started` is set.
  bool had_document = false;
  Event loaded;
  Event started;
  Event accepted;

  /// False between the two events of one transaction, when a promotion would look like an abort.
  bool is_consistent() const {
    return value_seen && release_seen && (!document.release.with_value || *value_seen >= document.release_revision);
  }
};

Subscription::Subscription(Subscriber& subscriber, SubscriptionOptions options)
    : subscriber_(subscriber), options_(std::move(options)), state_(std::make_unique<State>()) {
  state_->index = subscriber_.add(options_.key, options_.schema);
}

Subscription::~Subscription() = default;

Task<> Subscription::loaded() { co_await state_->loaded.wait(); }

Task<Subscription::Start> Subscription::started() {
  co_await state_->started.wait();
  if (state_->accepted.is_set()) co_return Start::kAccepted;
  co_return state_->had_document ? Start::kUnusable : Start::kUnknown;
}

Task<> Subscription::accepted() { co_await state_->accepted.wait(); }

Task<> Subscription::run() {
  co_await options_.key.validate();
  Result<> ended = co_await with_scope([this](Scope& scope) -> Task<> {
                     scope.go([this] { return watch_release(); });
                     scope.go([this] { return keep_applied(); });
                     if (subscriber_.options_.count_requests) scope.go([this] { return guard_gray_releases(); });
                     co_await watch_value();
                   }).result();
  if (ended || !options_.is_optional) co_return co_await std::move(ended);
  log::warning("cannot read a configuration from the registry; continuing without it",
               {{"key", options_.key.path()}, {"error", ended.error().message()}});
  state_->accepted.set();
  state_->started.set();
  state_->loaded.set();
}

Task<> Subscription::watch_value() {
  co_await etcd::lasting_mirror(subscriber_.client_, {.keys = etcd::KeyRange::single(options_.key.path())},
                                [this](etcd::MirrorUpdate update) -> Task<> {
                                  const bool is_listing = update.kind == etcd::MirrorUpdate::Kind::kAll;
                                  if (!is_listing && update.events.empty()) co_return;
                                  state_->value_seen = update.revision;
                                  std::optional<etcd::KeyValue> value = latest_of(update);
                                  // A registry that has lost its data does not take the document away. Nor does a later
                                  // listing, after a compaction, in which it is still missing.
                                  state_->outlasts_loss =
                                      is_listing && !value && (update.after_loss || state_->outlasts_loss);
                                  if (!state_->outlasts_loss) state_->document.value = std::move(value);
                                  state_->changed.set();
                                });
}

Task<> Subscription::watch_release() {
  const std::string key = internal::release_key(options_.key);
  const etcd::MirrorHandler take([this](etcd::MirrorUpdate update) -> Task<> {
    if (update.kind == etcd::MirrorUpdate::Kind::kChanges && update.events.empty()) co_return;
    const etcd::KeyValue record = latest_of(update).value_or(etcd::KeyValue());
    state_->release_seen = update.revision;
    state_->document.release = parse_json<internal::Release>(record.value).value_or(internal::Release());
    state_->document.release_revision = record.mod_revision;
    state_->changed.set();
  });
  const Result<> ended =
      co_await etcd::lasting_mirror(subscriber_.client_, {.keys = etcd::KeyRange::single(key)}, take).result();
  // A role that may read only the document itself.
  log::warning("cannot follow gray releases", {{"key", key}, {"error", ended ? "" : ended.error().message()}});
  state_->may_be_lost = false;
  co_await take({});
}

Task<> Subscription::keep_applied() {
  const auto deadline = steady_now() + options_.registry_timeout;
  co_await read_copy();
  while (!state_->is_consistent()) {
    if (!co_await with_deadline(deadline, state_->changed.wait()).result()) break;
    state_->changed.reset();
  }
  for (Backoff backoff(kOfferBackoff);;) {
    state_->changed.reset();
    if (state_->is_consistent()) {
      co_await apply_wanted();
      subscriber_.report(state_->index, state_->status);
      state_->settled.set();
      state_->loaded.set();
    } else if (!state_->has_applied && state_->copy) {
      state_->may_retry = co_await apply_copy();
      if (state_->has_applied) state_->loaded.set();
    }
    state_->started.set();
    if (!state_->may_retry) {
      co_await state_->changed.wait();
    } else {
      (void)co_await with_timeout(backoff.next(), state_->changed.wait()).result();
    }
    if (state_->changed.is_set()) backoff.reset();
  }
}

Task<> Subscription::read_copy() {
  if (options_.copy_file.empty()) co_return;
  Result<Offer> copy = co_await blocking([path = options_.copy_file, source = options_.copy_source] {
                         return internal::read_local_copy(path, source);
                       }).result();
  if (copy) {
    state_->had_document = copy->value.has_value();
    state_->copy = *std::move(copy);
  } else if (copy.error().code() != Code::kNotFound) {
    // Whatever it held, the defaults are probably wrong.
    state_->had_document = copy.error().code() == Code::kDataLoss;
    log::warning("ignoring the copy of a configuration",
                 {{"key", options_.key.path()}, {"error", copy.error().message()}});
  }
}

Task<> Subscription::keep_copy(Offer accepted) {
  const std::optional<Offer>& copy = state_->copy;
  const bool has_file = copy || state_->had_document;
  if (options_.copy_file.empty() || (!accepted.value && !has_file && !options_.copies_absence)) co_return;
  // A value that outlasts a loss of the registry's data keeps its number.
  if (copy && copy->value == accepted.value && accepted.version == 0) accepted.version = copy->version;
  if (copy == accepted && !state_->is_copy_failing) co_return;
  state_->copy = accepted;
  const Result<> written = co_await blocking([path = options_.copy_file, source = options_.copy_source, accepted] {
                             return internal::write_local_copy(path, source, accepted);
                           }).result();
  if (std::exchange(state_->is_copy_failing, !written) || written) co_return;
  log::warning("cannot keep a copy of a configuration for the next start",
               {{"key", options_.key.path()}, {"error", written.error().message()}});
}

Task<bool> Subscription::apply_copy() {
  const Offer copy = *state_->copy;
  const std::optional<Error> refusal = co_await try_offer(copy);
  if (!refusal) {
    log::warning("starting with the last accepted configuration",
                 {{"key", options_.key.path()}, {"version", copy.version}, {"file", options_.copy_file.string()}});
  } else if (!state_->started.is_set()) {
    log::error("cannot use the last accepted configuration",
               {{"key", options_.key.path()}, {"file", options_.copy_file.string()}, {"error", refusal->message()}});
  }
  co_return refusal && refusal->code() != Code::kInvalidArgument;
}

// Reads the key's earlier revisions rather than the history, which holds the authors' texts and needs another role.
Task<bool> Subscription::apply_earlier(etcd::KeyValue rejected) {
  for (int step = 0; step < kMaxEarlierVersions && rejected.mod_revision > rejected.create_revision; ++step) {
    const etcd::Revision revision = rejected.mod_revision - 1;
    const Result<std::optional<etcd::KeyValue>> found =
        co_await subscriber_.client_->get(rejected.key, revision).result();
    if (!found || !*found) co_return !found && etcd::is_transient(found.error());
    rejected = **found;
    internal::DocumentState earlier{.value = rejected};
    const Result<std::optional<etcd::KeyValue>> release =
        co_await subscriber_.client_->get(internal::release_key(options_.key), revision).result();
    if (release && *release) {
      earlier.release = parse_json<internal::Release>((*release)->value).value_or(internal::Release());
    }
    const Offer offer{.value = rejected.value, .version = earlier.version()};
    const std::optional<Error> refusal = co_await try_offer(offer);
    if (refusal && refusal->code() == Code::kInvalidArgument) continue;
    if (refusal) co_return true;
    log::warning("starting with an earlier configuration", {{"key", rejected.key}, {"version", offer.version}});
    co_await keep_copy(offer);
    break;
  }
  co_return false;
}

Task<> Subscription::apply_wanted() {
  const internal::DocumentState document = state_->document;
  const std::optional<GrayRelease>& gray = document.release.gray;
  Offer stable{.value = {}, .version = document.version()};
  if (document.value) stable.value = document.value->value;
  // A deletion leaves a record with a higher version.
  const bool is_lost = state_->may_be_lost && !document.value && state_->had_document && state_->copy &&
                       state_->copy->version > document.release.last_version;
  state_->may_be_lost = is_lost;
  if (is_lost) stable = *state_->copy;
  const bool is_selected = gray && gray->selects(subscriber_.options_.instance, subscriber_.options_.tags);
  const Offer wanted = is_selected ? Offer{.value = document.release.gray_value, .version = gray->version} : stable;
  std::optional<Error> refusal = co_await try_offer(wanted);
  std::optional<Error> stable_refusal = refusal;
  if (refusal && is_selected) stable_refusal = co_await try_offer(stable);
  // Instances that share the file must not start with a gray release that is not meant for them.
  if (!stable_refusal && (refusal || !is_selected)) co_await keep_copy(stable);

  bool may_retry = refusal && refusal->code() != Code::kInvalidArgument;
  if (!state_->has_applied && state_->copy) {
    may_retry |= co_await apply_copy();
  } else if (!state_->has_applied && document.value && stable_refusal->code() == Code::kInvalidArgument) {
    may_retry |= co_await apply_earlier(*document.value);
  }
  state_->may_retry = may_retry;
  if (is_lost && !refusal) {
    refusal = Error::not_found("the registry has lost the document; publish it again, or delete {} and restart",
                               options_.copy_file.string());
  }
  state_->status.revision = document.value_revision();
  state_->status.release_revision = document.release_revision;
  note_refusal(refusal, wanted);
}

void Subscription::note_refusal(const std::optional<Error>& refusal, const Offer& wanted) {
  InstanceStatus& status = state_->status;
  const std::optional<Rejection> before = std::exchange(status.rejected, std::nullopt);
  if (!refusal) return;
  status.rejected = Rejection{.version = wanted.version, .reason = refusal->message()};
  // Not by version, which may arrive after the value itself.
  const bool is_same_value = std::exchange(state_->last_rejected, wanted.value) == wanted.value;
  if (is_same_value && before && before->reason == refusal->message()) return;
  if (options_.on_rejected) {
    options_.on_rejected(refusal->message());
  } else {
    log::error("configuration rejected, keeping the last valid one",
               {{"key", options_.key.path()}, {"error", refusal->message()}});
  }
}

Task<std::optional<Error>> Subscription::try_offer(Offer offer) {
  if (!state_->has_applied || state_->applied != offer.value || options_.is_layer) {
    Task<> applying =
        options_.is_layer ? options_.apply(offer.value) : internal::apply_decrypted(&options_.apply, offer.value, {});
    const Result<> applied = co_await std::move(applying).result();
    if (!applied) co_return std::optional(applied.error());
    // Whoever combines layers knows whether their result has changed.
    if (state_->has_applied && !options_.is_layer) {
      log::info("configuration changed", {{"key", internal::name_of(options_.key)}, {"change", "config"}});
    }
    state_->applied = std::move(offer.value);
    state_->has_applied = true;
    state_->accepted.set();
  }
  state_->status.version = offer.version;
  co_return std::optional<Error>();
}

Task<> Subscription::guard_gray_releases() {
  for (;;) {
    co_await state_->settled.wait();
    state_->settled.reset();
    if (!state_->document.release.gray) continue;
    co_await guard(*state_->document.release.gray);
    InstanceStatus& status = state_->status;
    status.gray_version = 0;
    status.requests = status.errors = 0;
    subscriber_.report(state_->index, status);
  }
}

// Returns when the release ends or changes, or when this instance changes sides, so that counting starts again.
Task<> Subscription::guard(GrayRelease gray) {
  const SubscriberOptions& instance = subscriber_.options_;
  InstanceStatus& status = state_->status;
  const bool on_trial = status.version == gray.version;
  const etcd::Revision revision = state_->document.release_revision;
  std::deque<RequestCounts> window{instance.count_requests()};
  bool has_warned = false;
  for (;;) {
    if (co_await with_timeout(kGuardInterval, state_->settled.wait()).result()) {
      if (state_->document.release_revision != revision || (status.version == gray.version) != on_trial) co_return;
      state_->settled.reset();
    }
    window.push_back(instance.count_requests());
    if (window.size() > kGuardWindow + 1) window.pop_front();
    status.gray_version = gray.version;
    status.requests = window.back().requests - window.front().requests;
    status.errors = window.back().errors - window.front().errors;
    subscriber_.report(state_->index, status);
    // The sum can exceed the limit only if one instance does, so healthy instances need not read the others' reports.
    const bool is_suspect = 100 * static_cast<double>(status.errors) >
                            gray.rollback.max_error_increase * static_cast<double>(status.requests);
    if (!on_trial || !gray.rollback.enabled || !is_suspect) continue;
    const Result<> judged =
        co_await abort_if_failing(subscriber_.client_, options_.key, gray, instance.instance).result();
    if (!judged && !std::exchange(has_warned, true)) {
      log::warning("cannot check a gray release", {{"key", options_.key.path()}, {"error", judged.error().message()}});
    }
  }
}

}  // namespace skerry::config
