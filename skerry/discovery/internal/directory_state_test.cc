// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/directory_state.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

using discovery::DirectoryState;
using discovery::Instance;
using etcd::MirrorUpdate;
using namespace std::chrono_literals;

constexpr DirectoryState::TimePoint kDirectoryNow{1h};

etcd::KeyValue directory_entry(const std::string& service, const std::string& id, const std::string& version = "") {
  const Instance instance{.id = id, .service = service, .address = "127.0.0.1:1", .version = version};
  return {.key = discovery::instance_key(instance), .value = to_json(instance)};
}

MirrorUpdate listed(std::vector<etcd::KeyValue> found, bool after_loss = false) {
  return {.kind = MirrorUpdate::Kind::kAll, .after_loss = after_loss, .key_values = std::move(found), .events = {}};
}

MirrorUpdate changed(const std::vector<etcd::KeyValue>& put, const std::vector<etcd::KeyValue>& deleted = {}) {
  MirrorUpdate update{.kind = MirrorUpdate::Kind::kChanges, .key_values = {}, .events = {}};
  for (const etcd::KeyValue& entry : put)
    update.events.push_back({.type = etcd::Event::Type::kPut, .key_value = entry});
  for (const etcd::KeyValue& entry : deleted) {
    update.events.push_back({.type = etcd::Event::Type::kDelete, .key_value = {.key = entry.key}});
  }
  return update;
}

std::string ids_of(const DirectoryState& state, const std::string& service) {
  std::string ids;
  for (const Instance& instance : state.instances(service)) ids += instance.id;
  return ids;
}

TEST(DirectoryState, keeps_the_instances_of_each_service) {
  DirectoryState state(10s);
  const auto change = state.apply(listed({directory_entry("order", "a"), directory_entry("user", "b")}), kDirectoryNow);
  EXPECT_EQ(change.services, (std::set<std::string>{"order", "user"}));
  EXPECT_EQ(ids_of(state, "order"), "a");
  EXPECT_EQ(ids_of(state, "user"), "b");
  EXPECT_EQ(ids_of(state, "nobody"), "");
  EXPECT_EQ(state.services(), (std::vector<std::string>{"order", "user"}));
}

TEST(DirectoryState, reports_only_changed_services) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a"), directory_entry("user", "b")}), kDirectoryNow);
  EXPECT_EQ(state.apply(changed({directory_entry("order", "c")}), kDirectoryNow).services,
            std::set<std::string>{"order"});
  EXPECT_TRUE(state.apply(changed({directory_entry("order", "c")}), kDirectoryNow).services.empty())
      << "a renewed registration with the same content is no change";
  EXPECT_EQ(state.apply(changed({directory_entry("order", "c", "2.0")}), kDirectoryNow).services.size(), 1U);
  EXPECT_EQ(state.apply(changed({}, {directory_entry("user", "b")}), kDirectoryNow).services,
            std::set<std::string>{"user"});
  EXPECT_EQ(state.services(), std::vector<std::string>{"order"});
  EXPECT_TRUE(state.apply(changed({}, {directory_entry("user", "b")}), kDirectoryNow).services.empty());
}

TEST(DirectoryState, relist_removes_missing_instances) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a"), directory_entry("order", "b")}), kDirectoryNow);
  const auto change = state.apply(listed({directory_entry("order", "b")}), kDirectoryNow);
  EXPECT_EQ(change.services, std::set<std::string>{"order"});
  EXPECT_EQ(ids_of(state, "order"), "b");
  EXPECT_FALSE(change.expire_at.has_value());
}

TEST(DirectoryState, registry_data_loss_starts_grace_period) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a"), directory_entry("order", "b")}), kDirectoryNow);
  const auto lost = state.apply(listed({}, true), kDirectoryNow);
  EXPECT_TRUE(lost.services.empty());
  EXPECT_EQ(lost.expire_at, kDirectoryNow + 10s);
  // One of the two is alive and re-registers.
  state.apply(changed({directory_entry("order", "b")}), kDirectoryNow + 2s);
  EXPECT_EQ(state.expire(kDirectoryNow + 9s).expire_at, kDirectoryNow + 10s);
  EXPECT_EQ(ids_of(state, "order"), "ab");
  EXPECT_EQ(state.expire(kDirectoryNow + 10s).services, std::set<std::string>{"order"});
  EXPECT_EQ(ids_of(state, "order"), "b");
}

TEST(DirectoryState, a_second_loss_does_not_lengthen_the_grace_period) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a")}), kDirectoryNow);
  state.apply(listed({}, true), kDirectoryNow);
  EXPECT_FALSE(state.apply(listed({}, true), kDirectoryNow + 5s).expire_at.has_value());
  state.expire(kDirectoryNow + 10s);
  EXPECT_EQ(ids_of(state, "order"), "");
}

