// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/notifier.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "platform/collector/alerts/notify/problem_alerts.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector::alerts {

Notifier::Notifier(NotifierOptions options)
    : options_(std::move(options)),
      lanes_(options_.destinations.size()),
      notifications_(telemetry::current().metrics().counters(
          "skerry_alert_notifications_total", "Notifications by outcome: delivered, or failed after their retries",
          {"receiver", "destination", "outcome"})),
      dropped_(telemetry::current().metrics().counter("skerry_alerts_dropped_total",
                                                      "Reports of alerts that were dropped because too many fire")),
      dispatcher_(options_.settings, options_.destinations) {
  for (const Destination& destination : options_.destinations) {
    notifications_.with({destination.receiver, destination.name, "failed"});
  }
}

Result<> Notifier::restore(const ReportDelay& delay_of) {
  const Result<std::string> saved = options_.file.read();
  if (!saved) return fail(saved.error());
  const std::lock_guard lock(mutex_);
  Result<> restored = saved->empty() ? Result<>() : dispatcher_.restore(*saved, current_timestamp(), delay_of);
  if (!restored) return fail(std::move(restored).error().annotate(options_.file.path()));
  return {};
}

Task<> Notifier::run(std::string external_url) {
  const auto tick = std::min<std::chrono::milliseconds>(options_.settings.evaluation_interval, std::chrono::seconds(1));
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (;;) {
      co_await sleep(tick);
      co_await refresh_calls();
      for (Notification& notification : take_due()) {
        notification.external_url = external_url;
        scope.go([this](Notification due) { return deliver(std::move(due)); }, std::move(notification));
      }
      co_await save();
    }
  });
}

Task<> Notifier::save() {
  {
    const std::lock_guard lock(mutex_);
    if (!dispatcher_.take_change() && !has_save_failed_) co_return;
  }
  ++record_revision_;
  // A cancelled write counts as failed too.
  const bool is_retry = std::exchange(has_save_failed_, true);
  const Result<> saved = co_await blocking([this] {
                           std::unique_lock lock(mutex_);
                           const std::string state = dispatcher_.save();
                           lock.unlock();
                           return options_.file.write(state);
                         }).result();
  has_save_failed_ = !saved;
  if (saved || is_retry) co_return;
  log::warning("cannot record the notifications, so a restart may repeat them", {{"error", saved.error().message()}});
}

Task<> Notifier::refresh_calls() {
  if (!options_.calls || steady_now() < next_calls_refresh_) co_return;
  // The calls only decide between alerts of different services.
  std::set<std::string> services;
  bool firing = false;
  for (const SharedAlert& alert : alerts()) {
    if (!is_generated_alert(alert->labels)) continue;
    services.emplace(alert->labels.get("service"));
    firing = firing || alert->is_firing();
  }
  if (!firing || services.size() < 2) co_return;
  const Result<CallGraph> calls = co_await with_timeout(ContextCache::kSearchTimeout, options_.calls()).result();
  next_calls_refresh_ = steady_now() + 4 * options_.settings.evaluation_interval;
  const std::lock_guard lock(mutex_);
  if (calls) dispatcher_.set_calls(*calls);
}

std::vector<Notification> Notifier::take_due() {
  const std::string dashboard = options_.dashboard_url ? options_.dashboard_url() : "";
  const Timestamp now = current_timestamp();
  std::shared_ptr<const Silences> silences = options_.silences->all();
  const bool is_sender = !options_.is_sender || options_.is_sender();
  if (!is_sender)
    silences = std::make_shared<const Silences>(1, Silence{.id = "all", .matchers = {}, .ends_at = now + 1});
  const std::lock_guard lock(mutex_);
  if (!std::exchange(was_sender_, is_sender) && is_sender) dispatcher_.repeat_all(now);
  std::vector<Notification> due = dispatcher_.due(*silences, now);
  if (dashboard.empty()) return due;
  for (Notification& notification : due) {
    for (SharedAlert& alert : notification.alerts) {
      if (is_problem_alert(alert->labels)) continue;
      Alert linked = *alert;
      if (linked.annotations.get("url").empty())
        linked.annotations.set("url", fmt::format("{}/#/alerts/{}", dashboard, fingerprint_of(alert->labels)));
      if (is_generated_alert(alert->labels))
        linked.annotations.set(kVictimsAnnotation,
                               fmt::format("{}", fmt::join(dispatcher_.victims_of(*alert, now), ", ")));
      alert = std::make_shared<const Alert>(std::move(linked));
    }
  }
  return due;
}

