// SPDX-License-Identifier: Apache-2.0
//
// The behaviour of work queues, which is the same on every broker. The environment selects the broker: the Kafka in
// SKERRY_KAFKA_BROKERS, the embedded broker of the program in SKERRY_QUEUE_EMBEDDED, memory with SKERRY_QUEUE_MEMORY,
// or else RabbitMQ.
#include "skerry/queue/queue.h"

#include <google/protobuf/wrappers.pb.h>

#include <cstdlib>
#include <filesystem>
#include <set>
#include <sstream>

#include "tests/conformance/amqp/helpers.h"
#include "tests/conformance/amqp/job.h"

#include "skerry/amqp/client.h"
#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/base/ids.h"
#include "skerry/kafka/internal/topic_changes.h"
#include "skerry/kafka/producer.h"
#include "skerry/queue/internal/memory_broker.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::conformance {
namespace {

using Jobs = queue::Queue<Job>;
using Names = std::vector<std::string>;
using queue::Attempt;
using queue::DeadTask;

constexpr BackoffPolicy kQuickRetries{.first = 1ms, .max = 1ms};

std::string variable(const char* name, const char* fallback = "") {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  return value != nullptr ? value : fallback;
}

struct Lines final : telemetry::LogSink {
  explicit Lines(std::string& into) : text(into) {}
  void write(std::string_view line) override { text += line; }
  std::string& text;
};

class WorkQueue : public ::testing::Test {
 protected:
  explicit WorkQueue(const char* default_program = "") {
    options_.kafka_properties = {{"heartbeat.interval.ms", "100"}};
    if (const std::string program = variable("SKERRY_QUEUE_EMBEDDED", default_program); !program.empty()) {
      options_.kafka = fmt::format("127.0.0.1:{}", port_);
      embedded_.start({program, "kafka", "--listen", options_.kafka, "--data", file("broker"),
                       "--group-initial-delay-ms=0", "--no-auto-create"},
                      file("broker.log"));
      embedded_.wait_until([this] { return accepts_connections(port_); });
    } else if (!variable("SKERRY_QUEUE_MEMORY").empty()) {
      memory_ = std::make_shared<queue::internal::MemoryBroker>();
    } else if (options_.kafka.empty()) {
      options_.amqp = rabbitmq().url();
    }
  }

  void with_queue(std::function<Task<>(Jobs)> body, queue::QueueOptions options = {}) {
    run_test([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(telemetry_);
      broker_ = memory_;
      if (!memory_) broker_ = co_await queue::Broker::make(options_);
      co_await body(Jobs(broker_, test_name(), options));
      co_await broker_->close();
    });
  }

  /// Records "JOB ATTEMPT" and then runs `rest`.
  Jobs::Handler record(std::function<Task<>(std::string)> rest = {}) {
    return Jobs::Handler([this, then = std::move(rest)](Job job, Attempt attempt) -> Task<> {
      seen_.push_back(fmt::format("{} {}", job.name, attempt.number));
      if (then) co_await then(job.name);
    });
  }
  Task<> until_seen(std::size_t count, std::source_location caller = std::source_location::current()) {
    return until([this, count] { return seen_.size() >= count; }, caller);
  }
  Names sorted_seen() {
    std::ranges::sort(seen_);
    return seen_;
  }
  static Task<> push_many(Jobs jobs, int count) {
    std::vector<Task<std::string>> pushes;
    for (int i = 0; i < count; ++i) pushes.push_back(jobs.push({std::to_string(i)}));
    co_await all(std::move(pushes));
  }
  static Task<> until_dead(Jobs jobs, std::size_t count) {
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> { co_return (co_await jobs.dead_tasks()).size() == count; }, {.poll_interval = 50ms});
  }

  std::string file(const std::string& name) const { return directory_.path(name); }
  void start_worker(int max_attempts) {
    worker_.start({SKERRY_QUEUE_WORKER, options_.amqp, options_.kafka, test_name(), std::to_string(max_attempts)},
                  file("worker.log"));
  }
  /// Does nothing to a Kafka from the environment.
  void kill_and_restart_broker() {
    if (!options_.amqp.empty()) rabbitmq().restart();
    if (embedded_.is_running()) embedded_.restart();
  }

  disk::TemporaryDirectory directory_;
  const std::uint16_t port_ = free_port();
  ChildProcess embedded_;
  ChildProcess worker_;
  telemetry::Telemetry telemetry_;
  queue::BrokerOptions options_{.kafka = variable("SKERRY_KAFKA_BROKERS"), .timeout = 200s};
  std::shared_ptr<queue::Broker> memory_, broker_;
  Names seen_;
  Event gate_;
};

