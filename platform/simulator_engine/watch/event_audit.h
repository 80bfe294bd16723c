// SPDX-License-Identifier: Apache-2.0
//
// EventAudit follows each event from its outbox through the broker to its handlers, for the checks that none is lost
// and none takes effect twice.
#pragma once

#include <map>
#include <set>
#include <string>

#include "platform/simulator_engine/broker/broker.h"

namespace skerry::platform::simulator {

/// For the text of each row, how many copies have been added or removed.
using RowChanges = std::map<std::string, int>;

/// A statement with its values, by which a handler has changed a table.
struct Effect {
  std::string event;
  std::string statement;
  /// Tells the deliveries of the event apart.
  std::string delivery;
  /// Only for a repeat.
  RowChanges changes = {};
};

class EventAudit {
 public:
  EventAudit(Stage& stage, Broker& broker);

  /// `stored` is the row that a committed transaction has put into the outbox.
  void note_published(const Node& node, const std::string& stored);
  /// An attempt has ended; `is_final` unless it will be repeated. For a task, `group` is its ID.
  void note_attempt(const Node& node, const std::string& group, const std::string& event, bool is_final);

  /// A running task does not know its ID, so the tasks of one trace count as one event with several handlers.
  static std::string tasks_of_trace(const telemetry::TraceId& trace) { return kTasksOfTrace + trace.to_hex(); }
  /// The ID of the event that the running task handles, or empty.
  static std::string current_event();
  Effect effect_of(const Node& node, std::string event, std::string statement);
  bool is_repeat(const Node& node, const Effect& effect) const;
  /// The statement has changed nothing. In a repeat, it may still undo what another one then does again.
  void note_fruitless(const Node& node, const Effect& effect);
  void note_committed(const Node& node, const Effect& effect);

  /// Call it when the system is at rest. It forgets the events so far, which makes the next check cheap.
  void check();

 private:
  static constexpr const char* kTasksOfTrace = "of the trace ";

  struct Handling {
    /// Those that have ended, by node.
    std::map<std::string, int> attempts;
    std::set<std::string> groups;
    /// For each statement, the deliveries that committed it.
    std::map<std::string, std::set<std::string>> effects;
    /// Of all repeats together. Those of an idempotent handler cancel out.
    RowChanges repeated;
  };

  void note_stored(const kafka::Record& record);
  void check_arrival(const kafka::Record& record) const;

  Stage& stage_;
  Broker& broker_;
  bool has_seen_record_ = false;
  /// By ID, the description and the time of the events that have not left their outbox.
  std::map<std::string, std::pair<std::string, std::chrono::system_clock::time_point>> unsent_;
  std::vector<const kafka::Record*> stored_;
  /// By service and ID.
  std::map<std::pair<std::string, std::string>, Handling> handlings_;
  /// Group and ID.
  std::set<std::pair<std::string, std::string>> handled_;
};

}  // namespace skerry::platform::simulator
