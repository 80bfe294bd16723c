// SPDX-License-Identifier: Apache-2.0
//
// What an operator relies on, with buses on the platform's broker: its groups, topic limits and refusals are real.
#include "cmd/skerry/ctl/testing/events_on_broker.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <map>
#include <optional>
#include <set>

#include "cmd/skerry/ctl/dead_letter_command.h"
#include "cmd/skerry/ctl/group_command.h"
#include "cmd/skerry/ctl/waiting_command.h"

#include "platform/operations/catch_up.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/durable/internal/housekeeping.h"
#include "skerry/events/internal/group_pause.h"
#include "skerry/events/internal/resolutions.h"
#include "skerry/events/schemas.h"
#include "skerry/events/service_bus.h"
#include "skerry/kafka/internal/partitioner.h"
#include "skerry/kafka/internal/topic_changes.h"

namespace skerry::cmd::events_on_broker_test {

const events::DeadLetterSelection kOutOfOrder{.out_of_order = true};

TEST_F(EventsOnBroker, a_subscriber_version_is_recorded_while_a_member_has_it) {
  run([this]() -> Task<> {
    constexpr auto kSubscriber = events::SchemaRole::kSubscriber;
    // As a program that does not tell its version leaves it.
    co_await record(kSubscriber, "order", {.type = "Paid", .format = "json"});
    co_await with_subscriber<Paid>([this]() -> Task<> {
      co_await until_recorded(kSubscriber, {2});
      co_await with_subscriber<PaidWithoutCents>([this]() -> Task<> {
        co_await until_members(2);
        co_await until_recorded(kSubscriber, {1, 2});
      });
      co_await until_recorded(kSubscriber, {2});
    });
    co_await with_subscriber<PaidWithoutCents>([this] { return until_recorded(events::SchemaRole::kSubscriber, {1}); });
  });
}

TEST_F(EventsOnBroker, a_renamed_field_is_refused_during_and_after_a_canary_that_does_not_read_it) {
  const auto expect_refusal = [this]() -> Task<> {  // tidy: allow(capture) outlives run()
    const auto bank = co_await bus("bank");
    co_await beside([&] { return bank->run(); },
                    [&]() -> Task<> {
                      const auto sent =
                          co_await bank->publish(PaidWithCentsRenamed{}, "k", {.topic = "orders"}).result();
                      EXPECT_TRUE(!sent && sent.error().message().contains("Paid.cents"));
                    });
  };
  run([&]() -> Task<> {
    co_await record(events::SchemaRole::kPublisher, "bank", events::schema_of<Paid>());
    co_await with_subscriber<Paid>([&]() -> Task<> {
      co_await until_recorded(events::SchemaRole::kSubscriber, {2});
      co_await with_subscriber<PaidWithoutCents>([&]() -> Task<> {
        co_await until_members(2);
        co_await until_recorded(events::SchemaRole::kSubscriber, {1, 2});
        co_await expect_refusal();
      });
      co_await until_recorded(events::SchemaRole::kSubscriber, {2});
      co_await expect_refusal();
    });
  });
}

TEST_F(EventsOnBroker, a_field_that_is_read_but_not_sent_is_logged_by_whichever_side_starts) {
  run([this]() -> Task<> {
    static constexpr std::string_view kWarning = "Paid.cents is not sent";
    co_await record(events::SchemaRole::kSubscriber, "order", events::schema_of<Paid>());
    co_await record(events::SchemaRole::kPublisher, "bank", events::schema_of<PaidWithoutCents>());
    co_await with_subscriber<Paid>([this] { return until([this] { return log_->count(kWarning) == 1; }); });
    const auto till = co_await bus("till");
    co_await beside([&] { return till->run(); },
                    [&]() -> Task<> {
                      co_await till->publish(PaidWithoutCents{}, "k", {.topic = "orders"});
                      co_await until([this] { return log_->count(kWarning) == 2; });
                    });
  });
}

TEST_F(EventsOnBroker, a_publisher_that_is_rolled_back_is_the_last_version_again) {
  run([this]() -> Task<> {
    co_await record(events::SchemaRole::kPublisher, "bank", events::schema_of<Paid>());
    co_await record(events::SchemaRole::kPublisher, "bank", events::schema_of<PaidWithoutCents>());
    const auto bank = co_await bus("bank");
    events::Schemas schemas(*producer_, *admin_);
    co_await beside([&] { return bank->run(); },
                    [&]() -> Task<> {
                      co_await bank->publish(Paid{}, "k", {.topic = "orders"});
                      co_await until([&]() -> Task<bool> {
                        const std::vector<events::SchemaEntry> entries = co_await schemas.list();
                        co_return entries.back().schema == events::schema_of<Paid>();
                      });
                    });
  });
}

TEST_F(EventsOnBroker, letters_whose_values_do_not_fit_into_memory_together_are_redriven_whole) {
  run([this]() -> Task<> {
    constexpr std::size_t kLetters = 24;
    constexpr std::size_t kBytes = 900'000;
    for (std::size_t i = 0; i < kLetters; ++i) co_await write_letter(std::to_string(i), kBytes + i, i == kLetters - 2);
    events::DeadLetters letters(*producer_, *admin_);
    const std::size_t count = co_await letters.redrive("orders", "order", {});
    EXPECT_EQ(count, kLetters);
    const kafka::TopicPartition retries{events::retry_topic("orders", "order"), 0};
    const auto sent = co_await admin_->read_range(retries, 0, 100);
    EXPECT_EQ(sent.size(), kLetters);
    for (const kafka::Record& record : sent)
      EXPECT_EQ(record.value.value_or("").size(), kBytes + std::stoul(record.key.value_or("")));
  });
}

TEST_F(EventsOnBroker, a_large_letter_is_redriven_and_a_lost_one_stops_only_its_key) {
  const auto body = [this]() -> Task<> {  // tidy: allow(capture) outlives run()
    co_await write_letter("lost", 1, true, true);
    co_await write_letter("large", 2'000'000, true);
    co_await write_letter("lost", 1, false);
    co_await write_letter("small", 1, false);
    DeadLetterArguments arguments;
    arguments.kafka = broker_;
    arguments.action = DeadLetterAction::kRedrive;
    arguments.topic = "orders";
    arguments.group = "order";
    arguments.all = true;
    std::string output;
    const Result<> ended = co_await run_dead_letter_command(arguments, output).result();
    EXPECT_TRUE(ended.error().message().contains("dead letter 0:0")) << ended.error().to_string();
    EXPECT_EQ(output, "redriven 2 dead letters of orders for order\n");
    const Texts keys = co_await keys_in("orders.order.retry");
    EXPECT_EQ(keys, (Texts{"large", "small"}));
  };
  run(body, "3000000");
}

TEST_F(EventsOnBroker, redriving_all_asks_for_the_rest_with_the_last_letter_of_a_held_key) {
  run([this]() -> Task<> {
    for (const char* key : {"twice", "once", "twice"}) co_await write_letter(key, 1, false, false, true);
    co_await write_letter("free", 1, false);
    DeadLetterArguments arguments;
    arguments.kafka = broker_;
    arguments.action = DeadLetterAction::kRedrive;
    arguments.topic = "orders";
    arguments.group = "order";
    arguments.all = true;
    std::string output;
    co_await run_dead_letter_command(arguments, output);
    std::map<std::string, Texts> headers;
    const auto records = co_await admin_->read_range({"orders.order.retry", 0}, 0, 100);
    for (const kafka::Record& redrive : records) {
      const std::string* rest = redrive.header("dlq_redrive_rest");
      headers[redrive.key.value_or("")].push_back(rest != nullptr ? *rest : "none");
    }
    EXPECT_EQ(headers["twice"], (Texts{"none", "all"}));
    EXPECT_EQ(headers["once"], Texts{"all"});
    EXPECT_EQ(headers["free"], Texts{"none"});
  });
}

TEST_F(EventsOnBroker, a_filter_asks_for_the_rest_of_a_held_key_only_if_it_selects_all_its_letters) {
  run([this]() -> Task<> {
    co_await write_letter("partly", 1, false, false, true);
    co_await write_letter("partly", 2, false, false, true);
    co_await write_letter("wholly", 1, false, false, true);
    events::DeadLetters letters(*producer_, *admin_);
    const events::DeadLetterSelection small{.filter = [](const auto& letter) { return letter.record.value == "x"; }};
    const std::size_t count = co_await letters.redrive("orders", "order", small);
    EXPECT_EQ(count, 2U);
    const kafka::TopicPartition retries{events::retry_topic("orders", "order"), 0};
    const auto sent = co_await admin_->read_range(retries, 0, 100);
    EXPECT_EQ(sent.at(0).header("dlq_redrive_rest"), nullptr);
    EXPECT_NE(sent.at(1).header("dlq_redrive_rest"), nullptr);
  });
}

TEST_F(EventsOnBroker, of_two_redrives_at_once_one_stops_and_few_letters_are_sent_twice) {
  run([this]() -> Task<> {
    constexpr int kLetters = 60;
    for (int i = 0; i < kLetters; ++i) co_await write_letter(std::to_string(i % 20), 1, false);
    events::DeadLetters letters(*producer_, *admin_);
    for (const int at_once : {2, 1}) {
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < at_once; ++i) {
          scope.go([&]() -> Task<> {
            const Result<std::size_t> count = co_await letters.redrive("orders", "order", {}).result();
            EXPECT_TRUE(count || count.error().code() == Code::kAborted) << count.error().to_string();
          });
        }
        co_return;
      });
    }
    const kafka::TopicPartition retries{events::retry_topic("orders", "order"), 0};
    const auto sent = co_await admin_->read_range(retries, 0, 2 * kLetters);
    std::set<std::int64_t> originals;
    std::map<std::string, std::int64_t> last_of_key;
    for (const kafka::Record& record : sent) {
      const std::int64_t offset = events::redrive_of(record).value().value().died.offset;
      if (!originals.insert(offset).second) continue;
      EXPECT_GE(offset, std::exchange(last_of_key[record.key.value_or("")], offset));
    }
    EXPECT_EQ(originals.size(), kLetters);
    EXPECT_LT(sent.size(), kLetters * 3 / 2);
  });
}