TEST_F(WorkQueue, a_service_pushes_and_works) {
  const std::uint16_t port = free_port();
  const std::string address = fmt::format("127.0.0.1:{}", port);
  const bool on_amqp = !options_.amqp.empty();
  worker_.start({SKERRY_QUEUE_MAILER, "--listen", address, "--admin=127.0.0.1:0", "--etcd=none", "--otlp=none",
                 "--data", file("mailer"), on_amqp ? "--amqp" : "--kafka", on_amqp ? options_.amqp : options_.kafka},
                file("mailer.log"));
  worker_.wait_until([&] { return accepts_connections(port); });
  ASSERT_EQ(output_of({"curl", "-s", "--noproxy", "*", "-d", "", address + "/welcome/buyer@example.com"}), "queued");
  worker_.wait_until([&] { return worker_.log().contains("sending email"); });
  worker_.ask_to_stop();
  ASSERT_TRUE(worker_.ends_within(100'000));
  EXPECT_EQ(worker_.exit_code(), 0) << worker_.log();
  EXPECT_FALSE(worker_.log().contains("s3cret"));
}

TEST_F(WorkQueue, the_size_of_a_task_is_a_setting) {
  with_queue([&](Jobs jobs) -> Task<> {
    using Text = google::protobuf::StringValue;
    const queue::Queue<Text> texts(broker_, jobs.name(), {.max_task_bytes = 1'020'000});
    Text text;
    text.set_value(std::string(1'020'000, 'x'));
    co_await expect_error(texts.push(text), Code::kInvalidArgument, "max_task_bytes");
    text.mutable_value()->resize(1'010'000);
    co_await texts.push(text);
    co_await race(until_seen(1), texts.work([&](Text received, Attempt attempt) -> Task<> {
      EXPECT_EQ(received.value().size(), 1'010'000U);
      seen_.push_back(std::move(attempt.id));
      co_return;
    }));
  });
}

TEST_F(WorkQueue, a_protobuf_task_carries_its_id_trace_and_baggage) {
  with_queue([&](Jobs jobs) -> Task<> {
    using Text = google::protobuf::StringValue;
    const queue::Queue<Text> texts(broker_, jobs.name());
    telemetry::TraceId trace;
    std::string id;
    {
      const telemetry::BaggageGuard tenant(telemetry::Baggage().with("tenant", "blue"));
      const telemetry::Span request = telemetry::Span::start("request");
      trace = request.context().trace_id;
      Text text;
      text.set_value(std::string(queue::kMaxTaskBytes - 4, 'x'));
      id = co_await texts.push(text);
    }
    co_await race(until_seen(1), texts.work([&](Text text, Attempt attempt) -> Task<> {
      EXPECT_EQ(text.value().size(), queue::kMaxTaskBytes - 4);
      EXPECT_TRUE(trace.valid() && telemetry::current_span().trace_id == trace);
      EXPECT_EQ(telemetry::current_baggage().header(), "tenant=blue");
      seen_.push_back(std::move(attempt.id));
      co_return;
    }));
    EXPECT_EQ(seen_, Names{id});
    const std::string metrics = telemetry_.metrics().text();
    EXPECT_TRUE(metrics.contains("skerry_queue_pushed_total{queue=\"" + jobs.name() + "\"} 1\n")) << metrics;
    EXPECT_TRUE(metrics.contains("outcome=\"succeeded\"} 1\n")) << metrics;
  });
}

TEST_F(WorkQueue, a_slow_task_holds_up_no_other_and_a_stop_costs_it_no_attempt) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        co_await jobs.push({"slow"});
        co_await push_many(jobs, 100);
        const Jobs::Handler handler = record([&](std::string name) -> Task<> {
          if (name == "slow") co_await gate_.wait();
        });
        co_await race(until_seen(101), jobs.work(handler, {.concurrency = 8, .drain_timeout = 0ms}));
        EXPECT_EQ(std::set<std::string>(seen_.begin(), seen_.end()).size(), 101U);
        seen_.clear();
        co_await race(until_seen(1), jobs.work(record()));
        EXPECT_EQ(seen_, Names{"slow 1"});
      },
      {.partitions = 1});
}

TEST_F(WorkQueue, workers_share_the_tasks_and_finish_theirs_before_they_stop) {
  with_queue([&](Jobs jobs) -> Task<> {
    std::size_t pushed = 0;
    std::array<std::size_t, 2> finished{};
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t& count : finished) {
        const Jobs::Handler handler = record([&count](std::string) -> Task<> {
          co_await sleep(30ms);
          ++count;
        });
        scope.go([&, handler] {
          return race(until([&] { return gate_.is_set(); }), jobs.work(handler, {.drain_timeout = 60s}));
        });
        while (count == 0) {
          co_await jobs.push({std::to_string(pushed++)});
          co_await sleep(10ms);
        }
      }
      co_await until_seen(pushed);
      gate_.set();
    });
    EXPECT_EQ(finished[0] + finished[1], pushed);
    EXPECT_EQ(std::set<std::string>(seen_.begin(), seen_.end()).size(), pushed);
  });
}

