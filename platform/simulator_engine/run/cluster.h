// SPDX-License-Identifier: Apache-2.0
//
// Cluster is the supervisor of a simulated system: it starts the nodes' programs, starts them again when they have
// ended, and replaces the instances of a service in a release.
#pragma once

#include <deque>
#include <string>

#include "platform/simulator_engine/run/programs.h"
#include "platform/simulator_engine/stage/database_reader.h"

namespace skerry::platform::simulator {

struct Instance {
  Node* node;
  Program program;
  /// It runs the version of System::release.
  bool is_next = false;
  bool is_wanted = !is_next;
  bool is_stopping = false;
  Instant start_at = {};
  /// Null while it is down.
  std::shared_ptr<Launch> launch = {};
  /// Why its program ended by itself the last time.
  std::string failure = {};

  bool is_ready() const { return launch && launch->ready_since && !is_stopping; }
};

class Cluster {
 public:
  Cluster(Stage& stage, DatabaseReader& reader) : stage_(stage), reader_(reader) {}

  Instance& add(Node& node, Program program, bool is_next = false);
  std::deque<Instance>& instances() { return instances_; }
  /// Starts what should run, and advances the releases. Call it often.
  void supervise();

  /// Each of these keeps the instance down for `outage`.
  void kill(Node& node, Millis outage);
  void cut_power(Machine& machine, Millis outage);
  void stop(Node& node, Millis outage);

  /// Starts one instance of that version, waits until it has been ready for `overlap`, stops one of the other, and so
  /// on.
  void release(const Machine& service, bool to_next, Millis overlap) { releases_[service.name] = {to_next, overlap}; }
  /// What is not as it should be, or empty.
  std::string unsettled() const;

 private:
  struct Release {
    bool to_next;
    Millis overlap;
  };

  Instance& instance_of(const Node& node);
  void start(Instance& instance);
  Task<> run_main(Instance* instance);
  void note_exit(Instance& instance, const Result<>& ended);
  void end(Instance& instance, bool told, Millis outage);
  /// Returns true once the release is complete.
  bool advance(const Machine& service, const Release& release);

  Stage& stage_;
  DatabaseReader& reader_;
  std::deque<Instance> instances_;
  std::map<std::string, Release> releases_;
};

}  // namespace skerry::platform::simulator
