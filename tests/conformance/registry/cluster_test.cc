// SPDX-License-Identifier: Apache-2.0
//
// The client, a registration and a directory against a three-member etcd cluster whose members fail or change.
#include "tests/conformance/registry/cluster.h"

#include <unistd.h>

#include <functional>

#include "tests/conformance/registry/registry_fixture.h"

#include "skerry/async/race.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/registrar.h"
#include "skerry/etcd/lock.h"

namespace skerry::conformance {
namespace {

using namespace std::chrono_literals;

class EtcdCluster : public ::testing::TestWithParam<ServerKind> {
 protected:
  void SetUp() override {
    if (access(program_of(GetParam()), X_OK) != 0) {
      GTEST_SKIP() << program_of(GetParam()) << " is missing";  // tidy: allow(skip) a third-party server
    }
  }

  /// Starts the cluster and runs the body.
  void run(const std::function<Task<>()>& body) {
    Runtime runtime({.workers = 1});
    bool done = false;
    const Result<> ended = runtime.run([&]() -> Task<> {
      co_await with_timeout(2 * kTestLimit, with_scope([&](Scope& scope) -> Task<> {
                              scope_ = &scope;
                              co_await cluster.start(&scope);
                              leader = co_await cluster.leader();
                              follower = leader == 1 ? 2 : 1;
                              co_await body();
                              done = true;
                              scope.cancel();
                            }));
    });
    EXPECT_TRUE(done) << ended.error().to_string();
  }

  /// Registers an instance and follows the directory, each with a client that starts with this member.
  Task<> start_service(std::size_t member, std::chrono::seconds ttl = 10s) {
    auto registrar = std::make_shared<discovery::Registrar>(cluster.client(member),
                                                            discovery::RegistrarOptions{.session = {.ttl = ttl}});
    auto directory = std::make_shared<discovery::Directory>(cluster.client(member));
    registered = registrar->registered();
    orders_ = directory->endpoints("order");
    scope_->go([directory]() -> Task<> { co_await directory->run(); });
    co_await directory->ready();
    scope_->go([this, registrar]() -> Task<> { co_await registrar->run(instance_); });
    co_await eventually([&] { return *registered.get() && orders_->get()->size() == 1; });
    created_ = co_await entry_created(member);
  }

  /// Checks that a change of the instance reaches the directory, and that the entry was never deleted.
  Task<> check_service(std::size_t healthy_member) {
    discovery::Instance changed = *instance_.get();
    ++changed.weight;
    instance_.set(changed);
    co_await eventually([&] {
      const auto now = orders_->get();
      return now->size() == 1 && now->all().front()->instance().weight == changed.weight;
    });
    const etcd::Revision created = co_await entry_created(healthy_member);
    EXPECT_EQ(created, created_) << "the entry was deleted and created again";
  }

  /// Adds new keys until cancelled.
  static Task<> keep_writing(std::shared_ptr<etcd::Client> client, std::string prefix) {
    for (int i = 0;; ++i) {
      const auto put = co_await client->put(prefix + std::to_string(i), "v", {.previous = true}).result();
      // A proposal that a follower has forwarded can be lost without an answer, so timeouts are expected.
      if (put) {
        EXPECT_FALSE(put->previous.has_value()) << "executed twice";
      } else {
        EXPECT_NE(put.error().message(), "raft proposal dropped");
      }
    }
  }

  const etcd::ClientOptions patient{.call_timeout = 30s, .attempt_timeout = 10s};
  Cluster cluster{GetParam()};
  std::size_t leader = 0;
  /// Never member 0.
  std::size_t follower = 0;
  Live<bool> registered{false};

 private:
  Task<etcd::Revision> entry_created(std::size_t member) {
    const auto entry = co_await cluster.client(member, patient)->get(discovery::instance_key(*instance_.get()));
    co_return entry ? entry->create_revision : 0;
  }

  Scope* scope_ = nullptr;
  const Live<discovery::Instance> instance_{
      discovery::Instance{.id = "a", .service = "order", .address = "127.0.0.1:41234"}};
  std::optional<Live<discovery::Endpoints>> orders_;
  etcd::Revision created_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Server, EtcdCluster, ::testing::Values(ServerKind::kEtcd, ServerKind::kNewestEtcd),
                         server_name);

TEST_P(EtcdCluster, a_service_survives_a_killed_leader) {
  run([&]() -> Task<> {
    co_await start_service(leader);
    co_await etcd::with_session(cluster.client(follower, patient), {.ttl = 60s}, [&](etcd::Session& session) -> Task<> {
      cluster.kill(leader);
      // The follower forwards the first attempt to the dead leader.
      co_await etcd::internal::acquire_lock(cluster.client(follower, {.call_timeout = 30s}), {.name = "lock"},
                                            session.lease());
    });
    co_await check_service(follower);
  });
}

TEST_P(EtcdCluster, a_registration_survives_an_election_that_takes_longer_than_its_lease) {
  run([&]() -> Task<> {
    co_await start_service(leader, 5s);
    cluster.kill(follower);
    cluster.kill(leader);
    co_await eventually([&] { return !*registered.get(); });
    cluster.launch(follower);
    co_await check_service(follower);
  });
}

TEST_P(EtcdCluster, writes_are_retried_while_the_leader_is_moved) {
  run([&]() -> Task<> {
    co_await start_service(leader);
    for (int round = 0, moved = 0; moved < 4; ++round) {
      std::vector<Task<>> tasks;
      const std::shared_ptr<etcd::Client> client = cluster.client(leader, patient);
      co_await client->status();
      for (int i = 0; i < 8; ++i) tasks.push_back(keep_writing(client, fmt::format("{}/{}/", round, i)));
      tasks.push_back(with_timeout(5s, cluster.move_leader(leader, (leader + 1) % Cluster::kSize)));
      const Result<> ended = co_await race(std::move(tasks)).result();
      if (ended) ++moved;
      leader = co_await cluster.leader();
    }
    co_await check_service(leader);
  });
}

TEST_P(EtcdCluster, clients_leave_a_frozen_member) {
  run([&]() -> Task<> {
    co_await start_service(follower);
    cluster.freeze(follower);
    co_await cluster.client(follower, {.call_timeout = 30s, .attempt_timeout = 4s})->put("k", "v");
    // The directory's watch depends on the keepalive ping.
    co_await with_timeout(20s, check_service(leader));
  });
}

TEST_P(EtcdCluster, clients_leave_a_member_that_is_cut_off_from_its_peers) {
  run([&]() -> Task<> {
    co_await start_service(follower);
    cluster.cut_off(follower);
    for (bool has_leader = true; has_leader;) {
      co_await sleep(50ms);
      has_leader = (co_await cluster.status(follower)).leader != 0;
    }
    co_await cluster.client(follower, patient)->put("k", "v");
    co_await check_service(leader);
  });
}

TEST_P(EtcdCluster, a_service_starts_and_runs_while_a_learner_replaces_a_member) {
  run([&]() -> Task<> {
    co_await cluster.add_learner();
    co_await cluster.client(Cluster::kSize, patient)->put("k", "v");
    co_await start_service(Cluster::kSize);
    const std::shared_ptr<etcd::Client> stranded = cluster.client(follower, {.call_timeout = 30s});
    co_await stranded->get("k");
    co_await cluster.replace_by_learner(follower);
    co_await stranded->get("k");
    co_await check_service(Cluster::kSize);
  });
}

}  // namespace
}  // namespace skerry::conformance
