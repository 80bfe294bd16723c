// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/slots.h"

#include <gtest/gtest.h>

#include "skerry/base/ids.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/discovery/registries/endpoint_slices.h"

namespace skerry::discovery {
namespace {

/// Each call makes new processes, with new ids.
Endpoints in_slots(const std::vector<std::string>& slots) {
  std::vector<Instance> instances;
  instances.reserve(slots.size());
  for (const std::string& slot : slots) {
    instances.push_back({.id = random_id(),
                         .service = "index",
                         .address = fmt::format("127.0.0.1:{}", 1 + instances.size()),
                         .metadata = {{kSlotKey, slot}}});
  }
  return Endpoints(instances, nullptr, {.algorithm = Algorithm::kConsistentHash});
}

std::uint32_t hashed_slot(const Endpoints& endpoints, const std::string& key) {
  const auto index =
      PolicyBalancer("").pick_for(key, endpoints.addresses(), std::vector<http::EndpointState>(endpoints.size()), {});
  return SlotNumber::of(Endpoint::of(endpoints.addresses().at(index.value()))->instance()).value().index;
}

TEST(Slots, the_hash_finds_the_owner_and_only_a_missing_slots_keys_move) {
  const Endpoints all = in_slots({"0/3", "1/3", "2/3"});
  const Endpoints without_one = in_slots({"0/3", "2/3"});
  std::array<int, 3> keys{};
  for (int i = 0; i < 6'000; ++i) {
    const std::string key = fmt::format("user-{}", i);
    const std::uint32_t owner = slot_of_key(key, 3);
    ++keys.at(owner);
    ASSERT_EQ(hashed_slot(all, key), owner);
    ASSERT_TRUE(owner == 1 || hashed_slot(without_one, key) == owner);
    ASSERT_TRUE(slot_of_key(key, 4) == owner || slot_of_key(key, 4) == 3);
  }
  for (const int count : keys) EXPECT_NEAR(count, 2'000, 150);
}

TEST(Slots, the_owner_of_a_key_is_the_same_in_every_release) {
  std::string owners;
  for (const char* key : {"", "a", "user-1", "p42", "tea", "coffee"})
    owners += fmt::format("{} ", slot_of_key(key, 100));
  EXPECT_EQ(owners, "75 49 7 71 50 75 ");
}

TEST(Slots, a_call_for_one_slot_reaches_no_other_and_a_stray_instance_changes_nothing) {
  const Endpoints mixed = in_slots({"0/3", "1/3", "1/2", "2/2", "x"});
  EXPECT_EQ(slot_count(mixed), 3U);
  EXPECT_EQ(slot_count(in_slots({"0/2", "1/2", "3/4", "0/1"})), 2U);
  EXPECT_EQ(slot_count(in_slots({"0/2", "0/1"})), 2U);
  const std::vector<http::EndpointState> states(mixed.size());
  EXPECT_FALSE(SlotBalancer({0, 2}).pick(mixed.addresses(), states, {}));
  EXPECT_EQ(mixed.addresses().at(SlotBalancer({1, 2}).pick(mixed.addresses(), states, {}).value()).address.port, 3);
}

TEST(Slots, a_pod_of_a_labelled_service_has_its_ordinal) {
  EndpointSlices slices("public", "");
  ASSERT_TRUE(slices.add_page(R"({"metadata": {}, "items": [{"ports": [{"port": 80}],
    "metadata": {"name": "a", "labels": {"kubernetes.io/service-name": "my-index", "skerry-slots": "12"}},
    "endpoints": [{"addresses": ["10.0.0.1"], "targetRef": {"name": "my-index-11"}}]}]})"));
  EXPECT_EQ(SlotNumber::of(slices.instances("my-index").at(0)), SlotNumber(11, 12));
}

}  // namespace
}  // namespace skerry::discovery