TEST_F(WorkQueue, failing_tasks_are_retried_set_aside_and_redriven) {
  with_queue([&](Jobs jobs) -> Task<> {
    const Names names{"fails", "hangs", "invalid", "panics"};
    for (const std::string& name : names) co_await jobs.push({name}, {.id = name});
    const queue::Queue<int> numbers(broker_, jobs.name());
    co_await numbers.push(7, {.id = "malformed"});
    const Jobs::Handler handler = record([&](std::string name) -> Task<> {
      if (name == "hangs") co_await gate_.wait();
      if (name == "panics") panic("a bug");
      co_await Error(name == "invalid" ? Code::kInvalidArgument : Code::kUnavailable, "no luck");
    });
    const queue::WorkOptions impatient{
        .max_attempts = 2, .backoff = kQuickRetries, .attempt_timeout = 50ms, .unavailable_timeout = 0ms};
    co_await race(until_dead(jobs, 5), jobs.work(handler, impatient));
    EXPECT_EQ(sorted_seen(), (Names{"fails 1", "fails 2", "hangs 1", "hangs 2", "invalid 1", "panics 1", "panics 2"}));
    const std::vector<DeadTask> dead = co_await jobs.dead_tasks();
    seen_.clear();
    for (const DeadTask& task : dead) {
      seen_.push_back(fmt::format("{} {} {}", task.id, task.attempts, task.error.substr(0, task.error.find(':'))));
      EXPECT_EQ(Jobs::decode(task.body).value_or(Job{"malformed"}).name, task.id);
    }
    EXPECT_EQ(sorted_seen(), (Names{"fails 2 UNAVAILABLE", "hangs 2 DEADLINE_EXCEEDED", "invalid 1 INVALID_ARGUMENT",
                                    "malformed 1 INVALID_ARGUMENT", "panics 2 INTERNAL"}));
    EXPECT_TRUE(telemetry_.metrics().text().contains("outcome=\"dead\"} 5\n"));

    co_await jobs.discard("malformed");
    co_await expect_error(jobs.redrive("malformed"), Code::kNotFound);
    for (const queue::DeadTask& task : co_await jobs.dead_tasks()) {
      if (task.error.starts_with("UNAVAILABLE")) co_await jobs.redrive(task.id);
    }
    const std::size_t redriven = co_await jobs.redrive_all();
    EXPECT_EQ(redriven, 3U);
    seen_.clear();
    co_await race(until_seen(4), jobs.work(record()));
    EXPECT_EQ(sorted_seen(), (Names{"fails 1", "hangs 1", "invalid 1", "panics 1"}));
    co_await until_dead(jobs, 0);
  });
}

TEST_F(WorkQueue, several_dead_tasks_are_redriven_or_discarded_at_once) {
  with_queue([&](Jobs jobs) -> Task<> {
    const Names names{"c", "b", "a", "kept", "dropped"}, unwanted{"unknown", "dropped"};
    for (const std::string& name : names) co_await jobs.push({name}, {.id = name});
    const Jobs::Handler handler = record([](std::string name) -> Task<> {
      co_await Error(name.size() == 1 ? Code::kUnavailable : Code::kInternal, "no luck");
    });
    co_await race(until_dead(jobs, 5), jobs.work(handler, {.max_attempts = 1, .unavailable_timeout = 0ms}));

    std::vector<std::string> ids;
    for (const queue::DeadTask& task : co_await jobs.dead_tasks()) {
      if (task.error.starts_with("UNAVAILABLE")) ids.push_back(task.id);
    }
    co_await jobs.redrive_many(ids);
    const std::size_t none = co_await jobs.discard_many({});
    const std::size_t discarded = co_await jobs.discard_many(unwanted);
    EXPECT_EQ(std::pair(none, discarded), std::pair(0UL, 1UL));
    seen_.clear();
    co_await race(until_seen(3), jobs.work(record()));
    EXPECT_EQ(sorted_seen(), (Names{"a 1", "b 1", "c 1"}));
    co_await until_dead(jobs, 1);
  });
}

TEST_F(WorkQueue, the_scan_for_one_dead_task_ends_at_the_first_with_its_id) {
  with_queue([&](Jobs jobs) -> Task<> {
    const Names names{"a", "b", "c"}, ids{"twin"};
    for (const std::string& name : names) co_await jobs.push({name}, {.id = ids[0]});
    const Jobs::Handler handler = record([](std::string) -> Task<> { co_await Error::internal("no luck"); });
    co_await race(until_dead(jobs, 3), jobs.work(handler, {.max_attempts = 1}));
    co_await jobs.discard(ids[0]);
    const std::size_t others = co_await jobs.discard_many(ids);
    EXPECT_EQ(others, 2U);
  });
}

