// SPDX-License-Identifier: Apache-2.0
//
// EventAudit follows each event from its outbox through the broker to its handlers, for the checks that none is lost
// and none takes effect twice.
#pragma once

#include <map>
#include <set>
#include <string>

#include "platform/simulator/broker/broker.h"

namespace skerry::platform::simulator {

/// A statement with its values, by which a handler has changed a table.
struct Effect {
  std::string event;
  std::string statement;
  /// Tells the deliveries of the event apart.
  std::string delivery;
};

class EventAudit {
 public:
  EventAudit(Stage& stage, Broker& broker);

  /// `stored` is the row that a committed transaction has put into the outbox.
  void note_published(const Node& node, const std::string& stored);
  /// An attempt has ended; `is_final` unless it will be repeated.
  void note_attempt(const Node& node, const std::string& group, const std::string& event, bool is_final);

  /// The ID of the event that the running task handles, or empty.
  static std::string current_event();
  Effect effect_of(const Node& node, std::string event, std::string statement);
  bool is_repeat(const Node& node, const Effect& effect) const;
  void note_committed(const Node& node, const Effect& effect);

  /// Call it when the system is at rest. It forgets the events so far, which makes the next check cheap.
  void check();

 private:
  struct Handling {
    int attempts = 0;
    std::set<std::string> groups;
    /// For each statement, the deliveries that committed it.
    std::map<std::string, std::set<std::string>> effects;
  };

  void note_stored(const kafka::Record& record);
  void check_arrival(const kafka::Record& record) const;

  Stage& stage_;
  Broker& broker_;
  /// By ID, a description of the events that have not left their outbox.
  std::map<std::string, std::string> unsent_;
  std::vector<const kafka::Record*> stored_;
  /// By service and ID.
  std::map<std::pair<std::string, std::string>, Handling> handlings_;
  /// Group and ID.
  std::set<std::pair<std::string, std::string>> handled_;
};

}  // namespace skerry::platform::simulator