TEST_F(EventsOnBroker, a_letter_that_is_discarded_during_a_redrive_is_not_sent) {
  run([this]() -> Task<> {
    for (const char* key : {"a", "b"}) co_await write_letter(key, 1, false);
    events::DeadLetters letters(*producer_, *admin_);
    const std::vector<events::DeadLetter> listed = co_await letters.list("orders", "order");
    events::internal::Resolutions redrive(*producer_, *admin_, "orders.order.dlq", true);
    co_await redrive.start();
    const events::DeadLetterSelection second{.filter = [](const auto& letter) { return letter.record.key == "b"; }};
    co_await letters.discard("orders", "order", second);
    co_await redrive.refresh();
    for (const events::DeadLetter& letter : listed) EXPECT_EQ(redrive.is_resolved(letter), letter.record.key == "b");
  });
}

TEST_F(EventsOnBroker, an_event_has_one_letter_which_the_replay_that_handles_it_resolves) {
  run([this]() -> Task<> {
    const auto database = co_await databases_.open("order");
    const auto order = co_await bus("order", database.get());
    const kafka::TopicSpec retries{.name = "orders.order.retry"};
    co_await admin_->ensure_topic(retries);
    std::atomic<bool> healed = false;
    order->subscribe<Paid>("orders", "order", [&healed](Paid) -> Task<> {
      if (!healed) co_await Error::invalid_argument("not yet");
    });
    const auto until_letters = [&](std::ptrdiff_t deaths, std::size_t listed) {
      return until([&, deaths, listed]() -> Task<bool> {
        if (log_->count("became a dead letter") != deaths) co_return false;
        const auto letters = co_await order->dead_letters().list("orders", "order");
        co_return letters.size() == listed;
      });
    };
    co_await beside([&] { return order->run(); },
                    [&]() -> Task<> {
                      co_await order->publish(Paid{}, "k", {.topic = "orders"});
                      co_await until_letters(1, 1);
                      co_await until_committed(1);
                      co_await order->replays().start("orders", "order", {});
                      co_await until_letters(2, 1);
                      healed = true;
                      co_await order->replays().start("orders", "order", {});
                      co_await until_letters(2, 0);
                    });
  });
}

