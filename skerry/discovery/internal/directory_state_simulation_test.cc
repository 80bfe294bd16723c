// SPDX-License-Identifier: Apache-2.0
//
// A DirectoryState follows a registry that disconnects and loses its data, while instances come, move and expire.
#include <gtest/gtest.h>

#include <random>
#include <utility>

#include "skerry/discovery/internal/directory_state.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/sim/seeds.h"

namespace skerry::discovery {
namespace {

class SimulatedDirectory {
 public:
  explicit SimulatedDirectory(std::uint64_t seed) : random_(seed) {}

  void step() {
    now_ += std::chrono::seconds(1);
    if (timers_.erase(now_) > 0) publish(state_.expire(now_));
    publish(state_.forget_lost({}, now_));
    std::erase_if(grace_ends_, [this](const auto& entry) { return entry.second <= now_; });
    change_registry();
    if (is_connected_) told_ = registry_;
    std::erase_if(grace_ends_, [this](const auto& entry) { return told_.contains(entry.first); });
    check_registered();
    check_lost();
  }

 private:
  using TimePoint = DirectoryState::TimePoint;
  static constexpr std::chrono::seconds kGraceTime{10};
  static constexpr std::chrono::seconds kLostTime{15};

  void change_registry() {
    const Instance instance{.id = std::to_string(random_() % 3),
                            .service = random_() % 2 == 0 ? "order" : "user",
                            .address = fmt::format("host:{}", 1 + random_() % 6)};
    const std::string drain = setting_key(Setting::kDrain, name_of(instance));
    const std::uint64_t kind = random_() % 16;
    if (kind < 6) put({.key = instance_key(instance), .value = to_json(instance), .lease = kind == 0 ? 0 : 1});
    if (kind >= 6 && kind < 12) remove(instance_key(instance));
    if (kind == 12) put({.key = drain, .value = "maintenance"});
    if (kind == 13) remove(drain);
    if (kind >= 14) is_connected_ = false;
    if (kind == 15) {
      registry_.clear();
      has_lost_data_ = true;
    }
    if (!is_connected_ && random_() % 3 == 0) reconnect();
  }

  void put(const etcd::KeyValue& entry) {
    registry_[entry.key] = entry;
    send({.type = etcd::Event::Type::kPut, .key_value = entry});
  }

  void remove(const std::string& key) {
    if (registry_.erase(key) > 0) send({.type = etcd::Event::Type::kDelete, .key_value = {.key = key}});
  }

  void send(const etcd::Event& event) {
    const etcd::MirrorUpdate update{.kind = etcd::MirrorUpdate::Kind::kChanges, .key_values = {}, .events = {event}};
    if (is_connected_) publish(state_.apply(update, now_));
  }

  void reconnect() {
    is_connected_ = true;
    etcd::MirrorUpdate update{.kind = etcd::MirrorUpdate::Kind::kAll,
                              .after_loss = std::exchange(has_lost_data_, false),
                              .key_values = {},
                              .events = {}};
    for (const auto& [key, entry] : registry_) update.key_values.push_back(entry);
    for (const auto& [key, entry] : told_) grace_ends_.try_emplace(key, now_ + kGraceTime);
    if (!update.after_loss) grace_ends_.clear();
    publish(state_.apply(update, now_));
  }

  // Callers learn only about the services that a change names.
  void publish(const DirectoryState::Change& change) {
    EXPECT_TRUE(change.warnings.empty());
    if (change.expire_at) timers_.insert(*change.expire_at);
    for (const std::string& service : change.services) {
      registered_[service] = state_.instances(service);
      lost_[service] = state_.lost(service);
    }
  }

  void check_registered() {
    std::set<std::string> expected;
    for (const auto& [key, entry] : told_) expected.insert(key);
    for (const auto& [key, end] : grace_ends_) expected.insert(key);
    std::erase_if(expected, [](const std::string& key) { return key.starts_with(kSettingsRoot); });
    std::set<std::string> found;
    for (const auto& [service, instances] : registered_) {
      for (const Instance& instance : instances) {
        const std::string key = instance_key(instance);
        found.insert(key);
        last_seen_[key] = now_;
        EXPECT_TRUE(!told_.contains(key) || told_.at(key).value.contains(instance.address)) << key << " has moved";
        EXPECT_EQ(instance.status.drained, told_.contains(setting_key(Setting::kDrain, name_of(instance)))) << key;
      }
    }
    EXPECT_EQ(found, expected);
  }

  void check_lost() {
    for (const auto& [service, instances] : lost_) {
      EXPECT_TRUE(instances == state_.lost(service)) << "a change was not reported";
      for (const Instance& lost : instances) {
        const auto missing_for = now_ - last_seen_.at(instance_key(lost));
        EXPECT_TRUE(missing_for.count() > 0 && missing_for <= kLostTime) << instance_key(lost);
        EXPECT_FALSE(lost.status.persistent);
        for (const Instance& other : registered_[service == "order" ? "user" : "order"]) {
          EXPECT_NE(lost.address, other.address) << "calls would reach another service";
        }
      }
    }
  }

  std::mt19937_64 random_;
  TimePoint now_;
  DirectoryState state_{kGraceTime, kLostTime};
  std::set<TimePoint> timers_;
  bool is_connected_ = false;
  bool has_lost_data_ = false;
  /// By key: what the registry has, and what it had when it was last connected.
  std::map<std::string, etcd::KeyValue> registry_;
  std::map<std::string, etcd::KeyValue> told_;
  std::map<std::string, TimePoint> grace_ends_;
  std::map<std::string, TimePoint> last_seen_;
  /// By service: what callers see.
  std::map<std::string, std::vector<Instance>> registered_;
  std::map<std::string, std::vector<Instance>> lost_;
};

TEST(DirectoryStateSimulation, callers_see_the_registry_and_keep_missing_instances_only_for_a_while) {
  sim::for_each_seed(100, [](std::uint64_t seed) {
    SimulatedDirectory directory(seed);
    for (int i = 0; i < 300 && !HasFailure(); ++i) directory.step();
  });
}

}  // namespace
}  // namespace skerry::discovery
