// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/schema/schema_check.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/events/subscriber/data_fit.h"
#include "skerry/kafka/admin.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

// These limit how long a publisher, or a bus that is stopping, waits for Kafka.
constexpr std::chrono::milliseconds kSchemaProbeTimeout{250};
constexpr std::chrono::seconds kSchemaConnectTimeout{2};
constexpr std::chrono::seconds kSchemaTimeout{4};
// A changed schema is judged by a record that is at most this old.
constexpr std::chrono::seconds kMaxSchemaAge{2};
constexpr std::chrono::seconds kSchemaOutageDelay{5};
constexpr std::chrono::seconds kSchemaRefusalDelay{300};
// A publisher records a version in the background, so its first events can arrive before the record does.
constexpr std::chrono::seconds kMaxRecordingDelay{10};
constexpr std::string_view kSchemaLabel = ".skerry-schema-";
constexpr std::size_t kSchemaVersionLength = 8;

Task<> accept_at_once() { co_return; }

bool is_schema_outage(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kDeadlineExceeded;
}

bool same_type_and_topic(const SchemaEntry& a, const SchemaEntry& b) {
  return a.topic == b.topic && a.schema.type == b.schema.type;
}

bool has_entry(const std::vector<SchemaEntry>& entries, const SchemaEntry& entry) {
  return std::ranges::find(entries, entry) != entries.end();
}

// The version that the entry's owner has recorded last, or null.
const SchemaEntry* last_version(const std::vector<SchemaEntry>& entries, const SchemaEntry& of) {
  const auto found = std::find_if(entries.rbegin(), entries.rend(), [&of](const SchemaEntry& entry) {
    return entry.role == of.role && entry.owner == of.owner && same_type_and_topic(entry, of);
  });
  return found == entries.rend() ? nullptr : &*found;
}

std::string version_of(const std::vector<SchemaEntry>& subscribed) {
  return fmt::format("{:0{}x}", crc32c(to_json(subscribed)), kSchemaVersionLength);
}

bool has_field(const EventSchema& schema, const std::string& id) {
  return id.empty() || std::ranges::find(schema.fields, id, &SchemaField::id) != schema.fields.end();
}

// Reports the counterparts of an entry that it does not fit.
void warn_of_mismatches(const std::vector<SchemaEntry>& entries, const SchemaEntry& added) {
  for (const SchemaEntry& other : entries) {
    if (other.role == added.role || !same_type_and_topic(other, added)) continue;
    if (other.role == SchemaRole::kPublisher && last_version(entries, other) != &other) continue;
    const auto& [writer, reader] =
        added.role == SchemaRole::kPublisher ? std::tie(added, other) : std::tie(other, added);
    const std::vector<std::string> problems = schema_mismatches(entries, writer, reader);
    if (problems.empty()) continue;
    log::warning("a subscriber cannot read all events of a publisher",
                 {{"topic", added.topic},
                  {"publisher", writer.owner},
                  {"group", reader.owner},
                  {"problems", fmt::format("{}", fmt::join(problems, "; "))}});
  }
}

}  // namespace

std::vector<std::string> schema_mismatches(const std::vector<SchemaEntry>& entries, const SchemaEntry& writer,
                                           const SchemaEntry& reader) {
  std::vector<std::string> problems = incompatibilities(writer.schema, reader.schema);
  if (writer.schema.format != reader.schema.format) return problems;
  for (const SchemaField& field : reader.schema.fields) {
    if (field.required || has_field(writer.schema, field.id) || !has_field(writer.schema, field.parent)) continue;
    const auto has_sent = [&](const SchemaEntry& entry) {
      return entry.role == SchemaRole::kPublisher && same_type_and_topic(entry, reader) &&
             has_field(entry.schema, field.id);
    };
    if (field.optional && std::ranges::none_of(entries, has_sent)) continue;
    problems.push_back(
        fmt::format("{}.{} is not sent, so it is read as its default, if it has one", reader.schema.type, field.name));
  }
  return problems;
}

