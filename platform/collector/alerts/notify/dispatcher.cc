// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/dispatcher.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/notify/problem_alerts.h"
#include "platform/collector/alerts/prometheus_values.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr Timestamp span_of(std::chrono::milliseconds duration) { return duration.count(); }

}  // namespace

Dispatcher::Dispatcher(const AlertSettings& settings, std::vector<Destination> destinations)
    : destinations_(std::move(destinations)),
      max_alerts_(settings.max_alerts),
      time_intervals_(settings.time_intervals),
      pending_(destinations_.size()),
      inhibitor_(settings) {
  Route defaults;
  defaults.receiver = settings.receivers.empty() ? std::string(kLogReceiver) : settings.receivers.front().name;
  root_ = make_route(settings.route, std::move(defaults));
}

Dispatcher::Route Dispatcher::make_route(const AlertRoute& settings, Route inherited) {
  Route route = std::move(inherited);
  if (!settings.receiver.empty()) route.receiver = settings.receiver;
  route.group_by = settings.group_by.value_or(route.group_by);
  route.group_wait = settings.group_wait.value_or(route.group_wait);
  route.group_interval = settings.group_interval.value_or(route.group_interval);
  route.repeat_interval = settings.repeat_interval.value_or(route.repeat_interval);
  route.continues = settings.continue_;
  route.mute_times = settings.mute_time_intervals;
  route.active_times = settings.active_time_intervals;
  std::vector<Route> children;
  std::map<std::string, int> uses;
  for (const AlertRoute& child : settings.routes) {
    Route base = route;
    base.matchers = parse_alert_matchers(child.matchers).value();
    base.key += "/" + matchers_text(base.matchers);
    // Siblings with the same matchers must not share their groups.
    if (const int earlier = uses[base.key]++; earlier > 0) base.key += "#" + std::to_string(earlier);
    children.push_back(make_route(child, std::move(base)));
  }
  route.routes = std::move(children);
  return route;
}

bool Dispatcher::has_room_for(const std::string& name) const {
  if (alerts_.size() < max_alerts_) return true;
  const auto count = counts_by_name_.find(name);
  return alerts_.size() - max_alerts_ < kReservedAlerts &&
         (count == counts_by_name_.end() || count->second < kFewAlerts);
}

bool Dispatcher::put(Alert alert, Timestamp now) {
  const std::string fingerprint = fingerprint_of(alert.labels);
  auto found = alerts_.find(fingerprint);
  if (found == alerts_.end()) {
    const std::string name(alert.labels.get(kAlertNameLabel));
    if (!has_room_for(name)) return false;
    ++counts_by_name_[name];
    found = alerts_.emplace(fingerprint, Entry()).first;
  }
  Entry& entry = found->second;
  const bool was_firing = entry.alert != nullptr && entry.alert->is_firing();
  if (was_firing) alert.starts_at = std::min(alert.starts_at, entry.alert->starts_at);
  // A rule has no annotations for an alert that only keep_firing_for has held since a restart.
  entry.is_restored = entry.is_restored && was_firing && alert.annotations.empty();
  if (entry.is_restored) alert.annotations = entry.alert->annotations;
  entry.alert = std::make_shared<const Alert>(std::move(alert));
  if (!was_firing) join_groups(root_, fingerprint, entry, now);
  if (was_firing != entry.alert->is_firing() && is_problem_alert(entry.alert->labels)) {
    for (const std::string& key : entry.groups) groups_.at(key).next_flush = now;
  }
  return true;
}

bool Dispatcher::join_groups(const Route& route, const std::string& fingerprint, Entry& entry, Timestamp now) {
  const Labels& labels = entry.alert->labels;
  if (!matches_all(route.matchers, labels)) return false;
  bool routed = false;
  for (const Route& child : route.routes) {
    if (!join_groups(child, fingerprint, entry, now)) continue;
    routed = true;
    if (!child.continues) break;
  }
  if (routed) return true;
  Labels shared;
  for (const std::string& name : route.group_by) shared.set(name, labels.get(name));
  if (std::ranges::find(route.group_by, "...") != route.group_by.end() || is_problem_alert(labels)) shared = labels;
  const std::string key = route.key + ":" + shared.to_string();
  Group& group = groups_.try_emplace(key, Group{&route, shared, now + span_of(route.group_wait)}).first->second;
  group.members.insert(fingerprint);
  entry.groups.insert(key);
  return true;
}