TEST_F(WorkQueue, committed_and_unique_tasks_outlast_an_outage_on_both_engines) {
  for (const sql::Engine engine : {sql::Engine::kSqlite, sql::Engine::kPostgres}) {
    sql::TestDatabases databases;
    databases.use(engine);
    seen_.clear();
    with_queue([&](Jobs) -> Task<> {
      const auto db = co_await databases.open("jobs");
      queue::BrokerOptions absent{.kafka = fmt::format("127.0.0.1:{}", free_port()), .timeout = 100ms};
      if (!options_.amqp.empty()) absent.amqp = "amqp://" + absent.kafka;
      const Jobs cut_off(co_await queue::Broker::make(absent), test_name(), {.database = db.get()});
      co_await cut_off.open();
      co_await db->transaction([&](sql::Transaction& tx) -> Task<> {
        for (const char* name : {"first", "duplicate"}) co_await cut_off.push(tx, {name}, {.unique_key = "report-7"});
      });
      co_await race(cut_off.relay(), skerry::testing::eventually([&]() -> Task<bool> {
                      co_return (co_await db->one<int>("select claims from skerry_task_outbox")) > 0;
                    }));

      const Jobs jobs(broker_, test_name(), {.database = db.get()});
      co_await race(until_seen(1), jobs.relay(), jobs.work(record(), {.drain_timeout = 10min}));
      co_await jobs.push({.name = "report"}, {.unique_key = "report-7"});
      co_await race(until_seen(2), jobs.relay(), jobs.work(record()));
      EXPECT_EQ(seen_, (Names{"first 1", "report 1"}));
    });
  }
}

TEST_F(WorkQueue, delayed_tasks_never_start_early_and_do_not_wait_for_later_ones) {
  with_queue([&](Jobs jobs) -> Task<> {
    co_await jobs.push({.name = "reminder"}, {.delay = 24h});
    co_await jobs.push({.name = "password reset"}, {.priority = queue::Priority::kHigh});
    auto earliest = system_now();
    const Jobs::Handler handler = record([&](std::string) -> Task<> {
      EXPECT_TRUE(system_now() >= earliest);
      earliest = system_now() + (seen_.size() == 1 ? 1200ms : 300ms);
      if (seen_.size() == 2) co_await retry_after(300ms, Error::unavailable("busy"));
      if (seen_.size() == 1) co_await jobs.push({"soon"}, {.delay = 1200ms});
    });
    co_await race(until_seen(3), jobs.work(handler, {.backoff = kQuickRetries}));
    EXPECT_EQ(seen_, (Names{"password reset 1", "soon 1", "soon 2"}));
  });
}

TEST_F(WorkQueue, a_high_priority_task_overtakes_the_backlog_within_the_concurrency) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        co_await push_many(jobs, 300);
        co_await jobs.push({"urgent"}, {.priority = queue::Priority::kHigh});
        int running = 0;
        const Jobs::Handler handler = record([&](std::string name) -> Task<> {
          EXPECT_EQ(++running, 1);
          co_await sleep(100ms);
          --running;
          if (name == "urgent") gate_.set();
        });
        co_await race(until([&] { return gate_.is_set() && seen_.size() > 1; }),
                      jobs.work(handler, {.concurrency = 1}));
        EXPECT_LT(seen_.size(), 300U);
      },
      {.quorum = false, .partitions = 1});
}

TEST_F(WorkQueue, misuse_and_an_absent_broker_are_reported) {
  with_queue([&](Jobs jobs) -> Task<> {
    co_await expect_error(jobs.push({std::string(queue::kMaxTaskBytes, 'x')}), Code::kInvalidArgument, "bytes");
    co_await expect_error(jobs.push({std::string("\xff")}), Code::kInvalidArgument, "UTF-8");
    co_await expect_error(jobs.push({}, {.delay = queue::kMaxDelay + 1s}), Code::kInvalidArgument, "delay");
    co_await expect_error(jobs.work(record(), {.concurrency = 0}), Code::kInvalidArgument, "concurrency");
    const Jobs misnamed(broker_, "two words");
    co_await expect_error(misnamed.push({}), Code::kInvalidArgument, "queue name");
    EXPECT_FALSE(queue::Broker::make({}));

    queue::BrokerOptions absent{.kafka = fmt::format("127.0.0.1:{}", free_port()), .timeout = 100ms};
    if (!options_.amqp.empty()) absent.amqp = "amqp://" + absent.kafka;
    const Jobs unreachable(co_await queue::Broker::make(absent), jobs.name());
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return expect_error(unreachable.push({}), Code::kUnavailable); });
      scope.go([&]() -> Task<> { EXPECT_TRUE((co_await unreachable.push({}).result()).error().is_server_fault()); });
      co_await expect_error(with_timeout(300ms, unreachable.work(record())), Code::kDeadlineExceeded);
    });
  });
}