Result<> judge_schema(const std::vector<SchemaEntry>& entries, const SchemaEntry& published) {
  const SchemaEntry* before = last_version(entries, published);
  if (before == nullptr || has_entry(entries, published)) return {};
  for (const SchemaEntry& reader : entries) {
    if (reader.role != SchemaRole::kSubscriber || !same_type_and_topic(reader, published)) continue;
    const std::vector<std::string> problems = breaking_changes(before->schema, published.schema, reader.schema);
    if (problems.empty()) continue;
    return fail(Error::failed_precondition(
                    "the new schema breaks the subscriber \"{0}\" of {1}: {2}. Add a new field or event type instead, "
                    "or update that subscriber first. If it is retired, run `skerry ctl schemas forget {1} {0}`. To "
                    "publish anyway, set allow_breaking_change or the Kafka property skerry.schema.allow={3}",
                    reader.owner, published.topic, fmt::join(problems, "; "), published.schema.type)
                    .with_detail("reason", "BREAKING_SCHEMA_CHANGE"));
  }
  return {};
}

bool is_unchecked_type(const kafka::Properties& properties, const std::string& type) {
  const auto check = properties.find("skerry.schema.check");
  if (check != properties.end() && check->second == "false") return true;
  const auto allowed = properties.find("skerry.schema.allow");
  std::string list = allowed == properties.end() ? "" : allowed->second;
  std::ranges::replace(list, ',', ' ');
  std::istringstream words(list);
  for (std::string word; words >> word;) {
    if (word == type) return true;
  }
  return false;
}

SchemaCheck::SchemaCheck(kafka::Producer& producer, kafka::Admin& admin, std::string source)
    : topic_(producer, admin), admin_(admin), source_(std::move(source)) {}

Result<std::unique_ptr<SchemaCheck>> SchemaCheck::create(kafka::Producer& producer, kafka::Admin& admin,
                                                         std::string source) {
  std::unique_ptr<SchemaCheck> check(new SchemaCheck(producer, admin, std::move(source)));
  for (const auto& [name, value] : admin.options().connection.properties) {
    if (!name.starts_with(kafka::kSchemaPropertyPrefix)) continue;
    if (name == "skerry.schema.check" && (value == "true" || value == "false")) {
      check->enabled_ = value == "true";
    } else if (name != "skerry.schema.allow" && (name != "skerry.schema.topic" || !check_topic(value))) {
      return fail(
          Error::invalid_argument("invalid Kafka property {}: expected skerry.schema.check=true or false, "
                                  "skerry.schema.allow=TYPE,TYPE or skerry.schema.topic=TOPIC",
                                  name));
    }
  }
  return check;
}

Task<> SchemaCheck::check(const OutgoingEvent& event) {
  if (!enabled_ || event.schema == nullptr) return accept_at_once();
  Version version(event.schema, event.topic);
  std::lock_guard lock(mutex_);
  if (accepted_.contains(version)) return accept_at_once();
  const bool unchecked = is_unchecked_type(admin_.options().connection.properties, event.schema->type);
  return check_version(std::move(version), event.allow_breaking_change || unchecked);
}

bool SchemaCheck::needs_reading(const SchemaEntry& published) const {
  const Clock::time_point now = steady_now();
  if (now < retry_at_) return false;
  if (!entries_) return true;
  const bool changed = last_version(*entries_, published) != nullptr && !has_entry(*entries_, published);
  return changed && now - read_at_ > kMaxSchemaAge;
}

Task<> SchemaCheck::check_version(Version version, bool allowed) {
  const SchemaEntry published{version.second, SchemaRole::kPublisher, source_, *version.first};
  bool outdated = false;
  {
    std::lock_guard lock(mutex_);
    outdated = needs_reading(published);
  }
  if (outdated) (void)co_await read(steady_now()).result();
  Result<> verdict;
  {
    std::lock_guard lock(mutex_);
    if (!entries_) {
      unchecked_.emplace(std::move(version), allowed);
      co_return;
    }
    verdict = judge_schema(*entries_, published);
    if ((verdict || allowed) && accepted_.insert(std::move(version)).second) {
      // A version that returns in a rollback is recorded again, because the next change is compared with the last one.
      const SchemaEntry* last = last_version(*entries_, published);
      if (last != nullptr && *last == published) {
        warn_of_mismatches(*entries_, published);
      } else {
        unrecorded_.push_back(published);
        wake_.try_send(true);
      }
    }
  }
  if (!allowed) co_await std::move(verdict);
}