std::vector<std::string> Dispatcher::muted_by(const Route& route, Timestamp now) const {
  const auto is_now = [&](const std::string& name) {
    const std::chrono::sys_seconds time{std::chrono::seconds(now / 1000)};
    return std::ranges::find(time_intervals_, name, &NamedTimeIntervals::name)->contains(time);
  };
  std::vector<std::string> names;
  if (std::ranges::none_of(route.active_times, is_now)) names = route.active_times;
  std::ranges::copy_if(route.mute_times, std::back_inserter(names), is_now);
  return names;
}

void Dispatcher::expire_alerts(Timestamp now) {
  for (auto& [fingerprint, entry] : alerts_) {
    if (!entry.alert->is_firing() || entry.alert->expires_at == 0 || now < entry.alert->expires_at) continue;
    Alert resolved = *entry.alert;
    resolved.resolved_at = resolved.expires_at;
    entry.alert = std::make_shared<const Alert>(std::move(resolved));
  }
  const Timestamp retention = alerts_.size() >= max_alerts_ ? 0 : span_of(kResolvedRetention);
  std::erase_if(alerts_, [&](const auto& element) {
    const Alert& alert = *element.second.alert;
    if (alert.is_firing() || !element.second.groups.empty() || now - alert.resolved_at < retention) return false;
    if ((is_generated_alert(alert.labels) || is_problem_alert(alert.labels)) &&
        now - alert.resolved_at < span_of(inhibitor_.longest_lag()))
      return false;
    const auto count = counts_by_name_.find(std::string(alert.labels.get(kAlertNameLabel)));
    if (--count->second == 0) counts_by_name_.erase(count);
    return true;
  });
}

std::vector<Notification> Dispatcher::due(const Silences& silences, Timestamp now) {
  expire_alerts(now);
  std::vector<Notification> notifications;
  bool has_sources = false;
  for (auto& [key, group] : groups_) {
    // The clock may have been set back.
    const Timestamp longest_wait = span_of(std::max(group.route->group_wait, group.route->group_interval));
    group.next_flush = std::min(group.next_flush, now + longest_wait);
    if (now < group.next_flush) continue;
    if (!std::exchange(has_sources, true)) inhibitor_.set_sources(alerts());
    flush(key, group, silences, now, notifications);
  }
  std::erase_if(groups_, [](const auto& element) { return element.second.members.empty(); });
  return notifications;
}

void Dispatcher::flush(const std::string& key, Group& group, const Silences& silences, Timestamp now,
                       std::vector<Notification>& notifications) {
  std::vector<std::string> audible;
  for (const std::string& fingerprint : group.members) {
    const Alert& alert = *alerts_.at(fingerprint).alert;
    if (alert.is_firing() && silenced_by(silences, alert.labels, now).empty() && !inhibitor_.inhibited_by(alert, now)) {
      audible.push_back(fingerprint);
    }
  }
  const bool is_muted = !muted_by(*group.route, now).empty();
  if (is_muted) group.last_muted = now;
  bool congested = false;
  for (std::size_t i = 0; i < destinations_.size(); ++i) {
    if (is_muted || destinations_[i].receiver != group.route->receiver || group.sent[i].pending) continue;
    std::vector<SharedAlert> news = news_for(i, group, audible, now);
    const bool is_catch_up = news.empty() && !group.sent[i].reached.empty();
    if (is_catch_up) {
      for (const std::string& fingerprint : audible) news.push_back(alerts_.at(fingerprint).alert);
    }
    if (news.empty()) continue;
    Notification notification{i, group.route->receiver, key, group.labels, std::move(news)};
    if (pending_[i].count(notification.rule()) >= kMaxPendingNotifications - pending_[i].size()) {
      congested = true;
      continue;
    }
    pending_[i].insert(notification.rule());
    group.sent[i].pending = true;
    notification.is_catch_up = is_catch_up;
    if (is_catch_up) notification.reached = group.sent[i].reached;
    notifications.push_back(std::move(notification));
  }
  const auto any_destination = [&](const auto& condition) {
    return std::ranges::any_of(group.sent, [&](const auto& element) { return condition(element.second); });
  };
  std::erase_if(group.members, [&](const std::string& fingerprint) {
    Entry& entry = alerts_.at(fingerprint);
    if (entry.alert->is_firing()) return false;
    if (any_destination([&](const Sent& sent) { return sent.pending || sent.firing.contains(fingerprint); }))
      return false;
    entry.groups.erase(key);
    return true;
  });
  // A group that nobody has heard of, because it is muted or has to wait, does not sit out a whole interval.
  const bool known = any_destination([](const Sent& sent) { return sent.pending || !sent.firing.empty(); });
  const Route& route = *group.route;
  group.next_flush =
      now + span_of(known && !congested ? route.group_interval : std::min(route.group_wait, route.group_interval));
  if (congested) group.next_flush = std::min(group.next_flush, now + span_of(kCongestionDelay));
}