TEST_F(WorkQueue, refuses_a_name_that_is_part_of_another_queue) {
  with_queue([&](Jobs) -> Task<> {
    for (const char* name : {"mail.high", "mail.dead", "mail.delay-1s"}) {
      const Jobs named(broker_, name);
      co_await expect_error(named.push({}), Code::kInvalidArgument, "for example to mail-");
      co_await expect_error(with_timeout(10s, named.work(record())), Code::kInvalidArgument, "rename it");
    }
    const Jobs similar(broker_, "mail.highest");
    co_await similar.push({});
  });
}

TEST_F(WorkQueue, a_task_that_crashes_its_worker_is_set_aside_and_its_neighbour_is_not) {
  with_queue([&](Jobs jobs) -> Task<> {
    co_await jobs.push({"bystander"});
    co_await jobs.push({"poison"}, {.id = "poison"});
    start_worker(3);
    for (int crash = 0; crash < 3; ++crash) {
      co_await until([&] { return worker_.ends_within(0); });
      worker_.restart();
    }
    co_await until([&] { return worker_.log().contains("bystander 3\n"); });
    co_await until_dead(jobs, 1);
    const std::vector<DeadTask> dead = co_await jobs.dead_tasks();
    EXPECT_EQ(dead.at(0).id, "poison");
    EXPECT_EQ(dead.at(0).attempts, 3U);
    EXPECT_TRUE(dead.at(0).error.contains("crashed"));
    EXPECT_TRUE(worker_.log().contains("poison 1\npoison 2\n")) << worker_.log();
    EXPECT_FALSE(worker_.ends_within(0)) << worker_.log();
  });
}

// Every round kills the worker, and every 50th also the broker.
TEST_F(WorkQueue, no_confirmed_task_is_lost_when_workers_and_the_broker_are_killed) {
  const int rounds = std::stoi(variable("SKERRY_QUEUE_KILLS", "4"));
  with_queue([&](Jobs jobs) -> Task<> {
    std::set<std::string> confirmed;
    start_worker(1'000'000);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int pusher = 0; pusher < 8; ++pusher) {
        scope.go([&]() -> Task<> {
          while (!gate_.is_set()) {
            const Job job{random_id()};
            const auto pushed = co_await jobs.push(job, {.delay = random_below(4) == 0 ? 150ms : 0ms}).result();
            if (pushed) confirmed.insert(job.name);
            co_await sleep(50ms);
          }
        });
      }
      for (int round = 0; round < rounds; ++round) {
        if (round % 50 == 2) co_await off_worker([&] { kill_and_restart_broker(); });
        const auto before = std::filesystem::file_size(file("worker.log"));
        co_await until([&] { return std::filesystem::file_size(file("worker.log")) > before; });
        co_await sleep(std::chrono::milliseconds(random_below(100)));
        EXPECT_FALSE(worker_.ends_within(0));
        co_await off_worker([&] { worker_.restart(); });
      }
      gate_.set();
    });
    fmt::print("{} rounds, {} confirmed tasks\n", rounds, confirmed.size());
    EXPECT_GE(confirmed.size(), static_cast<std::size_t>(rounds));
    co_await skerry::testing::eventually(
        [&] {
          std::istringstream finished(worker_.log());
          for (std::string word; finished >> word;) confirmed.erase(word);
          return confirmed.empty();
        },
        {.poll_interval = 200ms});
  });
}

// Runs on the embedded broker unless the environment names a Kafka.
class KafkaQueue : public WorkQueue {
 protected:
  KafkaQueue() : WorkQueue(variable("SKERRY_KAFKA_BROKERS").empty() ? SKERRY_QUEUE_BROKER : "") {}

  Task<> until_finished(std::int64_t count) {
    const auto admin = co_await kafka::Admin::create(admin_options_);
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> {
          const auto commits = co_await admin->committed(test_name() + ".workers").result();
          co_return commits&& std::ranges::count(*commits, count, &kafka::PartitionOffset::offset) == 1;
        },
        {.poll_interval = 50ms});
  }
  Task<std::string> retention_of(std::string suffix) {
    auto settings = co_await kafka::internal::read_topic_settings(admin_options_, test_name() + suffix);
    co_return settings.effective["retention.ms"];
  }
  double lost() {
    return telemetry_.metrics()
        .counter("skerry_queue_lost_tasks_total", "Tasks that Kafka deleted before they were finished",
                 {{"queue", test_name()}})
        .value();
  }

  static constexpr std::string_view kWeekByWorkers = "4000604800000";
  const kafka::AdminOptions admin_options_{.connection = {.brokers = options_.kafka}};
  const kafka::TopicPartition lane_{test_name(), 0};
};