TEST(DirectoryState, explicit_deletion_bypasses_grace_period) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a")}), kDirectoryNow);
  state.apply(listed({}, true), kDirectoryNow);
  state.apply(changed({}, {directory_entry("order", "a")}), kDirectoryNow);
  EXPECT_EQ(ids_of(state, "order"), "");
}

TEST(DirectoryState, unparsable_value_warns_and_keeps_last_good) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a")}), kDirectoryNow);
  etcd::KeyValue broken = directory_entry("order", "a");
  broken.value = "{";
  const auto change =
      state.apply(changed({broken, {.key = "/skerry/services/public/odd", .value = "{}"}}), kDirectoryNow);
  EXPECT_TRUE(change.services.empty());
  EXPECT_EQ(change.warnings.size(), 2U);
  EXPECT_EQ(ids_of(state, "order"), "a");
}

etcd::KeyValue directory_setting(const std::string& key, const std::string& value) {
  return {.key = "/skerry/discovery/public/" + key, .value = value};
}

TEST(DirectoryState, settings_outlast_an_entry_and_invalid_ones_are_ignored) {
  DirectoryState state(10s);
  state.apply(listed({directory_entry("order", "a"), directory_setting("drains/order/a", "disk\n"),
                      directory_setting("weights/order/a", "7"), directory_setting("from_v2/order/a", "?"),
                      directory_setting("balancing/order", R"({"algorithm":"weighted"})"),
                      directory_setting("health/order/a", R"({"healthy":false,"started_at":"earlier"})")}),
              kDirectoryNow);
  state.apply(changed({}, {directory_entry("order", "a")}), kDirectoryNow);
  const auto change = state.apply(changed({directory_entry("order", "a"), directory_setting("weights/order/a", "1001"),
                                           directory_setting("balancing/order", R"({"algorithm":"fastest"})")}),
                                  kDirectoryNow);
  EXPECT_EQ(change.warnings.size(), 2U);
  EXPECT_EQ(state.instances("order").at(0).status,
            (discovery::InstanceStatus{.persistent = true, .drained = true, .drain_reason = "disk"}));
  EXPECT_EQ(state.instances("order").at(0).weight, 7U);
  EXPECT_EQ(state.policy("order")->algorithm, discovery::Algorithm::kWeighted);
  state.apply(discovery::RegistryUpdate{.prefixes = {"/skerry/discovery/"}}, kDirectoryNow);
  EXPECT_EQ(state.instances("order").at(0).weight, 1U);
  EXPECT_FALSE(state.policy("order").has_value());
}

TEST(DirectoryState, only_an_entry_that_expired_is_remembered_as_lost) {
  DirectoryState state(10s, 60s);
  etcd::KeyValue expiring = directory_entry("order", "a");
  etcd::KeyValue leaving = directory_entry("order", "b");
  leaving.value = to_json(Instance{.id = "b", .service = "order", .address = "h:1", .weight = 0});
  expiring.lease = leaving.lease = 1;
  const std::vector<etcd::KeyValue> all{expiring, leaving, directory_entry("order", "persistent")};
  state.apply(changed(all, all), kDirectoryNow);
  ASSERT_EQ(state.lost().size(), 1U);
  EXPECT_EQ(state.lost()[0].id, "a");
  EXPECT_TRUE(state.forget_lost({}, kDirectoryNow + 59s).services.empty());
  EXPECT_EQ(state.forget_lost({}, kDirectoryNow + 60s).services.size(), 1U);
  state.apply(changed({expiring}, {expiring}), kDirectoryNow);
  state.apply(changed({expiring}), kDirectoryNow);
  EXPECT_FALSE(state.has_lost()) << "it has registered again";
}

TEST(DirectoryState, an_instance_is_not_kept_as_lost_if_another_service_has_its_address) {
  etcd::KeyValue dead = directory_entry("order", "a");
  dead.lease = 1;
  const etcd::KeyValue heir = directory_entry("user", "b");
  DirectoryState before_expiry(10s, 60s);
  before_expiry.apply(changed({dead, heir}, {dead}), kDirectoryNow);
  EXPECT_FALSE(before_expiry.has_lost());
  DirectoryState after_expiry(10s, 60s);
  after_expiry.apply(changed({dead}, {dead}), kDirectoryNow);
  EXPECT_EQ(after_expiry.apply(changed({heir}), kDirectoryNow).services, (std::set<std::string>{"order", "user"}));
  EXPECT_FALSE(after_expiry.has_lost());
}

}  // namespace
}  // namespace skerry