TEST_F(EventsOnBroker, an_operator_discards_an_outbox_event_that_the_broker_refuses) {
  const auto body = [this]() -> Task<> {  // tidy: allow(capture) outlives run()
    const sql::DatabaseOptions options = databases_.options("bank");
    const auto database = co_await sql::Database::open(options);
    const auto bank = co_await bus("bank", database.get());
    co_await database->transaction([&](sql::Transaction& tx) -> Task<> {
      for (const char* key : {"corrupt", "stuck", "stuck", "free"}) {
        const auto stored = co_await tx.one<int>("select count(*) from skerry_outbox");
        const Paid paid{.order = std::string(stored == 1 ? 50'000 : 1, 'x')};
        co_await bank->outbox().publish(tx, paid, key, {.topic = key == std::string("free") ? "others" : "orders"});
      }
      co_await tx.execute("update skerry_outbox set record = ? where position = 1", sql::Blob{"\xff"});
    });
    const auto until_unsent = [&](std::int64_t count) {
      return until([&, count]() -> Task<bool> { co_return (co_await bank->outbox().backlog()).events == count; });
    };
    WaitingArguments arguments;
    arguments.action = "list";
    arguments.service = options.schema;
    arguments.database = options.url.empty() ? options.path : options.url;
    std::string output;
    co_await beside([&] { return bank->run(); },
                    [&]() -> Task<> {
                      co_await until_unsent(3);
                      co_await run_waiting_command(arguments, output);
                      EXPECT_TRUE(output.contains("(corrupt)") && output.contains("stuck  Paid  50")) << output;
                      arguments.action = "discard";
                      arguments.ids = {"1", "99", "2"};
                      const Result<> ended = co_await run_waiting_command(arguments, output).result();
                      EXPECT_EQ(ended.error().code(), Code::kNotFound);
                      EXPECT_TRUE(output.ends_with("discarded 2 events\n")) << output;
                      co_await until_unsent(0);
                    });
    const Texts keys = co_await keys_in("orders");
    EXPECT_TRUE(!keys.empty() && keys.back() == "stuck");
    arguments.service = "misspelt";
    if (options.url.empty()) arguments.database += ".misspelt";
    const Result<> misspelt = co_await run_waiting_command(arguments, output).result();
    EXPECT_EQ(misspelt.error().code(), Code::kNotFound);
  };
  run(body, "20000");
}

TEST_F(EventsOnBroker, the_age_of_the_outbox_rises_while_a_row_is_stuck) {
  run([this]() -> Task<> {
    const auto database = co_await databases_.open("bank");
    const auto bank = co_await bus("bank", database.get());
    co_await database->transaction([&](sql::Transaction& tx) -> Task<> {
      co_await bank->outbox().publish(tx, Paid{}, "k", {.topic = "orders"});
      co_await tx.execute("update skerry_outbox set record = ?", sql::Blob{"\xff"});
    });
    const telemetry::Gauge age =
        metrics_->gauge("skerry_outbox_oldest_seconds", "Age of the oldest event in the outbox");
    co_await beside([&] { return bank->run(); },
                    [&]() -> Task<> {
                      co_await until([&] { return age.value() > 0; });
                      const double first = age.value();
                      co_await until([&] { return age.value() > first; });
                      co_await database->execute("delete from skerry_outbox");
                      co_await until([&] { return age.value() == 0; });
                    });
  });
}

TEST_F(EventsOnBroker, an_unusable_certificate_file_is_an_error) {
  run([this]() -> Task<> {
    properties_ = {{"security.protocol", "SSL"}, {"ssl.ca.location", directory_.path("missing.pem")}};
    const auto order = co_await bus("order").result();
    EXPECT_TRUE(!order && order.error().message().contains("ssl.ca.location"));
  });
}

TEST_F(EventsOnBroker, a_bus_follows_the_password_in_its_properties_file) {
  run([this]() -> Task<> {
    const std::string path = directory_.path("client.properties");
    const auto write_login = [&path](const char* user) {
      std::ofstream(path) << "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.username=" << user
                          << "\nsasl.password=" << user << "-secret\n";
    };
    const kafka::Properties both{{"old", "old-secret"}, {"new", "new-secret"}};
    const kafka::Properties only_new{{"new", "new-secret"}};
    write_login("old");
    const kafka::PropertySources sources{.file = path};
    properties_ = co_await kafka::load_properties(sources);
    std::unique_ptr<Bus> order;
    co_await with_secured_broker(both, [&]() -> Task<> {
      order = co_await bus("order");
      co_await order->publish(Paid{}, "k", {.topic = "orders"});
    });
    int handled = 0;
    order->subscribe<Paid>("orders", "order", [&handled](Paid paid) -> Task<> {
      handled = std::max(handled, paid.cents);
      co_return;
    });
    const auto round_trip = [&]() -> Task<> {  // tidy: allow(capture) outlives its tasks
      const Paid paid{.cents = handled + 1};
      co_await order->publish(paid, "k", {.topic = "orders"});
      co_await until([&] { return handled == paid.cents; });
      (void)co_await order->dead_letters().list("orders", "order");
    };
    co_await beside([&] { return order->run(); },
                    [&]() -> Task<> {
                      co_await with_secured_broker(both, [&]() -> Task<> {
                        co_await round_trip();
                        std::ofstream(path) << "";
                        co_await until([this] { return log_->count("the previous ones stay in use") > 0; });
                        co_await round_trip();
                        write_login("new");
                        co_await until([this] { return log_->count("reconnects with changed credentials") >= 3; });
                        co_await round_trip();
                      });
                      co_await with_secured_broker(only_new, round_trip);
                    });
  });
}

TEST_F(EventsOnBroker, a_backlog_keeps_its_order_when_partitions_are_added) {
  run([this]() -> Task<> {
    static constexpr std::size_t kKeys = 20;
    // From two partitions to three, keys also move between the old ones.
    for (const int partitions : {2, 3}) {
      co_await admin_->add_partitions("orders", partitions);
      const auto bank = co_await bus("bank");
      for (std::size_t key = 0; key < kKeys; ++key) {
        const Paid paid{.order = std::to_string(key), .cents = partitions};
        co_await bank->publish(paid, paid.order, {.topic = "orders"});
      }
    }
    std::map<std::string, std::vector<int>> handled;
    bool healed = false;
    const auto handler = [&](Paid paid) -> Task<> {  // tidy: allow(capture) outlives the buses
      if (paid.cents == 2 && !healed) co_await Error::unavailable("no bank");
      handled[paid.order].push_back(paid.cents);
    };
    const auto one = co_await bus("order");
    const auto two = co_await bus("order");
    one->subscribe<Paid>("orders", "order", handler);
    two->subscribe<Paid>("orders", "order", handler);
    co_await beside([&] { return race(one->run(), two->run()); },
                    [&]() -> Task<> {
                      co_await until_members(2);
                      const auto failures = [this] { return log_->count("unavailable dependency"); };
                      const auto before = failures();
                      co_await until([&] { return std::cmp_greater(failures() - before, 2 * kKeys); });
                      healed = true;
                      const auto has_both = [](const auto& key) { return key.second.size() >= 2; };
                      co_await until([&] { return handled.size() == kKeys && std::ranges::all_of(handled, has_both); });
                    });
    for (const auto& [key, order] : handled) EXPECT_EQ(order, (std::vector<int>{2, 3})) << key;
    EXPECT_EQ(log_->count("can overtake"), 0);
  });
}

TEST_F(EventsOnBroker, an_event_with_only_unknown_fields_needs_a_recorded_version_or_the_property) {
  run([this]() -> Task<> {
    co_await record(events::SchemaRole::kPublisher, "newer", events::schema_of<NotedWithTag>());
    co_await write_noted("newer", R"({"amount":7})", 1h);
    co_await write_noted("newer", R"({"tag":"x"})", 1h);
    co_await write_noted("stranger", R"({"tag":"x"})", 1h);
    co_await write_noted("empty", "{}", 1h);
    std::multiset<std::string> handled;
    const auto handler = [&](Noted, events::EventContext context) -> Task<> {  // tidy: allow(capture) outlives them
      handled.insert(context.event().source);
      co_return;
    };
    const auto order = co_await bus("order");
    order->subscribe<Noted>("orders", "order", handler);
    const auto until_ended = [&](int count) {
      return until([&, count] { return std::ssize(handled) + log_->count("became a dead letter") == count; });
    };
    co_await beside([&] { return order->run(); },
                    [&]() -> Task<> {
                      co_await until_ended(4);
                      co_await write_noted("late", R"({"tag":"x"})", -9s);
                      co_await until([&] { return handled.contains("late") || log_->count("has been read yet") > 0; });
                      co_await record(events::SchemaRole::kPublisher, "late", events::schema_of<NotedWithTag>());
                      co_await until_ended(5);
                    });
    EXPECT_EQ(handled, (std::multiset<std::string>{"empty", "late", "newer"}));
    const auto letters = co_await order->dead_letters().list("orders", "order");
    EXPECT_EQ(letters.size(), 2U);
    for (const events::DeadLetter& letter : letters) {
      EXPECT_TRUE(letter.death.error.contains("skerry.schema.allow=Noted")) << letter.death.error;
    }

    handled.clear();
    properties_ = {{"skerry.schema.allow", "Paid, Noted"}};
    const auto audit = co_await bus("audit");
    audit->subscribe<Noted>("orders", "audit", handler);
    co_await beside([&] { return audit->run(); }, [&] { return until([&] { return handled.size() == 5; }); });
  });
}

TEST_F(EventsOnBroker, a_redrive_runs_on_the_instance_that_has_its_key_after_partitions_were_added) {
  run([this]() -> Task<> {
    const std::string key = key_of_partition(1);
    const kafka::TopicSpec retries{.name = "orders.order.retry"};
    co_await admin_->ensure_topic(retries);
    properties_ = {{"topic.metadata.refresh.interval.ms", "500"}};
    bool healed = false;
    std::vector<const Bus*> handled_by;
    const auto one = co_await bus("order");
    const auto two = co_await bus("order");
    for (Bus* member : {one.get(), two.get()}) {
      member->subscribe<Paid>("orders", "order", [&, member](Paid) -> Task<> {
        if (!healed) co_await Error::invalid_argument("not yet");
        handled_by.push_back(member);
      });
    }
    co_await beside([&] { return race(one->run(), two->run()); },
                    [&]() -> Task<> {
                      co_await until_members(2);
                      co_await one->publish(Paid{}, key, {.topic = "orders"});
                      co_await until_committed(1);
                      healed = true;
                      co_await admin_->add_partitions("orders", 2);
                      const auto bank = co_await bus("bank");
                      co_await bank->publish(Paid{}, key, {.topic = "orders"});
                      co_await until([&] { return !handled_by.empty(); });
                      co_await bank->dead_letters().redrive("orders", "order", kOutOfOrder);
                      co_await until([&] { return handled_by.size() >= 2; });
                    });
    EXPECT_EQ(handled_by.at(0), handled_by.at(1));
  });
}

TEST_F(EventsOnBroker, a_waiting_redrive_follows_its_key_to_an_added_partition) {
  run([this]() -> Task<> {
    properties_ = {{"topic.metadata.refresh.interval.ms", "500"}};
    const std::string moved = key_of_partition(1);
    bool healed = false;
    int handled = 0;
    const auto before = co_await bus("order");
    const auto after = co_await bus("order");
    for (Bus* member : {before.get(), after.get()}) {
      member->subscribe<Paid>("orders", "order", [&](Paid) -> Task<> {
        if (!healed) co_await Error::invalid_argument("not yet");
        ++handled;
      });
    }
    co_await before->publish(Paid{}, moved, {.topic = "orders"});
    co_await before->publish(Paid{}, key_of_partition(0), {.topic = "orders"});
    co_await beside([&] { return before->run(); },
                    [&]() -> Task<> {
                      co_await until([this]() -> Task<bool> {
                        const auto commits = co_await admin_->committed("order");
                        co_return !commits.empty() && commits.front().offset == 2;
                      });
                    });
    healed = true;
    events::DeadLetters letters(*producer_, *admin_);
    co_await letters.redrive("orders", "order", {});
    co_await admin_->add_partitions("orders", 2);
    co_await beside([&] { return after->run(); }, [&]() -> Task<> { co_await until([&] { return handled >= 2; }); });
    const kafka::TopicPartition added{"orders.order.retry", 1};
    const auto forwarded = co_await admin_->read_range(added, 0, 100);
    EXPECT_FALSE(forwarded.empty());
    for (const kafka::Record& record : forwarded) EXPECT_EQ(record.key, moved);
  });
}

TEST_F(EventsOnBroker, a_moved_key_is_not_redriven_while_its_former_partition_has_events_of_it) {
  run([this]() -> Task<> {
    const std::string moved = key_of_partition(1);
    co_await write_letter(moved, 1, false);
    co_await write_letter(key_of_partition(0), 1, false);
    const kafka::Record unfinished{.topic = "orders", .key = moved, .value = "x"};
    co_await producer_->send(unfinished);
    co_await grow_with(moved);
    events::DeadLetters letters(*producer_, *admin_);
    const auto early = co_await letters.redrive("orders", "order", kOutOfOrder).result();
    EXPECT_TRUE(!early && early.error().message().contains("unfinished events in orders[0]"));
    const std::vector<kafka::PartitionOffset> caught_up{{{"orders", 0}, 3}};
    co_await admin_->set_committed("order", caught_up);
    const std::size_t count = co_await letters.redrive("orders", "order", kOutOfOrder);
    EXPECT_EQ(count, 1U);
    const Texts stayed = co_await keys_in("orders.order.retry");
    EXPECT_EQ(stayed, Texts{key_of_partition(0)});
  });
}

TEST_F(EventsOnBroker, a_redrive_keeps_its_partition_under_another_partitioner) {
  run([this]() -> Task<> {
    co_await write_letter(key_of_partition(1), 1, false);
    co_await grow_with(key_of_partition(0));
    events::DeadLetters letters(*producer_, *admin_);
    co_await letters.redrive("orders", "order", {});
    const Texts stayed = co_await keys_in("orders.order.retry");
    EXPECT_EQ(stayed, Texts{key_of_partition(1)});
  });
}

TEST_F(EventsOnBroker, a_redrive_that_cannot_follow_its_key_becomes_a_dead_letter_again) {
  run([this]() -> Task<> {
    properties_ = {{"topic.metadata.refresh.interval.ms", "500"}};
    const std::string moved = key_of_partition(1);
    bool healed = false;
    Event proceed;
    Texts handled;
    const auto before = co_await bus("order");
    const auto after = co_await bus("order");
    for (Bus* member : {before.get(), after.get()}) {
      member->subscribe<Paid>("orders", "order", [&](Paid paid) -> Task<> {
        if (!healed) co_await Error::invalid_argument("not yet");
        if (paid.order == "blocks the commit") co_await proceed.wait();
        if (paid.order == "letter") handled.push_back(paid.order);
      });
    }
    const auto publish = [&](std::string order, std::string key) -> Task<> {  // tidy: allow(capture) awaited at once
      const Paid paid{.order = std::move(order)};
      co_await after->publish(paid, std::move(key), {.topic = "orders"});
    };
    co_await publish("letter", moved);
    co_await beside([&] { return before->run(); }, [this] { return until_committed(1); });
    healed = true;
    events::DeadLetters letters(*producer_, *admin_);
    co_await letters.redrive("orders", "order", {});
    co_await publish("blocks the commit", key_of_partition(0));
    co_await publish("backlog", moved);
    co_await admin_->add_partitions("orders", 2);
    co_await beside([&] { return after->run(); },
                    [&]() -> Task<> {
                      co_await until([&] { return !handled.empty() || log_->count("became a dead letter") >= 2; });
                      EXPECT_EQ(handled, Texts{});
                      const auto again = co_await letters.list("orders", "order");
                      EXPECT_TRUE(again.size() == 1 && again[0].death.error.contains("unfinished events in orders[0]"));
                      proceed.set();
                      co_await until_committed(3);
                      const auto bank = co_await bus("bank");
                      co_await bank->dead_letters().redrive("orders", "order", kOutOfOrder);
                      co_await until([&] { return !handled.empty(); });
                    });
  });
}

class OtherPartitioner : public EventsOnBroker, public ::testing::WithParamInterface<const char*> {
 protected:
  static constexpr std::size_t kKeys = 40;

  /// Grows the topic, and writes a record for each key as another program would. Returns the keys of partition 0.
  Task<Texts> write_round(int partitions) {
    co_await admin_->add_partitions("orders", partitions);
    kafka::ProducerOptions options{.connection = {.brokers = broker_}};
    options.connection.properties["partitioner"] = GetParam();
    producer_ = co_await kafka::Producer::create(options);
    Texts first;
    for (std::size_t key = 0; key < kKeys; ++key) {
      const Paid paid{.order = std::to_string(key), .cents = partitions};
      const kafka::Record record{.topic = "orders", .key = paid.order, .value = to_json(paid)};
      const kafka::Delivery sent = co_await producer_->send(record);
      if (sent.partition.partition == 0) first.push_back(paid.order);
    }
    co_return first;
  }
};
INSTANTIATE_TEST_SUITE_P(, OtherPartitioner, ::testing::Values("consistent_random", "fnv1a_random"),
                         [](const auto& tested) { return std::string(tested.param); });

TEST_P(OtherPartitioner, a_redrive_follows_its_key) {
  run([this]() -> Task<> {
    for (std::size_t key = 0; key < kKeys; ++key) co_await write_letter(std::to_string(key), 1, false);
    const Texts unmoved = co_await write_round(2);
    events::DeadLetters letters(*producer_, *admin_);
    const std::size_t count = co_await letters.redrive("orders", "order", kOutOfOrder);
    EXPECT_EQ(count, kKeys);
    const Texts stayed = co_await keys_in("orders.order.retry");
    EXPECT_EQ(stayed, unmoved);
  });
}

TEST_P(OtherPartitioner, a_backlog_keeps_its_order) {
  run([this]() -> Task<> {
    co_await write_round(2);
    co_await write_round(3);
    std::map<std::string, std::vector<int>> handled;
    bool healed = false;
    const auto one = co_await bus("order");
    const auto two = co_await bus("order");
    for (Bus* member : {one.get(), two.get()}) {
      member->subscribe<Paid>("orders", "order",
                              [&](Paid paid) -> Task<> {
                                if (paid.cents == 2 && !healed) co_await Error::unavailable("no bank");
                                handled[paid.order].push_back(paid.cents);
                              },
                              {.accept_plain_records = true});
    }
    co_await beside(
        [&] { return race(one->run(), two->run()); },
        [&]() -> Task<> {
          co_await until_members(2);
          const auto before = log_->count("unavailable dependency");
          co_await until([&] { return std::cmp_greater(log_->count("unavailable dependency") - before, 2 * kKeys); });
          healed = true;
          const auto has_both = [](const auto& key) { return key.second.size() >= 2; };
          co_await until([&] { return handled.size() == kKeys && std::ranges::all_of(handled, has_both); });
        });
    for (const auto& [key, order] : handled) EXPECT_EQ(order, (std::vector<int>{2, 3})) << key;
  });
}

TEST_F(EventsOnBroker, a_topic_that_comes_back_with_fewer_partitions_is_reported) {
  properties_ = {{"topic.metadata.refresh.interval.ms", "200"}};
  run([this]() -> Task<> {
    co_await admin_->add_partitions("orders", 4);
    const kafka::Record tombstone{.topic = "orders", .partition = 0, .key = "k"};
    co_await producer_->send(tombstone);
    co_await with_subscriber<Paid>([this]() -> Task<> {
      co_await until_committed(1);
      co_await admin_->delete_topic("orders");
      const kafka::TopicSpec smaller{.name = "orders"};
      co_await admin_->ensure_topic(smaller);
      co_await until([this] { return log_->count("re-created with fewer partitions") == 1; });
    });
  });
}

TEST_F(EventsOnBroker, a_pause_reaches_every_member) {
  properties_ = {{"topic.metadata.refresh.interval.ms", "200"}};
  run([this]() -> Task<> {
    co_await admin_->add_partitions("orders", 2);
    co_await with_subscriber<Paid>([this] {
      return with_subscriber<Paid>([this]() -> Task<> {
        co_await until_members(2);
        GroupArguments arguments;
        arguments.kafka = broker_;
        arguments.group = "order";
        std::string output;
        for (const bool pause : {true, false}) {
          arguments.pause = pause;
          co_await run_group_command(arguments, output);
          co_await until([&] { return log_->count(pause ? "group was paused" : "group was resumed") == 2; });
        }
        EXPECT_EQ(output, "paused order\nresumed order\n");
      });
    });
  });
}

TEST_F(EventsOnBroker, sagas_learn_that_a_pause_delays_their_replies) {
  properties_ = {{"topic.metadata.refresh.interval.ms", "200"}};
  run([this]() -> Task<> {
    const auto database = co_await databases_.open("order");
    const auto house = durable::Housekeeping::of(*database);
    const auto member = co_await bus("order", database.get());
    member->subscribe<Paid>("orders", "order", [](Paid) -> Task<> { co_return; });
    co_await beside([&] { return member->run(); },
                    [&]() -> Task<> {
                      co_await until_members(1);
                      EXPECT_FALSE(house->broker_delays_replies());
                      GroupArguments arguments;
                      arguments.kafka = broker_;
                      arguments.group = "order";
                      arguments.pause = true;
                      std::string output;
                      co_await run_group_command(arguments, output);
                      co_await until([&] { return house->broker_delays_replies(); });
                    });
  });
}

TEST_F(EventsOnBroker, a_stray_record_does_not_end_a_pause) {
  run([this]() -> Task<> {
    const kafka::TopicSpec requests{.name = events::internal::pause_topic("order"), .partitions = 1};
    co_await admin_->ensure_topic(requests);
    const std::int64_t end = co_await events::internal::write_pause(*producer_, *admin_, "order", true);
    kafka::Record stray{.topic = requests.name, .value = "hello"};
    co_await producer_->send(std::move(stray));
    const events::internal::GroupPause pause = co_await events::internal::read_pause(*admin_, "order", end + 1);
    EXPECT_TRUE(pause.paused);
  });
}

TEST_F(EventsOnBroker, catching_up_starts_at_the_first_missing_event_and_counts_those_that_are_too_old) {
  run([this]() -> Task<> {
    for (const auto age : {9h, 7h, 1h, 0h}) co_await write_noted("bank", "{}", age);
    const events::internal::EventGaps gaps{.gaps = {{"order", "orders", 0, 1, 4}}, .inbox_retention_hours = 5};
    const std::vector<platform::CatchUp> plan = co_await platform::plan_catch_up(*admin_, gaps);
    EXPECT_EQ(plan.at(0).missing, 3);
    EXPECT_EQ(plan.at(0).lost, 1);
    EXPECT_EQ(std::chrono::floor<std::chrono::hours>(system_now() - plan.at(0).since), 7h);
  });
}

TEST_F(EventsOnBroker, a_service_orders_moved_keys_if_its_code_says_so_and_its_operator_does_not_object) {
  run([this]() -> Task<> {
    const std::string name = "skerry.order.moved.keys";
    for (const bool objects : {false, true}) {
      events::ServiceBus service("order");
      service.options().properties[name] = "true";
      if (objects) properties_[name] = "false";
      co_await service.open(nullptr, broker_, properties_);
      EXPECT_EQ(service.options().properties[name], objects ? "false" : "true");
    }
  });
}

TEST_F(EventsOnBroker, a_group_commits_before_its_first_event_so_that_the_broker_keeps_its_events) {
  run([this]() -> Task<> {
    co_await with_subscriber<Paid>([&]() -> Task<> {
      std::vector<kafka::PartitionOffset> commits;
      co_await until([&]() -> Task<bool> {
        commits = co_await admin_->committed("order");
        co_return !commits.empty();
      });
      EXPECT_EQ(commits.at(0).partition.topic, "orders");
      EXPECT_EQ(commits.at(0).offset, 0);
    });
  });
}

TEST_F(EventsOnBroker, a_list_of_letters_is_bounded_in_bytes) {
  run([this]() -> Task<> {
    constexpr std::size_t kBytes = 900'000;
    constexpr std::size_t kCount = events::kMaxListedDeadLetterBytes / kBytes + 1;
    for (std::size_t i = 1; i <= kCount; ++i) co_await write_letter(std::to_string(i), kBytes, false);
    events::DeadLetters letters(*producer_, *admin_);
    const std::vector<events::DeadLetter> listed = co_await letters.list("orders", "order");
    EXPECT_EQ(listed.size(), kCount);
    EXPECT_EQ(std::ranges::count(listed, true, &events::DeadLetter::truncated), 1);
    const auto lacks_value = std::ranges::find(listed, true, &events::DeadLetter::truncated);
    if (lacks_value == listed.end()) co_return;
    EXPECT_FALSE(lacks_value->record.value);
    const auto has_its_key = [&](const events::DeadLetter& one) { return one.record.key == lacks_value->record.key; };
    const std::vector<events::DeadLetter> chosen = co_await letters.list("orders", "order", kCount, has_its_key);
    EXPECT_TRUE(chosen.size() == 1 && chosen[0].record.value);
  });
}

TEST_F(EventsOnBroker, a_retired_group_can_be_deleted) {
  run([this]() -> Task<> {
    const std::vector<kafka::PartitionOffset> place{{{"orders", 0}, 0}};
    co_await admin_->set_committed("order", place);
    GroupArguments arguments;
    arguments.kafka = broker_;
    arguments.group = "order";
    arguments.remove = true;
    std::string output;
    co_await run_group_command(arguments, output);
    EXPECT_EQ(output, "deleted order\n");
    const Texts groups = co_await admin_->groups();
    EXPECT_EQ(groups, Texts{});
  });
}

TEST_F(EventsOnBroker, events_that_were_deleted_unread_are_missing_after_the_group_has_gone_on) {
  run([this]() -> Task<> {
    for (int i = 0; i < 5; ++i) co_await write_noted("bank", "{}", 0s);
    const std::vector<kafka::PartitionOffset> place{{{"orders", 0}, 1}};
    co_await admin_->set_committed("order", place);
    co_await kafka::internal::delete_records_before(admin_->options(), place.front().partition, 3);
    const auto database = co_await databases_.open("order");
    const auto member = co_await bus("order", database.get());
    member->subscribe<Noted>("orders", "order", [](Noted) -> Task<> { co_return; });
    std::vector<events::internal::EventGap> gaps;
    co_await beside([&] { return member->run(); },
                    [&]() -> Task<> {
                      co_await until_committed(5);
                      co_await until([&]() -> Task<bool> {
                        gaps = co_await events::internal::list_gaps(*database);
                        co_return !gaps.empty();
                      });
                    });
    EXPECT_EQ(gaps.at(0).first_offset, 1);
    EXPECT_EQ(gaps.at(0).end_offset, 3);
  });
}

TEST_F(EventsOnBroker, a_letter_that_its_key_has_overtaken_is_redriven_only_on_request) {
  run([this]() -> Task<> {
    for (const char* key : {"refunded", "waiting", "waiting", "waiting"}) co_await write_letter(key, 1, false);
    const kafka::Record later{.topic = "orders", .key = "refunded", .value = "x"};
    co_await producer_->send(later);
    events::DeadLetters letters(*producer_, *admin_);
    const events::DeadLetterSelection last{.one = events::DeadLetterSelection::One{.offset = 3}};
    co_await letters.discard("orders", "order", last);
    const auto refused = co_await letters.redrive("orders", "order", {}).result();
    EXPECT_TRUE(!refused && refused.error().message().contains("its key has gone on with orders[0]@4"));
    Texts sent = co_await keys_in("orders.order.retry");
    EXPECT_EQ(sent, (Texts{"waiting", "waiting"}));
    co_await letters.redrive("orders", "order", kOutOfOrder);
    sent = co_await keys_in("orders.order.retry");
    EXPECT_EQ(sent, (Texts{"waiting", "waiting", "refunded"}));
  });
}

TEST_F(EventsOnBroker, resolved_letters_are_deleted_up_to_the_first_unresolved_one) {
  run([this]() -> Task<> {
    for (const char* key : {"a", "b", "c"}) co_await write_letter(key, 1, false);
    events::DeadLetters letters(*producer_, *admin_);
    const events::DeadLetterSelection outer{.filter = [](const auto& letter) { return letter.record.key != "b"; }};
    co_await letters.discard("orders", "order", outer);
    const auto first = co_await letters.show("orders", "order", 0, 0).result();
    EXPECT_TRUE(!first && first.error().code() == Code::kNotFound);
    const std::size_t redriven = co_await letters.redrive("orders", "order", {});
    EXPECT_EQ(redriven, 1U);
    Texts left = co_await keys_in("orders.order.dlq");
    EXPECT_EQ(left, Texts{});
    left = co_await keys_in("orders.order.retry");
    EXPECT_EQ(left, Texts{"b"}) << "the group has not read it";
    const std::vector<kafka::PartitionOffset> read{{{"orders.order.retry", 0}, 1}};
    co_await admin_->set_committed("order", read);
    co_await letters.discard("orders", "order", {});
    left = co_await keys_in("orders.order.retry");
    EXPECT_EQ(left, Texts{});
  });
}

}  // namespace skerry::cmd::events_on_broker_test