TEST_F(KafkaQueue, only_finished_tasks_are_deleted) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        const auto admin = co_await kafka::Admin::create(admin_options_);
        const kafka::TopicSpec older{.name = jobs.name() + ".isolated"};
        const kafka::TopicSpec limited{.name = jobs.name() + ".high", .config = {{"retention.ms", "3600000"}}};
        co_await admin->create_topic(older);
        co_await admin->create_topic(limited);
        for (const char* name : {"a", "b", "slow", "c"}) co_await jobs.push({name});
        const std::string created = co_await retention_of("");
        EXPECT_EQ(created, kWeekByWorkers);
        const auto handler = record([&](std::string name) -> Task<> {
          if (name == "slow") co_await gate_.wait();
        });
        co_await race(jobs.work(handler), with_scope([&](Scope&) -> Task<> {
                        co_await skerry::testing::eventually(
                            [&]() -> Task<bool> {
                              const kafka::Watermarks marks = co_await admin->watermarks(lane_);
                              const std::string lifted = co_await retention_of(".isolated");
                              co_return marks.first == 2 && lifted == kWeekByWorkers;
                            },
                            {.poll_interval = 200ms});
                        gate_.set();
                      }));
        const std::string own = co_await retention_of(".high");
        EXPECT_EQ(own, "3600000");
        EXPECT_EQ(lost(), 0);
      },
      {.partitions = 1});
}

TEST_F(KafkaQueue, a_discarded_task_is_deleted_once_no_older_one_is_left) {
  with_queue([&](Jobs jobs) -> Task<> {
    const auto admin = co_await kafka::Admin::create(admin_options_);
    const kafka::TopicPartition dead{jobs.name() + ".dead", 0};
    for (const char* name : {"a", "b"}) co_await jobs.push({name});
    const auto handler = record([](std::string) -> Task<> { co_await Error::invalid_argument("no"); });
    co_await race(jobs.work(handler), skerry::testing::eventually(
                                          [&]() -> Task<bool> { co_return (co_await jobs.dead_tasks()).size() == 2; }));
    const std::vector<queue::DeadTask> tasks = co_await jobs.dead_tasks();
    co_await jobs.discard(tasks.at(1).id);
    EXPECT_EQ((co_await admin->watermarks(dead)).first, 0);
    co_await jobs.discard(tasks.at(0).id);
    EXPECT_GE((co_await admin->watermarks(dead)).first, 2);
    EXPECT_TRUE((co_await jobs.dead_tasks()).empty());
  });
}

TEST_F(KafkaQueue, workers_delete_no_record_of_others_before_kafka_would) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        const auto admin = co_await kafka::Admin::create(admin_options_);
        const kafka::TopicSpec events{.name = jobs.name()};
        const kafka::TopicSpec archive{.name = jobs.name() + ".high", .config = {{"retention.ms", "-1"}}};
        co_await admin->create_topic(events);
        co_await admin->create_topic(archive);
        co_await jobs.push({"archived"}, {.priority = queue::Priority::kHigh});
        const kafka::ProducerOptions options{.connection = admin_options_.connection};
        const auto producer = co_await kafka::Producer::create(options);
        const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
        // The workers come to this lane last.
        const kafka::TopicPartition mixed{jobs.name() + ".isolated", 0};
        const std::vector records{std::tuple(events.name, "ce_specversion", 0h),
                                  {mixed.topic, "other", 200h},
                                  {mixed.topic, "skerry-task", 0h},
                                  {mixed.topic, "other", 0h},
                                  {mixed.topic, "skerry-task", 0h}};
        for (const auto& [topic, header, age] : records) {
          kafka::Record record{.topic = topic, .value = R"({"name":"x"})"};
          record.headers.push_back({header, "1.0"});
          record.timestamp = now - age;
          co_await producer->send(std::move(record));
        }
        co_await producer->close();
        co_await race(until_finished(4), jobs.work(record()));
        co_await race(jobs.work(record()),
                      skerry::testing::eventually(
                          [&]() -> Task<bool> { co_return (co_await admin->watermarks(mixed)).first > 0; },
                          {.poll_interval = 200ms}));
        const std::vector<kafka::TopicPartition> partitions{lane_, {archive.name, 0}, mixed};
        const auto marks = co_await admin->all_watermarks(partitions);
        EXPECT_EQ(marks, (std::vector<kafka::Watermarks>{{0, 1}, {0, 1}, {2, 4}}));
        const std::string of_events = co_await retention_of("");
        EXPECT_EQ(of_events, "604800000");
      },
      {.partitions = 1});
}

