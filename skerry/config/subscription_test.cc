// SPDX-License-Identifier: Apache-2.0
//
// What a Subscription starts with when the registry does not supply a version that it can apply.
#include "skerry/config/subscription.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/json.h"
#include "skerry/config/registry/journal.h"
#include "skerry/config/registry/keys.h"
#include "skerry/config/secrets.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/etcd/testing/fake_server.h"
#include "skerry/sim/simulation.h"
#include "skerry/testing/eventually.h"

namespace skerry::config {
namespace {

using namespace std::chrono_literals;
using Start = Subscription::Start;

class SubscriptionStart : public ::testing::Test {
 protected:
  /// Publishes the value, or deletes the document, as Store does.
  void publish(const std::optional<std::string>& value) {
    release_.version = ++release_.last_version;
    release_.digest = internal::digest_of(value.value_or(""));
    if (value) {
      store_.put(options_.key.path(), *value);
    } else {
      store_.remove(etcd::KeyRange::single(options_.key.path()));
    }
    store_.put(internal::release_key(options_.key), to_json(release_));
  }

  /// Runs a new process until its start is decided, and then until `afterwards` ends. Rejects values that begin with
  /// "bad", and maps those that begin with "[" to numbers. Returns what is in effect.
  std::string start(Start expected = Start::kAccepted, std::function<Task<>(Subscription&)> afterwards = {}) {
    std::string in_effect = "defaults";
    SubscriptionOptions options = options_;
    options.registry_timeout = member_->down ? 1ms : 1h;
    options.on_rejected = [this](const std::string& reason) { rejection_ = reason; };
    options.apply = decltype(options.apply)([&](std::optional<std::string> document) -> Task<> {
      if (document && document->starts_with("bad")) co_await Error::invalid_argument("it is bad");
      if (document && document->starts_with('[')) (void)co_await parse_json<std::vector<int>>(*document);
      in_effect = document.value_or("no document");
    });
    const auto client = std::make_shared<etcd::Client>(std::vector{etcd::fake_endpoint("member", member_)},
                                                       etcd::ClientOptions{.backoff = {.first = 1ms, .max = 5ms}});
    Subscriber subscriber(client, {.instance = "a"});
    Subscription subscription(subscriber, std::move(options));
    const std::function<Task<>()> observe([&]() -> Task<> {
      const Start started = co_await subscription.started();
      EXPECT_EQ(started, expected);
      if (afterwards) co_await afterwards(subscription);
    });
    const Result<> ended =
        Runtime({.workers = 1}).run([&] { return with_timeout(60s, race(subscription.run(), observe())); });
    EXPECT_TRUE(ended) << ended.error().to_string();
    return in_effect;
  }

