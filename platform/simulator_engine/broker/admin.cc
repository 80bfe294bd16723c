// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "platform/simulator_engine/broker/clients.h"
#include "platform/simulator_engine/broker/link.h"

namespace skerry::platform::simulator {
namespace {

class SimulatedAdmin final : public kafka::internal::ModelAdmin {
  Result<> check_open() const {
    if (is_closed_) return fail(Error::failed_precondition("the admin client is closed"));
    return {};
  }

  template <class T = void>
  Task<T> ask(std::function<Result<T>()> at_broker) {
    co_await check_open();
    co_return co_await link_.call(timeout_, std::move(at_broker));
  }

 public:
  explicit SimulatedAdmin(const kafka::AdminOptions& options) : timeout_(options.timeout) {}

  Task<> close() override {
    is_closed_ = true;
    co_return;
  }
  kafka::ConnectionState connection() const override { return link_.state(); }

  Task<> create_topic(kafka::TopicSpec spec) override {
    return ask<void>([this, spec] { return broker_.create_topic(spec); });
  }
  Task<> add_partitions(std::string topic, std::int32_t total) override {
    return ask<void>([this, topic, total] { return broker_.grow_topic(topic, total); });
  }

  Task<std::vector<kafka::TopicDescription>> topics() override {
    co_await round_trip();
    std::vector<kafka::TopicDescription> all;
    for (const auto& [name, partitions] : broker_.topics()) {
      all.push_back({name, {}});
      for (std::int32_t i = 0; i < std::ssize(partitions); ++i) all.back().partitions.push_back({i, 1, {1}, {1}});
    }
    co_return all;
  }

  Task<kafka::Watermarks> watermarks(kafka::TopicPartition partition) override {
    co_await round_trip();
    co_return kafka::Watermarks{0, (co_await broker_.find(partition))->end()};
  }

  Task<std::vector<kafka::Watermarks>> all_watermarks(std::vector<kafka::TopicPartition> partitions) override {
    if (!partitions.empty()) co_await round_trip();
    std::vector<kafka::Watermarks> marks;
    for (const auto& partition : partitions) marks.push_back({0, (co_await broker_.find(partition))->end()});
    co_return marks;
  }

  Task<std::int64_t> offset_at(kafka::TopicPartition partition, kafka::Timestamp when) override {
    co_await round_trip();
    const auto& records = (co_await broker_.find(partition))->records;
    co_return std::ranges::find_if(records, [&](const auto& one) { return one.timestamp >= when; }) - records.begin();
  }

  Task<std::vector<std::string>> groups() override {
    co_await round_trip();
    std::vector<std::string> names;
    for (const auto& [name, group] : broker_.groups()) {
      if (!group.members.empty() || !group.offsets.empty()) names.push_back(name);
    }
    co_return names;
  }

  Task<std::vector<std::string>> group_clients(std::string group, Millis timeout) override {
    co_await check_open();
    co_await link_.travel(steady_now() + timeout);
    std::vector<std::string> clients;
    for (const auto& member : broker_.groups()[group].members) clients.push_back(client_id_of(*member));
    co_return clients;
  }

  Task<kafka::GroupDescription> describe_group(std::string name) override {
    co_await round_trip();
    const Group& group = broker_.groups()[name];
    kafka::GroupDescription description{name, group.is_rebalancing ? "PreparingRebalance" : "Stable", {}};
    if (group.members.empty()) description.state = group.offsets.empty() ? "Dead" : "Empty";
    for (const auto& member : group.members) {
      description.members.push_back({member->id, client_id_of(*member), member->node->name, {}});
      if (!group.is_rebalancing) description.members.back().partitions = member->partitions;
    }
    std::ranges::sort(description.members, {}, &kafka::GroupMember::id);
    co_return description;
  }

  Task<std::vector<kafka::PartitionOffset>> committed(std::string group) override {
    co_await round_trip();
    std::vector<kafka::PartitionOffset> offsets;
    for (const auto& [partition, offset] : broker_.groups()[group].offsets) offsets.push_back(offset);
    co_return offsets;
  }

  Task<> set_committed(std::string name, std::vector<kafka::PartitionOffset> offsets) override {
    return ask<void>([this, name, offsets]() -> Result<> {
      Group& group = broker_.groups()[name];
      if (!group.members.empty()) return fail(Error::failed_precondition("the group {} has members", name));
      for (const kafka::PartitionOffset& offset : offsets) {
        if (const auto found = broker_.find(offset.partition); !found) return fail(found.error());
        group.offsets[offset.partition] = offset;
      }
      return {};
    });
  }

  Task<std::vector<kafka::Record>> read_range(kafka::TopicPartition partition, std::int64_t from, std::int64_t to,
                                              kafka::ReadLimits limits) override {
    co_await round_trip();
    const Partition* stored = co_await broker_.find(partition);
    std::vector<kafka::Record> records;
    std::size_t bytes = 0;
    for (std::int64_t offset = std::max<std::int64_t>(from, 0); offset < std::min(to, stored->end()); ++offset) {
      const kafka::Record& record = stored->records[static_cast<std::size_t>(offset)];
      bytes += record.size_bytes();
      if (!records.empty() && (records.size() >= limits.max_records || bytes > limits.max_bytes)) break;
      records.push_back(record);
    }
    co_return records;
  }

 private:
  static std::string client_id_of(const Member& member) {
    const kafka::ConnectionOptions& connection = member.options.connection;
    const auto given = connection.properties.find("client.id");
    return given != connection.properties.end() ? given->second : connection.client_id;
  }
  Task<> round_trip() {
    return ask<void>([] { return Result<>(); });
  }

  const Link link_;
  Broker& broker_ = *link_.broker;
  const Millis timeout_;
  bool is_closed_ = false;
};

}  // namespace

std::unique_ptr<kafka::internal::ModelAdmin> model_admin(const kafka::AdminOptions& options) {
  return std::make_unique<SimulatedAdmin>(options);
}

}  // namespace skerry::platform::simulator