std::vector<SharedAlert> Dispatcher::news_for(std::size_t destination, Group& group,
                                              const std::vector<std::string>& audible, Timestamp now) {
  Sent& sent = group.sent[destination];
  std::vector<SharedAlert> news;
  bool changed = !audible.empty() && (sent.time == 0 || now - sent.time >= span_of(group.route->repeat_interval));
  for (const std::string& fingerprint : audible) {
    changed = changed || !sent.firing.contains(fingerprint);
    news.push_back(alerts_.at(fingerprint).alert);
  }
  // Whoever was told of an alert learns of its end, even if it has been muted since.
  const std::size_t forgotten = std::erase_if(sent.firing, [&](const std::string& fingerprint) {
    const SharedAlert& alert = alerts_.at(fingerprint).alert;
    if (alert->is_firing()) return false;
    const Timestamp delay = now - std::max(alert->resolved_at, group.last_muted);
    if (!destinations_[destination].send_resolved || delay > span_of(kMaxResolvedDelay)) return true;
    news.push_back(alert);
    changed = true;
    return false;
  });
  if (forgotten > 0) has_changed_ = true;
  if (!changed) news.clear();
  return news;
}

void Dispatcher::finish(const Notification& notification, bool delivered, Timestamp now) {
  auto& pending = pending_[notification.destination];
  pending.erase(pending.find(notification.rule()));
  Sent& sent = groups_.at(notification.group_key).sent[notification.destination];
  sent.pending = false;
  if (!delivered && notification.reached.empty()) return;
  sent.reached = delivered ? std::set<std::string>() : notification.reached;
  if (notification.is_catch_up) return;
  has_changed_ = true;
  // A resolution closes the incident of the whole group, so an alert that was only muted has to open it again.
  sent.time = notification.is_firing() ? now : 0;
  for (const SharedAlert& alert : notification.alerts) {
    if (alert->is_firing()) {
      sent.firing.insert(fingerprint_of(alert->labels));
    } else {
      sent.firing.erase(fingerprint_of(alert->labels));
    }
  }
}

std::vector<SharedAlert> Dispatcher::alerts() const {
  std::vector<SharedAlert> all;
  for (const auto& element : alerts_) all.push_back(element.second.alert);
  return all;
}

std::vector<SharedAlert> Dispatcher::unrepeated_alerts(Timestamp now) {
  std::vector<SharedAlert> all = alerts();
  inhibitor_.set_sources(all);
  std::erase_if(all, [&](const SharedAlert& one) { return one->is_firing() && inhibitor_.problem_behind(*one, now); });
  return all;
}

std::set<std::string> Dispatcher::victims_of(const Alert& source, Timestamp now) const {
  std::set<std::string> victims;
  for (const auto& element : alerts_) {
    const Alert& alert = *element.second.alert;
    if (!alert.is_firing() || !is_generated_alert(alert.labels)) continue;
    const SharedAlert cause = inhibitor_.inhibited_by(alert, now);
    if (cause && cause->labels == source.labels) victims.emplace(alert.labels.get("service"));
  }
  victims.erase(std::string(source.labels.get("service")));
  return victims;
}

std::vector<AlertStatus> Dispatcher::statuses(const Silences& silences, Timestamp now) {
  expire_alerts(now);
  inhibitor_.set_sources(alerts());
  std::vector<AlertStatus> all;
  for (const auto& [fingerprint, entry] : alerts_) {
    const Alert& alert = *entry.alert;
    if (!alert.is_firing()) continue;
    all.push_back({entry.alert, {}, silenced_by(silences, alert.labels, now), inhibitor_.inhibited_by(alert, now)});
    for (const std::string& key : entry.groups) {
      const Group& group = groups_.at(key);
      all.back().groups.push_back({key, group.route->receiver, group.labels, muted_by(*group.route, now)});
    }
  }
  return all;
}

