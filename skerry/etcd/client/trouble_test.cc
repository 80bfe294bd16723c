// SPDX-License-Identifier: Apache-2.0
//
// How the client treats a server in trouble, in simulated time.
#include <gtest/gtest.h>

#include "skerry/async/timeout.h"
#include "skerry/etcd/mirror.h"
#include "skerry/etcd/testing/fake_server.h"
#include "skerry/sim/simulation.h"

namespace skerry::etcd {
namespace {

using namespace std::chrono_literals;

class EtcdInTrouble : public ::testing::Test {
 protected:
  /// Returns how many watches a mirror opens in ten seconds.
  int watches_of_a_mirror() {
    const Result<> ended = simulation_.run([&] {
      return with_timeout(10s,
                          mirror(client_, {.keys = KeyRange::single("k")}, [](MirrorUpdate) -> Task<> { co_return; }));
    });
    EXPECT_EQ(ended.error().code(), Code::kDeadlineExceeded) << ended.error().to_string();
    return member_->watches;
  }

  sim::Simulation simulation_;
  FakeStore store_;
  std::shared_ptr<FakeMember> member_ = std::make_shared<FakeMember>(store_);
  std::shared_ptr<Client> client_ = std::make_shared<Client>(std::vector{fake_endpoint("member", member_)});
};

TEST_F(EtcdInTrouble, watches_that_break_at_once_are_retried_ever_more_slowly) {
  member_->before_call = std::function<Task<>()>([this]() -> Task<> {
    store_.put("k", "v");
    member_->cut_after = 0;
    co_return;
  });
  const int watches = watches_of_a_mirror();
  EXPECT_GT(watches, 5);
  EXPECT_LT(watches, 30);
}

TEST_F(EtcdInTrouble, a_history_that_is_always_gone_is_listed_ever_more_slowly) {
  member_->before_call = []() -> Task<> { co_await sleep(1ms); };
  store_.compacted = 100;
  const int watches = watches_of_a_mirror();
  EXPECT_GT(watches, 5);
  EXPECT_LT(watches, 30);
}

TEST_F(EtcdInTrouble, every_error_is_a_server_fault) {
  const Result<> ended = simulation_.run([&]() -> Task<> {
    const Result<PutResult> unnamed = co_await client_->put("", "v").result();
    EXPECT_TRUE(unnamed.error().is_server_fault());
    for (const Code code : {Code::kUnavailable, Code::kPermissionDenied, Code::kResourceExhausted}) {
      member_->before_call = std::function<Task<>()>([code]() -> Task<> { co_await Error(code, "trouble"); });
      const Result<PutResult> put = co_await client_->put("k", "v").result();
      EXPECT_EQ(put.error().code(), code);
      EXPECT_TRUE(put.error().is_server_fault());
    }
  });
  EXPECT_TRUE(ended);
}

}  // namespace
}  // namespace skerry::etcd
