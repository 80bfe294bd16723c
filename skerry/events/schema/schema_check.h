// SPDX-License-Identifier: Apache-2.0
//
// SchemaCheck refuses to publish an event whose schema has changed in a way that breaks a recorded subscriber, and
// records the schemas of its bus (skerry/events/schemas.h).
//
// Only a version that the service has never published to the topic is judged. A recorded version stays accepted, so
// neither a rollback nor a subscriber's deployment stops a publisher. The outbox must work without Kafka, so events
// pass unchecked while the record cannot be read.
//
// A subscriber's version stays recorded while a member of its group has it. Each consumer names its version in its
// client id, and after a rebalance the members remove the versions that the group's description lacks. Thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/sync.h"
#include "skerry/events/publish.h"
#include "skerry/events/schema/schema_topic.h"
#include "skerry/kafka/properties.h"

namespace skerry::events::internal {

/// Returns an error if the publisher's new schema breaks one of the subscribers in `entries`, which are oldest first.
Result<> judge_schema(const std::vector<SchemaEntry>& entries, const SchemaEntry& published);

/// Returns why `reader` does not get all its fields from `writer`. An optional field counts only if a publisher in
/// `entries` has sent it.
std::vector<std::string> schema_mismatches(const std::vector<SchemaEntry>& entries, const SchemaEntry& writer,
                                           const SchemaEntry& reader);

/// True if `skerry.schema.allow` names the type, or `skerry.schema.check` is false.
bool is_unchecked_type(const kafka::Properties& properties, const std::string& type);

class SchemaCheck {
 public:
  /// Reads the admin client's `skerry.schema.*` properties. The clients must outlive the check.
  static Result<std::unique_ptr<SchemaCheck>> create(kafka::Producer& producer, kafka::Admin& admin,
                                                     std::string source);

  /// Waits for Kafka only for a version that it has not accepted before. FAILED_PRECONDITION for a breaking change.
  Task<> check(const OutgoingEvent& event);
  /// Records the schemas that check() accepts, until cancelled.
  Task<> run();
  /// Adds the version of one group's schemas to the client id of its consumer. Call before DatabaseCheck::label.
  void label(kafka::ConnectionOptions& connection, const std::vector<SchemaEntry>& subscribed) const;
  /// Records one group's schemas, and brings the group's versions up to date whenever it is `assigned`, until
  /// cancelled.
  Task<> follow(std::vector<SchemaEntry> subscribed, Channel<bool> assigned);
  /// Records the accepted schemas of a bus that only publishes and never runs. Logs a failure.
  Task<> record_unless_running();
  /// True if the event's source has recorded a version that adds the event's fields to those of `reader`. UNAVAILABLE
  /// while that cannot be known yet. The arguments must outlive the task.
  Task<bool> is_of_extended_type(const EventSchema* reader, const kafka::Record* record, const CloudEvent* event);

 private:
  using Clock = std::chrono::steady_clock;
  using Version = std::pair<const EventSchema*, std::string>;  // with the topic

  SchemaCheck(kafka::Producer& producer, kafka::Admin& admin, std::string source);
  Task<> check_version(Version version, bool allowed);
  /// Requires the lock. True if the verdict needs a record that is newer than the one in memory.
  bool needs_reading(const SchemaEntry& published) const;
  /// Reads the record, unless another task has done so since `asked_at`.
  Task<> read(Clock::time_point asked_at);
  Task<std::vector<SchemaRecord>> fetch();
  /// Returns the records of the group's other versions.
  Task<std::vector<SchemaRecord>> record_subscriptions(std::vector<SchemaEntry> subscribed, bool joined);
  Task<> retire(std::vector<SchemaRecord> others, std::string own_version);
  Task<std::set<std::string>> running_versions(std::string group);
  Task<> check_late();
  Task<> record_accepted();
  /// Logs the first failure, and returns the time until the next attempt.
  std::chrono::seconds note_failure(const Error& error);

  const SchemaTopic topic_;
  kafka::Admin& admin_;
  const std::string source_;
  bool enabled_ = true;
  Mutex reading_;
  const Channel<bool> wake_{1};

  mutable std::mutex mutex_;
  std::optional<std::vector<SchemaEntry>> entries_;
  std::vector<SchemaRecord> records_;  // what entries_ was made of
  Clock::time_point read_at_ = {};
  bool in_outage_ = false;  // the last read failed for want of a broker
  // At most one for each event type and topic of the program.
  std::set<Version> accepted_;
  // What was published before the record could be read, and whether it may break subscribers.
  std::map<Version, bool> unchecked_;
  std::vector<SchemaEntry> unrecorded_;
  bool running_ = false;
  // After a failure: publishers do not wait for Kafka before this time.
  Clock::time_point retry_at_ = {};
  bool warned_ = false;
};

}  // namespace skerry::events::internal