Task<> Notifier::deliver(Notification notification) {
  bool delivered = false;
  const Defer report([&] { finish(notification, delivered); });
  const Destination& destination = options_.destinations[notification.destination];
  Lane& lane = lanes_[notification.destination];
  std::erase_if(lane.rule_turns, [](const auto& element) { return element.second.use_count() == 1; });
  const auto rule = lane.rule_turns.try_emplace(notification.rule(), std::make_shared<Mutex>()).first->second;
  std::vector<Mutex::Guard> turns;
  Backoff backoff(kDeliveryBackoff);
  for (int attempts = 1;; ++attempts) {
    if (turns.empty()) {
      turns.push_back(co_await rule->lock());
      turns.push_back(co_await lane.turn.lock());
    }
    if (attempts == 1)
      notification.contexts = co_await options_.contexts->of(notification.alerts, kMaxSearchesPerNotification);
    // What a host saw while it was cut off is no news once it is back.
    if (options_.is_sender && !options_.is_sender() && notification.is_firing()) co_return;
    const Result<> sent = co_await attempt(&notification).result();
    delivered = sent.has_value();
    note_outcome(notification.destination, sent);
    if (delivered) break;
    const Error& error = sent.error();
    // The refusal of one message, unlike an outage, is no reason for the others to wait.
    const bool is_refused = error.code() == Code::kAborted;
    if (is_refused) turns.clear();
    const bool transient = is_refused || error.code() == Code::kUnavailable || error.code() == Code::kDeadlineExceeded;
    if (!transient || attempts == kMaxDeliveryAttempts) {
      log::error("cannot deliver a notification; it is tried again after the group interval",
                 {{"receiver", destination.receiver},
                  {"destination", destination.name},
                  {"attempts", attempts},
                  {"error", error.message()}});
      break;
    }
    if (attempts == 1) {
      log::warning("cannot deliver a notification; retrying",
                   {{"receiver", destination.receiver}, {"destination", destination.name}, {"error", error.message()}});
    }
    co_await sleep(std::min(retry_after(error).value_or(backoff.next()), kDeliveryBackoff.max));
  }
  notifications_.with({destination.receiver, destination.name, delivered ? "delivered" : "failed"}).increment();
}

Task<> Notifier::attempt(const Notification* notification) {
  const Destination& destination = options_.destinations[notification->destination];
  auto& attempts = lanes_[notification->destination].attempts;
  if (destination.max_per_minute > 0) {
    if (attempts.size() == destination.max_per_minute) {
      co_await sleep_until(attempts.front() + std::chrono::seconds(61));
      attempts.pop_front();
    }
    attempts.push_back(steady_now());
  }
  co_await with_timeout(kDeliveryTimeout, destination.send(notification));
}

void Notifier::finish(const Notification& notification, bool delivered) {
  const std::lock_guard lock(mutex_);
  dispatcher_.finish(notification, delivered, current_timestamp());
}

void Notifier::note_outcome(std::size_t destination, const Result<>& sent) {
  const std::lock_guard lock(mutex_);
  failures_.erase(destination);
  if (!sent) failures_[destination] = {sent.error().message(), steady_now()};
}

std::string Notifier::failure() const {
  const std::lock_guard lock(mutex_);
  for (const auto& [index, latest] : failures_) {
    const Destination& destination = options_.destinations[index];
    if (steady_now() - latest.second < kFailureMemory)
      return fmt::format("{} of the receiver {}: {}", destination.name, destination.receiver, latest.first);
  }
  return {};
}

std::string Notifier::record() const {
  const std::lock_guard lock(mutex_);
  return dispatcher_.save();
}

Result<> Notifier::adopt(std::string_view record) {
  const std::lock_guard lock(mutex_);
  return dispatcher_.adopt(record, current_timestamp());
}

std::size_t Notifier::put(std::vector<Alert> alerts) {
  const Timestamp now = current_timestamp();
  std::size_t dropped = 0;
  const std::lock_guard lock(mutex_);
  for (Alert& alert : alerts) {
    const std::string name(alert.labels.get(kAlertNameLabel));
    if (dispatcher_.put(std::move(alert), now)) continue;
    ++dropped;
    if (steady_now() < next_drop_warning_) continue;
    next_drop_warning_ = steady_now() + std::chrono::minutes(1);
    log::warning("alerts are dropped because too many fire; aggregate their rule, or raise telemetry.alerts.max_alerts",
                 {{"alertname", name}});
  }
  dropped_.add(static_cast<double>(dropped));
  return dropped;
}

std::vector<SharedAlert> Notifier::alerts() const {
  const std::lock_guard lock(mutex_);
  return dispatcher_.alerts();
}

std::vector<SharedAlert> Notifier::unrepeated_alerts() {
  const std::lock_guard lock(mutex_);
  return dispatcher_.unrepeated_alerts(current_timestamp());
}

std::vector<AlertStatus> Notifier::statuses() {
  const std::lock_guard lock(mutex_);
  return dispatcher_.statuses(*options_.silences->all(), current_timestamp());
}

}  // namespace skerry::platform::collector::alerts