Task<bool> SchemaCheck::is_of_extended_type(const EventSchema* reader, const kafka::Record* record,
                                            const CloudEvent* event) {
  const auto explains = [&](const SchemaEntry& entry) {
    return entry.role == SchemaRole::kPublisher && entry.topic == record->topic && entry.owner == event->source &&
           fits_extended_type(entry.schema, *reader, *event);
  };
  {
    std::lock_guard lock(mutex_);
    if (entries_ && std::ranges::any_of(*entries_, explains)) co_return true;
  }
  const auto now = std::chrono::floor<std::chrono::milliseconds>(system_now());
  const bool is_recent = record->timestamp > now - kMaxRecordingDelay && record->timestamp < now + kMaxRecordingDelay;
  (void)co_await read(steady_now() - kMaxSchemaAge).result();
  std::lock_guard lock(mutex_);
  if (entries_ && std::ranges::any_of(*entries_, explains)) co_return true;
  if (!is_recent && !in_outage_) co_return false;
  co_return Error::unavailable("{} has only unknown fields, and no schema of \"{}\" with them has been read yet",
                               event->type, event->source);
}

// Short probes notice a refused connection early.
Task<std::vector<SchemaRecord>> SchemaCheck::fetch() {
  const Clock::time_point deadline = steady_now() + kSchemaConnectTimeout;
  while (!admin_.connection().connected) {
    const auto probed = co_await with_timeout(kSchemaProbeTimeout, admin_.topics()).result();
    const kafka::ConnectionState state = admin_.connection();
    if (probed || state.connected) break;
    if (state.last_error || steady_now() >= deadline) co_return Error::unavailable("no broker is reachable");
  }
  co_return co_await with_timeout(kSchemaTimeout, topic_.read());
}

Task<> SchemaCheck::read(Clock::time_point asked_at) {
  const auto guard = co_await reading_.lock();
  {
    std::lock_guard lock(mutex_);
    if (read_at_ > asked_at) co_return;
  }
  Result<std::vector<SchemaRecord>> entries = co_await fetch().result();
  if (!entries) (void)note_failure(entries.error());
  {
    std::lock_guard lock(mutex_);
    read_at_ = steady_now();
    in_outage_ = !entries && is_schema_outage(entries.error());
    if (entries) {
      records_ = *std::move(entries);
      entries_ = entries_of(records_);
      retry_at_ = {};
      co_return;
    }
  }
  co_await std::move(entries).error();
}

std::chrono::seconds SchemaCheck::note_failure(const Error& error) {
  const std::chrono::seconds delay = is_schema_outage(error) ? kSchemaOutageDelay : kSchemaRefusalDelay;
  std::lock_guard lock(mutex_);
  // Until the record has been read once, run() keeps trying, so that publishers need not.
  retry_at_ = running_ && !entries_ ? Clock::time_point::max() : steady_now() + delay;
  if (!std::exchange(warned_, true)) {
    log::warning("cannot use the schema topic, so changes of event schemas may go unchecked",
                 {{"error", error.to_string()}});
  }
  return delay;
}

Task<> SchemaCheck::run() {
  if (!enabled_) co_return;
  {
    std::lock_guard lock(mutex_);
    running_ = true;
  }
  for (;;) {
    const Result<> done = co_await read(steady_now()).result();
    {
      std::lock_guard lock(mutex_);
      if (entries_) break;
    }
    const auto pause = done ? kSchemaOutageDelay : note_failure(done.error());
    co_await sleep(pause);
  }
  co_await check_late();
  for (;;) {
    const Result<> recorded = co_await record_accepted().result();
    if (recorded) {
      (void)co_await wake_.receive();
    } else {
      co_await sleep(note_failure(recorded.error()));
    }
  }
}

void SchemaCheck::label(kafka::ConnectionOptions& connection, const std::vector<SchemaEntry>& subscribed) const {
  if (!enabled_ || subscribed.empty()) return;
  std::string& id = connection.properties.try_emplace("client.id", connection.client_id).first->second;
  id.append(kSchemaLabel).append(version_of(subscribed));
}

Task<> SchemaCheck::follow(std::vector<SchemaEntry> subscribed, Channel<bool> assigned) {
  if (!enabled_ || subscribed.empty()) co_return;
  bool joined = false;
  for (std::uint32_t failures = 0;;) {
    Result<std::vector<SchemaRecord>> others = co_await record_subscriptions(subscribed, joined).result();
    if (!others) {
      co_await sleep(note_failure(others.error()));
      continue;
    }
    Result<> retired;
    if (joined && !others->empty()) retired = co_await retire(*std::move(others), version_of(subscribed)).result();
    if (retired) {
      failures = 0;
      (void)co_await assigned.receive();
      joined = true;
      continue;
    }
    log::warning("cannot tell which versions of a subscriber still run, so all of them stay protected",
                 {{"group", subscribed.front().owner}, {"error", retired.error().to_string()}});
    const auto delay = backoff_delay({.first = kSchemaOutageDelay, .max = kSchemaRefusalDelay}, ++failures);
    std::optional<bool> woken;
    (void)co_await select(assigned.on_receive(woken), after(delay));
  }
}