TEST_F(KafkaQueue, without_commits_only_what_kafka_may_have_deleted_gets_a_warning) {
  std::string logged;
  telemetry::Telemetry observed({.log = {.sink = std::make_unique<Lines>(logged)}});
  with_queue(
      [&](Jobs jobs) -> Task<> {
        const telemetry::AttachTelemetry attached(observed);
        const auto admin = co_await kafka::Admin::create(admin_options_);
        const kafka::TopicSpec limited{.name = jobs.name() + ".high", .config = {{"retention.ms", "3600000"}}};
        const kafka::TopicPartition high{limited.name, 0};
        co_await admin->create_topic(limited);
        co_await jobs.push({"expired"}, {.priority = queue::Priority::kHigh});
        co_await push_many(jobs, 2);
        co_await kafka::internal::delete_records_before(admin_options_, high, 1);
        co_await kafka::internal::delete_records_before(admin_options_, lane_, 1);
        co_await race(until_seen(1), jobs.work(record()));
      },
      {.partitions = 1});
  EXPECT_TRUE(logged.contains("Kafka has deleted tasks"));
  EXPECT_EQ(logged.find("Kafka has deleted tasks"), logged.rfind("Kafka has deleted tasks")) << logged;
}

TEST_F(KafkaQueue, a_pusher_keeps_the_tasks_of_an_older_and_of_a_replaced_topic) {
  with_queue([&](Jobs jobs) -> Task<> {
    const auto admin = co_await kafka::Admin::create(admin_options_);
    const kafka::TopicSpec plain{.name = jobs.name()};
    for (int round = 0; round < 2; ++round) {
      co_await admin->ensure_topic(plain);
      co_await jobs.push({"waits"});
      co_await skerry::testing::eventually(
          [&]() -> Task<bool> { co_return co_await retention_of("") == kWeekByWorkers; }, {.poll_interval = 200ms});
      co_await admin->delete_topic(plain.name);
    }
  });
}

TEST_F(KafkaQueue, tasks_that_expire_without_a_worker_are_counted_once) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        co_await jobs.push({"first"});
        co_await race(until_finished(1), jobs.work(record()));
        co_await push_many(jobs, 3);
        co_await kafka::internal::delete_records_before(admin_options_, lane_, 4);
        co_await race(until_finished(4), jobs.work(record()));
        EXPECT_EQ(lost(), 3);
        co_await jobs.push({"last"});
        co_await race(until_seen(2), jobs.work(record()));
        EXPECT_EQ(lost(), 3);
      },
      {.partitions = 1});
}

TEST_F(KafkaQueue, tasks_that_expire_ahead_of_a_slow_worker_are_counted) {
  options_.kafka_properties["queued.min.messages"] = "1";
  options_.kafka_properties["max.partition.fetch.bytes"] = "1";
  with_queue(
      [&](Jobs jobs) -> Task<> {
        for (int i = 0; i < 20; ++i) co_await jobs.push({"one of many"});
        const auto handler = record([&](std::string) -> Task<> { co_await gate_.wait(); });
        co_await race(jobs.work(handler, {.concurrency = 1}), with_scope([&](Scope&) -> Task<> {
                        co_await until_seen(1);
                        co_await kafka::internal::delete_records_before(admin_options_, lane_, 19);
                        gate_.set();
                        co_await until_finished(20);
                      }));
        EXPECT_GT(lost(), 0);
        EXPECT_EQ(lost(), static_cast<double>(20 - seen_.size()));
      },
      {.partitions = 1});
}

TEST_F(KafkaQueue, a_worker_reads_a_replaced_topic_from_its_start_and_creates_a_deleted_one) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        const auto admin = co_await kafka::Admin::create(admin_options_);
        co_await jobs.push({"old"});
        co_await race(
            jobs.work(record()), with_scope([&](Scope&) -> Task<> {
              co_await until_finished(1);
              co_await admin->delete_topic(jobs.name());
              const kafka::TopicSpec again{.name = jobs.name()};
              co_await admin->ensure_topic(again);
              const auto other = co_await queue::Broker::make(options_);
              co_await push_many(Jobs(other, jobs.name()), 3);
              co_await other->close();
              co_await until_finished(3);
              EXPECT_EQ(sorted_seen(), (Names{"0 1", "1 1", "2 1", "old 1"}));
              co_await admin->delete_topic(jobs.name());
              co_await skerry::testing::eventually(
                  [&]() -> Task<bool> { co_return (co_await admin->topic(jobs.name()).result()).has_value(); },
                  {.poll_interval = 200ms});
            }));
      },
      {.partitions = 1});
}