std::string Dispatcher::destination_id(std::size_t index) const {
  return destinations_[index].receiver + "/" + destinations_[index].name;
}

bool Dispatcher::take_change() { return std::exchange(has_changed_, false); }

std::string Dispatcher::save() const {
  JsonWriter json;
  const auto write = [&json](const Alert& alert) {
    write_labels(json.begin_object(), "labels", alert.labels);
    write_labels(json, "annotations", alert.annotations);
    json.key("startsAt").value(rfc3339(alert.starts_at)).key("endsAt").value(rfc3339(alert.resolved_at));
    if (alert.expires_at != 0) json.key("expiresAt").value(rfc3339(alert.expires_at));
    json.key("generatorURL").value(alert.generator_url).end_object();
  };
  json.begin_array();
  for (const auto& [key, group] : groups_) {
    for (const auto& [destination, sent] : group.sent) {
      if (sent.firing.empty()) continue;
      json.begin_object().key("group").value(key).key("destination").value(destination_id(destination));
      json.key("time").value(rfc3339(sent.time)).key("alerts").begin_array();
      for (const std::string& fingerprint : sent.firing) write(*alerts_.at(fingerprint).alert);
      json.end_array().end_object();
    }
  }
  // A problem that has ended still explains the burn rates, which lag behind it.
  for (const auto& [fingerprint, entry] : alerts_) {
    if (entry.alert->is_firing() || !is_problem_alert(entry.alert->labels)) continue;
    json.begin_object().key("group").value("").key("alerts").begin_array();
    write(*entry.alert);
    json.end_array().end_object();
  }
  json.end_array();
  return std::move(json).text();
}

Result<> Dispatcher::restore(std::string_view saved, Timestamp now, const ReportDelay& delay_of) {
  return read_record(saved, now, delay_of, false);
}

Result<> Dispatcher::adopt(std::string_view saved, Timestamp now) {
  Result<> read = read_record(saved, now, nullptr, true);
  repeat_all(now);
  has_changed_ = true;
  return read;
}

void Dispatcher::repeat_all(Timestamp now) {
  for (auto& [key, group] : groups_) {
    group.next_flush = now;
    for (auto& element : group.sent) element.second.time = 0;
  }
}

Result<> Dispatcher::read_record(std::string_view saved, Timestamp now, const ReportDelay& delay_of, bool is_foreign) {
  const Result<SettingsDocument> document = SettingsDocument::from_json(saved, kMaxStateFileBytes);
  if (!document) return fail(document.error());
  for (const SettingValue& record : document->root().elements()) {
    for (const SettingValue& field : record["alerts"].elements()) {
      const Labels labels = read_labels(field["labels"]);
      const Timestamp delay = delay_of ? span_of(delay_of(labels.get(kAlertNameLabel))) : 0;
      const Timestamp timeout = std::max(span_of(kRestoredAlertTimeout), delay);
      const Alert alert{.labels = labels,
                        .annotations = read_labels(field["annotations"]),
                        .starts_at = read_time(field["startsAt"], now),
                        .resolved_at = read_time(field["endsAt"]),
                        .expires_at = is_foreign ? now : std::max(now + timeout, read_time(field["expiresAt"])),
                        .generator_url = field["generatorURL"].text()};
      if (Result<> valid = document->check(); !valid) return valid;
      const auto known = alerts_.find(fingerprint_of(labels));
      const bool fires_here = known != alerts_.end() && known->second.alert->is_firing();
      if (!fires_here && put(alert, now)) alerts_.at(fingerprint_of(labels)).is_restored = true;
      // The routes and receivers may have changed.
      const auto group = groups_.find(record["group"].text());
      if (group == groups_.end() || !group->second.members.contains(fingerprint_of(alert.labels))) continue;
      for (std::size_t i = 0; i < destinations_.size(); ++i) {
        if (destination_id(i) != record["destination"].text()) continue;
        if (destinations_[i].receiver != group->second.route->receiver) continue;
        group->second.sent[i].firing.insert(fingerprint_of(alert.labels));
        group->second.sent[i].time = read_time(record["time"]);
      }
    }
  }
  return document->check();
}

}  // namespace skerry::platform::collector::alerts
