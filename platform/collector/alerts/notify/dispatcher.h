// SPDX-License-Identifier: Apache-2.0
//
// Dispatcher decides what to notify, as Alertmanager does: it routes alerts, groups them, leaves out the silenced and
// the inhibited, and compares each group with what a destination has last been told. Because it compares states instead
// of queueing events, a failed delivery loses nothing. It uses no clock and does no I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/notify/inhibitor.h"
#include "platform/collector/alerts/notify/notification.h"
#include "platform/collector/alerts/notify/silences.h"

namespace skerry::platform::collector::alerts {

/// Beyond AlertSettings::max_alerts, a reserve takes the alerts of each name that has fewer than kFewAlerts.
inline constexpr std::size_t kReservedAlerts = 2000;
inline constexpr std::size_t kFewAlerts = 100;
/// The number of notifications that are handed out for one destination and not yet finished. A rule gets another
/// place only while it has fewer than are free. Further groups wait, and are looked at again after kCongestionDelay.
inline constexpr std::size_t kMaxPendingNotifications = 100;
inline constexpr std::chrono::milliseconds kCongestionDelay{10'000};
/// How long a resolved alert is kept, and how long its resolution is tried at a destination that fails.
inline constexpr std::chrono::minutes kResolvedRetention{15};
inline constexpr std::chrono::hours kMaxResolvedDelay{24};
/// After a restart, a notified alert counts as resolved unless its rule reports it within this time, or within its
/// ReportDelay if that is longer.
inline constexpr std::chrono::minutes kRestoredAlertTimeout{5};
/// Returns how long the rule of an alert may take to report it after a restart, or 0 if no rule has that name.
using ReportDelay = std::function<std::chrono::milliseconds(std::string_view alert_name)>;
/// The receiver that is used if none is configured.
inline constexpr std::string_view kLogReceiver = "log";

/// A firing alert, as Alertmanager's API shows it.
struct AlertStatus {
  struct Membership {
    std::string key;
    std::string receiver;
    Labels labels;
    /// The time intervals because of which the group's route sends nothing at present.
    std::vector<std::string> muted_by = {};
  };
  SharedAlert alert;
  std::vector<Membership> groups;
  std::vector<std::string> silenced_by;
  SharedAlert inhibited_by;
};

/// Not thread-safe.
class Dispatcher {
 public:
  /// Precondition: the settings are valid.
  Dispatcher(const AlertSettings& settings, std::vector<Destination> destinations);
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  /// Adds, updates or resolves an alert. Returns false if it is dropped for lack of room.
  bool put(Alert alert, Timestamp now);
  void set_calls(const CallGraph& calls) { inhibitor_.set_calls(calls); }
  /// Returns the notifications to send now. Each must be passed to finish().
  std::vector<Notification> due(const Silences& silences, Timestamp now);
  void finish(const Notification& notification, bool delivered, Timestamp now);

  /// The firing and the recently resolved alerts.
  std::vector<SharedAlert> alerts() const;
  /// The same without the generated alerts that repeat a problem.
  std::vector<SharedAlert> unrepeated_alerts(Timestamp now);
  /// The other services whose generated alerts this one inhibits, as of the last call of due().
  std::set<std::string> victims_of(const Alert& source, Timestamp now) const;
  std::vector<AlertStatus> statuses(const Silences& silences, Timestamp now);

  /// Returns whether the record of notified alerts has changed since the last call.
  bool take_change();
  /// Returns what has been notified, as JSON for restore().
  std::string save() const;
  Result<> restore(std::string_view saved, Timestamp now, const ReportDelay& delay_of = nullptr);
  /// Takes the record of another dispatcher. Its alerts that do not fire here end now.
  Result<> adopt(std::string_view saved, Timestamp now);
  /// Makes all that fires due again, for when another dispatcher may have told the destinations something else.
  void repeat_all(Timestamp now);

 private:
  struct Route {
    std::string key = "{}";
    std::string receiver = {};
    std::vector<Matcher> matchers = {};
    std::vector<std::string> group_by = {std::string(kAlertNameLabel), "service"};
    std::chrono::milliseconds group_wait = std::chrono::seconds(30);
    std::chrono::milliseconds group_interval = std::chrono::minutes(5);
    std::chrono::milliseconds repeat_interval = std::chrono::hours(4);
    bool continues = false;
    std::vector<Route> routes = {};
    std::vector<std::string> mute_times = {};
    std::vector<std::string> active_times = {};
  };
  /// What one destination knows of a group.
  struct Sent {
    std::set<std::string> firing;
    /// Of the last notification, or 0 if none of its alerts was firing.
    Timestamp time = 0;
    bool pending = false;
    /// The recipients of the last notification, if it reached only some.
    std::set<std::string> reached = {};
  };
  struct Group {
    const Route* route = nullptr;
    Labels labels;
    Timestamp next_flush = 0;
    /// Fingerprints.
    std::set<std::string> members = {};
    std::map<std::size_t, Sent> sent = {};
    /// The last flush at which the route's times held everything back.
    Timestamp last_muted = 0;
  };
  struct Entry {
    SharedAlert alert;
    std::set<std::string> groups = {};
    /// The annotations are those from before a restart.
    bool is_restored = false;
  };

  static Route make_route(const AlertRoute& settings, Route inherited);
  Result<> read_record(std::string_view saved, Timestamp now, const ReportDelay& delay_of, bool is_foreign);
  bool has_room_for(const std::string& name) const;
  bool join_groups(const Route& route, const std::string& fingerprint, Entry& entry, Timestamp now);
  std::vector<std::string> muted_by(const Route& route, Timestamp now) const;
  void expire_alerts(Timestamp now);
  void flush(const std::string& key, Group& group, const Silences& silences, Timestamp now,
             std::vector<Notification>& notifications);
  std::vector<SharedAlert> news_for(std::size_t destination, Group& group, const std::vector<std::string>& audible,
                                    Timestamp now);
  std::string destination_id(std::size_t index) const;

  const std::vector<Destination> destinations_;
  const std::size_t max_alerts_;
  const std::vector<NamedTimeIntervals> time_intervals_;
  /// For each destination, the rules of its pending notifications.
  std::vector<std::multiset<std::string>> pending_;
  Route root_;
  Inhibitor inhibitor_;
  /// By fingerprint.
  std::map<std::string, Entry> alerts_;
  std::map<std::string, std::size_t> counts_by_name_;
  std::map<std::string, Group> groups_;
  bool has_changed_ = false;
};

}  // namespace skerry::platform::collector::alerts