using RabbitQueue = WorkQueue;

TEST_F(RabbitQueue, a_queue_without_a_delivery_limit_keeps_its_tasks_and_gets_no_worker) {
  with_queue([&](Jobs jobs) -> Task<> {
    const amqp::Client client = co_await amqp::Client::make({.url = options_.amqp});
    co_await client.declare_queue({.name = jobs.name(), .quorum = true});
    co_await jobs.push({"normal"});
    co_await expect_error(jobs.work(record()), Code::kFailedPrecondition, "x-delivery-limit");
    EXPECT_EQ(seen_, Names{});
    const std::optional<amqp::Delivery> kept = co_await client.get(jobs.name());
    EXPECT_TRUE(kept && !kept->redelivered());
  });
}

TEST_F(RabbitQueue, a_delayed_task_is_stored_again_after_the_hold_timeout) {
  with_queue([&](Jobs jobs) -> Task<> {
    co_await jobs.push({"tomorrow"}, {.delay = 24h});
    const amqp::Client client = co_await amqp::Client::make({.url = options_.amqp});
    const std::string lane = jobs.name() + ".delay-1000s";
    co_await race(jobs.work(record(), {.hold_timeout = 50ms}), with_scope([&](Scope&) -> Task<> {
                    co_await skerry::testing::eventually([&]() -> Task<bool> {
                      const amqp::QueueStatus status = co_await client.queue_status(lane);
                      co_return status.consumers == 1 && status.messages == 0;
                    });
                    // The worker has the original, so this consumer can only get a copy.
                    amqp::Consumer consumer = co_await client.consume(lane);
                    const auto copy = co_await with_timeout(100s, consumer.receive());
                    EXPECT_FALSE(copy.value().redelivered());
                  }));
    EXPECT_TRUE(seen_.empty());
  });
}

TEST_F(RabbitQueue, a_queue_that_the_broker_has_lost_is_named_with_the_remedy) {
  with_queue([&](Jobs jobs) -> Task<> {
    co_await jobs.push({"lost"});
    // What a start does with a queue whose name was not saved before a crash.
    const std::string lose = fmt::format(R"({{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{}">>)),
        ok = ra:force_delete_server(quorum_queues, amqqueue:get_pid(Q)),
        rabbit_quorum_queue:recover(<<"/">>, [Q]).)",
                                         jobs.name());
    co_await off_worker([&] { rabbitmq().control({"eval", lose}); });
    queue::BrokerOptions brief = options_;
    brief.timeout = 5s;
    const Jobs impatient(co_await queue::Broker::make(brief), jobs.name());
    co_await expect_error(impatient.push({}), Code::kUnavailable, "rabbitmqctl delete_queue " + jobs.name());
    co_await off_worker([&] { rabbitmq().control({"delete_queue", jobs.name()}); });
    // A real crash would have ended the first connection.
    const Jobs reconnected(co_await queue::Broker::make(options_), jobs.name());
    co_await reconnected.push({"again"});
    co_await race(until_seen(1), reconnected.work(record()));
  });
}

TEST_F(RabbitQueue, a_queue_whose_arguments_may_drop_tasks_is_refused) {
  with_queue([&](Jobs jobs) -> Task<> {
    const amqp::Client client = co_await amqp::Client::make({.url = options_.amqp});
    const Jobs expiring(broker_, jobs.name() + "-expiring");
    const amqp::QueueSpec spec{.name = expiring.name(), .quorum = true, .arguments = {{"x-message-ttl", 1000}}};
    co_await client.declare_queue(spec);
    co_await expect_error(expiring.work(record()), Code::kFailedPrecondition, "may drop tasks");
  });
}

TEST_F(RabbitQueue, pika_pushes_and_works_and_a_deleted_queue_is_declared_again) {
  with_queue(
      [&](Jobs jobs) -> Task<> {
        co_await jobs.push({"for pika"}, {.id = "t-1"});
        co_await run_pika("tasks");
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go([&] { return race(until_seen(2), jobs.work(record())); });
          co_await until_seen(1);
          const amqp::Client client = co_await amqp::Client::make({.url = options_.amqp});
          co_await client.delete_queue(jobs.name());
          co_await jobs.push({"afterwards"});
        });
        EXPECT_EQ(seen_, (Names{"from pika 1", "afterwards 1"}));
        const Jobs mismatched(broker_, jobs.name());
        co_await expect_error(mismatched.work(record()), Code::kFailedPrecondition, "inequivalent");
      },
      {.quorum = false});
}

}  // namespace
}  // namespace skerry::conformance