  disk::TemporaryDirectory folder_;
  etcd::FakeStore store_;
  std::shared_ptr<etcd::FakeMember> member_ = std::make_shared<etcd::FakeMember>(store_);
  internal::Release release_;
  SubscriptionOptions options_{
      .key = {.group = "shop", .data_id = "order"}, .copy_file = folder_.path("config/order"), .copy_source = "one"};
  std::string rejection_;
};

TEST_F(SubscriptionStart, uses_the_copy_during_an_outage_and_then_follows_the_registry) {
  publish("first\n\xff");
  start();
  publish("second");
  member_->down = true;
  EXPECT_EQ(start(), "first\n\xff");
  EXPECT_EQ(start(Start::kAccepted,
                  [&](Subscription&) -> Task<> {
                    member_->set_down(false);
                    co_await skerry::testing::eventually(
                        [&] { return read_file(options_.copy_file, 1'000).value_or("").ends_with("second"); });
                  }),
            "second");
}

TEST_F(SubscriptionStart, uses_the_copy_if_the_current_version_is_rejected) {
  publish("first");
  start();
  publish("bad");
  store_.compacted = store_.revision;
  EXPECT_EQ(start(), "first");
  EXPECT_EQ(rejection_, "it is bad");
}

TEST_F(SubscriptionStart, goes_back_to_the_last_valid_version_without_a_copy) {
  for (const char* value : {"first", "second", "bad", "bad too"}) publish(value);
  EXPECT_EQ(start(), "second");
  std::filesystem::remove(options_.copy_file);
  store_.compacted = store_.revision;
  EXPECT_EQ(start(Start::kUnknown), "defaults");
}

TEST_F(SubscriptionStart, is_accepted_once_a_valid_version_arrives) {
  publish("bad");
  EXPECT_EQ(start(Start::kUnknown,
                  [&](Subscription& subscription) -> Task<> {
                    publish("good");
                    co_await subscription.accepted();
                  }),
            "good");
}

TEST_F(SubscriptionStart, tells_a_lost_document_from_a_deleted_one) {
  publish("first");
  start();
  store_.lose_everything();
  EXPECT_EQ(start(), "first");
  EXPECT_TRUE(rejection_.contains("the registry has lost the document")) << rejection_;
  publish(std::nullopt);
  EXPECT_EQ(start(), "no document");
  member_->down = true;
  EXPECT_EQ(start(), "no document");
}

TEST_F(SubscriptionStart, keeps_a_lost_document_through_later_compactions) {
  publish("first");
  store_.put("other", "");
  const std::function<Task<>(Subscription&)> lose_and_compact([&](Subscription&) -> Task<> {
    co_await skerry::testing::eventually([&] { return member_->watches == 2; });
    for (const bool is_loss : {true, false, false}) {
      member_->set_down(true);
      // Two watches break, and each is then refused.
      const int calls = member_->calls;
      co_await skerry::testing::eventually([&] { return member_->calls >= calls + 4; });
      if (is_loss) store_.lose_everything();
      for (int write = 0; write < 2; ++write) store_.put("other", "");
      if (!is_loss) store_.compacted = store_.revision;
      // Each fails to resume, and starts again after a listing.
      const int watches = member_->watches;
      member_->set_down(false);
      co_await skerry::testing::eventually([&] { return member_->watches >= watches + 4; });
    }
  });
  EXPECT_EQ(start(Start::kAccepted, lose_and_compact), "first");
}

TEST_F(SubscriptionStart, records_that_there_is_no_document_only_on_request) {
  EXPECT_EQ(start(), "no document");
  EXPECT_FALSE(std::filesystem::exists(options_.copy_file.parent_path()));
  options_.copies_absence = true;
  start();
  member_->down = true;
  EXPECT_EQ(start(), "no document");
}

TEST_F(SubscriptionStart, keeps_a_gray_release_out_of_the_copy) {
  publish("stable");
  start();
  release_.gray = GrayRelease{.instances = {"a"}, .version = 2};
  release_.gray_value = "on trial";
  store_.put(internal::release_key(options_.key), to_json(release_));
  EXPECT_EQ(start(), "on trial");
  member_->down = true;
  EXPECT_EQ(start(), "stable");
}

TEST_F(SubscriptionStart, ignores_a_copy_from_another_registry) {
  publish("first");
  start();
  member_->down = true;
  options_.copy_source = "another";
  EXPECT_EQ(start(Start::kUnknown), "defaults");
}

TEST_F(SubscriptionStart, cannot_start_with_a_damaged_copy_until_the_registry_answers) {
  publish("first");
  start();
  std::ofstream(options_.copy_file, std::ios::app) << "x";
  member_->down = true;
  start(Start::kUnusable);
  member_->down = false;
  publish(std::nullopt);
  EXPECT_EQ(start(), "no document");
  member_->down = true;
  EXPECT_EQ(start(), "no document");
}

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs between two starts
TEST_F(SubscriptionStart, keeps_secrets_encrypted_and_cannot_use_the_copy_without_their_key) {
  const std::string key = KeyRing::generate_key();
  ::setenv("SKERRY_SECRET_KEYS", key.c_str(), 1);
  const Defer restore([] { ::unsetenv("SKERRY_SECRET_KEYS"); });
  publish(*KeyRing::parse(key)->encrypt("hunter2"));
  EXPECT_EQ(start(), "hunter2");
  const std::string stored = *read_file(options_.copy_file, 1'000);
  EXPECT_TRUE(has_secret(stored) && !stored.contains("hunter2")) << stored;
  EXPECT_EQ(std::filesystem::status(options_.copy_file.parent_path()).permissions(), std::filesystem::perms::owner_all);
  ::unsetenv("SKERRY_SECRET_KEYS");
  EXPECT_EQ(start(Start::kUnusable), "defaults");
}

TEST_F(SubscriptionStart, a_rejection_does_not_quote_the_beginning_of_a_long_secret) {
  const std::string key = KeyRing::generate_key();
  ::setenv("SKERRY_SECRET_KEYS", key.c_str(), 1);
  const Defer restore([] { ::unsetenv("SKERRY_SECRET_KEYS"); });
  publish(to_json(std::vector{*KeyRing::parse(key)->encrypt("hunter2" + std::string(500, 'x'))}));
  start(Start::kUnknown);
  EXPECT_TRUE(rejection_.contains("integer") && !rejection_.contains("hunter2")) << rejection_;
}
// NOLINTEND(concurrency-mt-unsafe)

// The fake server has no transactions, which stand for every write here.
Task<> refuse_writes(grpc::ClientCall&, grpc::ClientNext next) {
  Result<> ended = co_await next().result();
  if (!ended && ended.error().code() == Code::kUnimplemented) co_await Error::resource_exhausted("too many requests");
  co_await std::move(ended);
}

TEST(Subscriber, reports_ever_more_slowly_to_a_registry_that_grants_leases_but_refuses_writes) {
  sim::Simulation simulation;
  etcd::FakeStore store;
  const etcd::LeaseId first_lease = store.next_lease;
  const auto member = std::make_shared<etcd::FakeMember>(store);
  auto dispatcher = std::make_shared<grpc::Dispatcher>();
  dispatcher->add(grpc::ServiceTraits<etcdserverpb::KV>::definition(member));
  dispatcher->add(grpc::ServiceTraits<etcdserverpb::Watch>::definition(member));
  dispatcher->add(grpc::ServiceTraits<etcdserverpb::Lease>::definition(member));
  const etcd::Client::Endpoint endpoint{"member",
                                        grpc::local_channel(dispatcher, {grpc::ClientInterceptor(&refuse_writes)})};
  Subscriber subscriber(std::make_shared<etcd::Client>(std::vector{endpoint}), {.instance = "a"});
  Subscription subscription(subscriber, {.key = {.group = "shop", .data_id = "order"},
                                         .apply = [](std::optional<std::string>) -> Task<> { co_return; }});
  (void)simulation.run([&] { return with_timeout(20s, race(subscriber.run(), subscription.run())); });
  EXPECT_GT(store.next_lease - first_lease, 3);
  EXPECT_LT(store.next_lease - first_lease, 20);
}

}  // namespace
}  // namespace skerry::config