// Another member may have removed this version while this member was not in the group.
Task<std::vector<SchemaRecord>> SchemaCheck::record_subscriptions(std::vector<SchemaEntry> subscribed, bool joined) {
  // A read that is already under way may be too early to show that.
  const Clock::time_point since = joined ? Clock::time_point::max() : steady_now();
  co_await read(since);
  std::optional<std::vector<SchemaEntry>> entries;
  std::vector<SchemaRecord> records;
  {
    std::lock_guard lock(mutex_);
    entries = entries_;
    records = records_;
  }
  if (!entries) co_await Error::unavailable("the schema topic could not be read");
  const std::string version = version_of(subscribed);
  for (const SchemaEntry& entry : subscribed) {
    const SchemaRecord own{entry, version};
    if (std::ranges::find(records, own) == records.end()) co_await with_timeout(kSchemaTimeout, topic_.write(own));
    if (!joined) warn_of_mismatches(*entries, entry);
  }
  // This includes the types that the group no longer handles in a topic that it still reads.
  std::erase_if(records, [&](const SchemaRecord& record) {
    return record.version == version || std::ranges::none_of(subscribed, [&record](const SchemaEntry& one) {
             return one.role == record.entry.role && one.owner == record.entry.owner && one.topic == record.entry.topic;
           });
  });
  co_return records;
}

// A member without a label has the empty version.
Task<std::set<std::string>> SchemaCheck::running_versions(std::string group) {
  std::set<std::string> versions;
  for (const std::string& client : co_await admin_.group_clients(std::move(group), kSchemaConnectTimeout)) {
    const std::size_t at = client.rfind(kSchemaLabel);
    versions.insert(at == std::string::npos ? "" : client.substr(at + kSchemaLabel.size(), kSchemaVersionLength));
  }
  co_return versions;
}

Task<> SchemaCheck::retire(std::vector<SchemaRecord> others, std::string own_version) {
  const std::string group = others.front().entry.owner;
  std::set<std::string> running = co_await running_versions(group);
  if (!running.contains(own_version)) co_await Error::unavailable("the brokers do not list this member of {}", group);
  // A member without a label may rely on any of them, since it records no schema that is already there.
  if (running.contains("")) co_return;
  std::erase_if(others, [&running](const SchemaRecord& record) { return running.contains(record.version); });
  if (others.empty()) co_return;
  for (const SchemaRecord& record : others) co_await with_timeout(kSchemaTimeout, topic_.erase(record));
  // A member that has joined meanwhile may still have found its version recorded.
  running = co_await running_versions(group);
  for (const SchemaRecord& record : others) {
    if (running.contains(record.version)) co_await with_timeout(kSchemaTimeout, topic_.write(record));
  }
}

// Otherwise a version that is not published again would never be recorded, and the next one would count as the first.
Task<> SchemaCheck::check_late() {
  std::map<Version, bool> versions;
  {
    std::lock_guard lock(mutex_);
    versions = std::exchange(unchecked_, {});
  }
  for (const auto& [version, allowed] : versions) {
    const Result<> checked = co_await check_version(version, allowed).result();
    if (checked) continue;
    log::error("events were published before their schema could be checked", {{"error", checked.error().to_string()}});
  }
}

Task<> SchemaCheck::record_accepted() {
  for (;;) {
    SchemaRecord record;
    bool outdated = false;
    {
      std::lock_guard lock(mutex_);
      if (unrecorded_.empty()) co_return;
      record.entry = unrecorded_.front();
      outdated = running_ && steady_now() - read_at_ > kMaxSchemaAge;
    }
    co_await with_timeout(kSchemaTimeout, topic_.write(record));
    // A subscriber that started after the last read, and before this write, could not warn of a mismatch.
    if (outdated) (void)co_await read(steady_now()).result();
    std::lock_guard lock(mutex_);
    if (std::erase(unrecorded_, record.entry) > 0) warn_of_mismatches(*entries_, record.entry);
  }
}

Task<> SchemaCheck::record_unless_running() {
  {
    std::lock_guard lock(mutex_);
    if (running_ || unrecorded_.empty() || steady_now() < retry_at_) co_return;
  }
  const Result<> recorded = co_await record_accepted().result();
  if (!recorded) (void)note_failure(recorded.error());
}

}  // namespace skerry::events::internal
