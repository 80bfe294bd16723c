// SPDX-License-Identifier: Apache-2.0
//
// Servers that are killed, frozen, full or replaced, connections that are cut, and credentials that are wrong.
#include <cstdlib>

#include "tests/conformance/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/ports.h"

#include "skerry/async/race.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::sql {
namespace {

// Moves money between accounts, and records each transfer in a table without a key, where a repeated one would show.
class Transfers {
 public:
  explicit Transfers(Database& db) : db_(db) {}

  Task<> run() {
    while (!stop) {
      const int id = ++next_;
      const std::vector<Statement> steps{{"update t set v = v - 1 where k = ?", values(id % 50)},
                                         {"insert into transfers values (?)", values(id)},
                                         {"update t set v = v + 1 where k = ?", values(50 + id % 50)}};
      Result<> done = co_await transfer(steps, id % 2 == 0).result();
      if (done) ++confirmations;
      const std::lock_guard lock(mutex_);
      if (done) confirmed.push_back(id);
      if (!done && done.error().code() != Code::kUnknown) refused.push_back(id);
    }
  }

  std::atomic<bool> stop = false;
  std::atomic<std::uint64_t> confirmations = 0;
  std::vector<int> confirmed;
  std::vector<int> refused;

 private:
  Task<> transfer(std::vector<Statement> steps, bool pipelined) {
    if (pipelined) {
      co_await db_.batch(steps);
    } else {
      co_await db_.transaction([&](Transaction& tx) -> Task<> {
        for (const Statement& step : steps) co_await tx.execute(step.sql, step.arguments[0]);
      });
    }
  }

  Database& db_;
  std::atomic<int> next_ = 0;
  std::mutex mutex_;
};

class PostgresFault : public PostgresTest {
 protected:
  // Options with short timeouts may need several attempts on a loaded machine.
  template <class F>
  void insist(F make_task) {
    wait_until([&] { return start(discard(make_task())).get().has_value(); });
  }
  Database& open_impatient(DatabaseOptions options) {
    Database& db = *databases_.emplace_back(Database::create(std::move(options)));
    insist([&] { return db.connect(); });
    return db;
  }
  int port_of(Database& db) { return await(db.one<int>("select inet_server_port()")).value(); }

  static void wait_for_sleepers(const std::string& url, std::size_t count) {
    const std::string sql = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'";
    wait_until([&] { return PostgresServer::psql(url, sql) == std::to_string(count); });
  }
  // Gives up a long statement once it runs, and waits for its end on the server.
  void expect_cancelling_to_work(const std::string& url) {
    Database& db = open({.url = url, .postgres = {.statement_timeout = 1h}});
    Event give_up;
    auto sleeping = start(race(discard(db.query("select pg_sleep(600)")), give_up.wait()));
    wait_for_sleepers(url, 1);
    give_up.set();
    EXPECT_TRUE(sleeping.get());
    wait_for_sleepers(url, 0);
  }

  void transfer_during(Database& db, int rounds, const std::function<void()>& fault) {
    await(db.batch({{"create table transfers (id int)"}, {"insert into t select generate_series(0, 99), 1000000"}}));
    Transfers transfers(db);
    {
      const std::jthread load([&] { run_all(4, [&] { return transfers.run(); }); });
      const Defer stop([&] { transfers.stop = true; });
      for (int round = 0; round <= rounds; ++round) {
        if (round > 0) fault();
        wait_until(
            [&, goal = transfers.confirmations + 10 + random_below(30)] { return transfers.confirmations >= goal; });
      }
    }
    const auto count = [&](const char* sql, const auto&... arguments) {
      return await(db.one<int>(sql, arguments...)).value();
    };
    const char* among = "select count(*) from transfers where id = any(?)";
    EXPECT_EQ(count(among, transfers.confirmed), std::ssize(transfers.confirmed));
    EXPECT_EQ(count(among, transfers.refused), 0);
    const int stored = count("select count(*) from transfers");
    EXPECT_EQ(count("select count(distinct id) from transfers"), stored);
    EXPECT_EQ(count("select sum(1000000 - v) from t where k::int < 50"), stored);
    EXPECT_EQ(count("select sum(v - 1000000) from t where k::int >= 50"), stored);
    wait_until_idle(db);
  }
};

TEST_F(PostgresFault, kill_9_under_load_loses_repeats_and_splits_no_transaction) {
  const char* rounds = std::getenv("SKERRY_POSTGRES_KILLS");  // NOLINT(concurrency-mt-unsafe)
  PostgresServer server;
  transfer_during(open({.url = server.url()}), rounds != nullptr ? std::stoi(rounds) : 5, [&] { server.start(); });
}

TEST_F(PostgresFault, writes_move_to_a_promoted_standby_under_load) {
  PostgresServer primary("synchronous_standby_names = '*'");
  const PostgresServer standby("", &primary);
  Database& db = open({.url = PostgresServer::url_at(standby.address() + "," + primary.address())});
  const auto listener = await(db.listen({"jobs"}));
  EXPECT_EQ(port_of(db), primary.port());
  transfer_during(db, 1, [&] {
    primary.kill();
    PostgresServer::psql(standby.url(), "select pg_promote()");
  });
  EXPECT_EQ(port_of(db), standby.port());
  EXPECT_TRUE(await(listener->next()).reconnected);
}

TEST_F(PostgresFault, writes_do_not_return_to_a_primary_that_was_replaced) {
  PostgresServer old;
  PostgresServer successor("", &old);
  old.kill();
  PostgresServer::psql(successor.url(), "select pg_promote()");
  const DatabaseOptions options{.url = PostgresServer::url_at(old.address() + "," + successor.address()),
                                .postgres = {.acquire_timeout = 1s}};
  Database& db = open_impatient(options);
  old.start();
  insist([&] { return db.reconfigure(options); });
  successor.kill();
  wait_until([&] {
    const Error refused = expect_error(Code::kUnavailable, db.query("select 1"));
    return refused.message().contains("was replaced");
  });
  successor.start();
  insist([&] { return db.execute("create table if not exists later ()"); });
  EXPECT_EQ(PostgresServer::psql(successor.url(), "select count(*) from later"), "0");
}

TEST_F(PostgresFault, open_connections_leave_a_running_primary_once_its_successor_is_known) {
  const PostgresServer old;
  const PostgresServer successor("", &old);
  Database& db = open({.url = PostgresServer::url_at(old.address() + "," + successor.address())});
  PostgresServer::psql(successor.url(), "select pg_promote()");
  PostgresServer::psql(PostgresServer::url_at(old.address(), "template1"),
                       "alter database postgres allow_connections false");
  // The transaction holds the only connection, so the query opens another.
  EXPECT_EQ(await(db.transaction([&](Transaction&) { return db.one<int>("select inet_server_port()"); })),
            successor.port());
  EXPECT_EQ(port_of(db), successor.port());
}

TEST_F(PostgresFault, writes_leave_a_server_that_becomes_read_only) {
  const PostgresServer first;
  const PostgresServer second;
  open({.url = second.url()});
  Database& db = open({.url = PostgresServer::url_at(first.address() + "," + second.address())});
  PostgresServer::psql(first.url(), "alter system set default_transaction_read_only = on");
  PostgresServer::psql(first.url(), "select pg_reload_conf()");
  wait_until([&] {
    await(db.transaction(increment));
    return port_of(db) == second.port();
  });
}

TEST_F(PostgresFault, replicas_share_reads_and_fall_back_to_the_primary) {
  const PostgresServer primary;
  PostgresServer first("", &primary);
  PostgresServer second("", &primary);
  const std::string replicas = PostgresServer::url_at(first.address() + "," + second.address());
  Database& db = open({.url = primary.url(), .postgres = {.replica_url = replicas, .max_lifetime = 0ms}});
  EXPECT_EQ(port_of(db), primary.port());
  const int one = port_of(db.replica());
  const int other = port_of(db.replica());
  EXPECT_EQ(std::min(one, other), std::min(first.port(), second.port()));
  EXPECT_EQ(std::max(one, other), std::max(first.port(), second.port()));
  first.kill();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(port_of(db.replica()), second.port());
  insist([&] { return db.replica().batch({{"select * from t"}}); });
  second.kill();
  EXPECT_EQ(port_of(db.replica()), primary.port());
  EXPECT_EQ(expect_error(Code::kInternal, db.replica().execute("delete from t")).detail("sqlstate"), "25006");
}

TEST_F(PostgresFault, a_cut_is_retried_before_the_commit_and_never_during_it) {
  conformance::FaultProxy proxy(PostgresServer::shared().port());
  // Without prepared statements, the proxy sees the text of each statement.
  Database& db = open({.url = url_through(proxy.port()), .postgres = {.session_state = false}});
  proxy.drop_reply_to("insert");
  await(db.transaction(increment));
  EXPECT_EQ(counter(db), 1);
  EXPECT_EQ(db.stats().retries, 1U);

  proxy.drop_request("commit");
  EXPECT_EQ(expect_error(Code::kUnknown, db.transaction(increment)).detail("sqlstate"), "08007");
  EXPECT_EQ(counter(db), 1);
  proxy.drop_reply_to("commit");
  expect_error(Code::kUnknown, db.transaction(increment));
  EXPECT_EQ(counter(db), 2);
  proxy.drop_reply_to("update");
  expect_error(Code::kUnknown, db.execute("update t set v = v + 1"));
  EXPECT_EQ(counter(db), 3);

  psql("create sequence calls");
  proxy.drop_reply_to("nextval");
  expect_error(Code::kUnavailable, db.query("select nextval('calls')"));
  EXPECT_EQ(psql("select last_value from calls"), "1");
  expect_error(Code::kUnavailable, db.transaction([](Transaction& tx) {
    return tx.execute("select nextval('calls'), pg_terminate_backend(pg_backend_pid())");
  }));
  EXPECT_EQ(psql("select last_value from calls"), "4");
  wait_until([&] { return proxy.open_connections() == 0 && db.stats().connections == 0; });
}

// The platform would take a span without the address for one of another database.
class PostgresOutage : public PostgresFault {
 protected:
  // Kills the server and reads four times; the later reads begin after a failure to connect. Expects the server's
  // address in each span with that name, and returns their number.
  std::size_t spans_that_name_the_server(std::string_view name, PostgresOptions postgres) {
    PostgresServer server;
    postgres.acquire_timeout = 100ms;
    Database& db = open_impatient({.url = server.url(), .postgres = std::move(postgres)});
    server.kill();
    telemetry::Telemetry recorder;
    recorder.spans().open();
    run_all(1, [&]() -> Task<> {
      const telemetry::AttachTelemetry attached(recorder);
      const auto request = telemetry::Span::start("request");
      for (int i = 0; i < 4; ++i) EXPECT_FALSE(co_await db.query("select v from t").result());
    });
    std::size_t count = 0;
    for (const auto& span : recorder.spans().drain(20)) {
      if (span->name != name) continue;
      std::string named;
      for (const auto& [key, value] : span->attributes) {
        if (key == "server.address") named += std::get<std::string>(value);
        if (key == "server.port") named += fmt::format(":{}", std::get<std::int64_t>(value));
      }
      EXPECT_EQ(named, fmt::format("127.0.0.1:{}", server.port()));
      ++count;
    }
    return count;
  }
};

TEST_F(PostgresOutage, the_wait_for_a_dead_server_names_it_in_the_trace) {
  EXPECT_GE(spans_that_name_the_server("wait for a database connection", {}), 2U);
}

TEST_F(PostgresOutage, a_shared_read_that_gets_no_connection_names_the_server_in_the_trace) {
  EXPECT_EQ(spans_that_name_the_server("SELECT t", {.max_shared_reads = 8}), 4U);
}

TEST_F(PostgresFault, a_frozen_server_delays_callers_only_until_their_timeouts) {
  PostgresServer server;
  const PostgresOptions impatient{
      .acquire_timeout = 300ms, .connect_timeout = 200ms, .statement_timeout = 200ms, .health_check_interval = 1h};
  Database& reader = open_impatient({.url = server.url(), .postgres = impatient});
  Database& writer = open_impatient({.url = server.url(), .postgres = impatient});
  // The first read looks at the functions, and is sent only after that answer.
  insist([&] { return reader.query("select 1"); });
  server.process().freeze();
  expect_error(Code::kDeadlineExceeded, reader.query("select 1"));
  expect_error(Code::kUnknown, writer.execute("create table x ()"));
  expect_error(Code::kUnavailable, reader.query("select 1"));
  expect_error(Code::kDeadlineExceeded, with_timeout(0ms, reader.query("select 1")));
  expect_error(Code::kUnavailable, Database::open({.url = server.url(), .postgres = impatient}));
  wait_until([&] { return reader.stats().connections + writer.stats().connections == 0; });
  server.process().thaw();
  insist([&] { return reader.query("select 1"); });
}

TEST_F(PostgresFault, cancel_requests_that_a_proxy_holds_are_closed_and_hinder_no_others) {
  constexpr std::size_t kStatements = 70;
  const PostgresServer server("authentication_timeout = 600");
  conformance::FaultProxy proxy(server.port());
  const std::string url = PostgresServer::url_at(fmt::format("127.0.0.1:{}", proxy.port()));
  Database& db = open(
      {.url = url,
       .postgres = {
           .max_connections = kStatements, .acquire_timeout = 1h, .connect_timeout = 1h, .statement_timeout = 1h}});
  Event give_up;
  std::vector<std::future<Result<>>> sleeping(kStatements);
  for (auto& call : sleeping) call = start(race(discard(db.query("select pg_sleep(600)")), give_up.wait()));
  wait_for_sleepers(server.url(), kStatements);
  proxy.ignore_connections(10 * kStatements);
  give_up.set();
  for (auto& call : sleeping) EXPECT_TRUE(call.get());
  wait_until([&] { return proxy.open_connections() == 0; });
  wait_for_sleepers(server.url(), kStatements);

  const PostgresServer other;
  expect_cancelling_to_work(other.url());
}

TEST_F(PostgresFault, cancel_requests_reach_a_server_through_its_unix_socket) {
  const disk::TemporaryDirectory sockets;
  conformance::give_to_user(sockets.path(), "postgres");
  const PostgresServer server(fmt::format("unix_socket_directories = '{}'", sockets.path().string()));
  expect_cancelling_to_work(
      fmt::format("{}?host={}&port={}", PostgresServer::url_at(""), sockets.path().string(), server.port()));
}

TEST_F(PostgresFault, health_checks_find_a_silent_host_and_move_to_the_next) {
  const PostgresServer& server = PostgresServer::shared();
  conformance::FaultProxy proxy(server.port());
  const std::string hosts = fmt::format("127.0.0.1:{},{}", proxy.port(), server.address());
  Database* db = nullptr;
  std::unique_ptr<Listener> listener;
  wait_until([&] {
    listener.reset();
    databases_.clear();
    wait_until([&] { return proxy.open_connections() == 0; });
    db = &open_impatient(
        {.url = PostgresServer::url_at(hosts),
         .postgres = {.acquire_timeout = 100s, .connect_timeout = 300ms, .health_check_interval = 0ms}});
    listener = await(db->listen({"jobs"}));
    return proxy.open_connections() == 2;
  });
  proxy.stall();
  EXPECT_EQ(port_of(*db), server.port());
  EXPECT_TRUE(await(listener->next()).reconnected);
}

TEST_F(PostgresFault, a_frozen_client_loses_its_locks) {
  Database& db = open();
  Database& frozen = open_impatient({.url = url_, .postgres = {.idle_transaction_timeout = 50ms}});
  expect_error(Code::kUnavailable, frozen.transaction({.lock = "n", .attempts = 1}, [&](Transaction& tx) -> Task<> {
    co_await tx.execute("insert into t values ('n', 100)");
    co_await db.transaction({.lock = "n"}, increment);
    co_await increment(tx);
  }));
  EXPECT_EQ(counter(db), 1);
}

TEST_F(PostgresFault, a_full_server_or_pool_makes_callers_wait_for_a_bounded_time) {
  const PostgresServer server("max_connections = 2\nsuperuser_reserved_connections = 0");
  Database& small = open_impatient(
      {.url = server.url(), .postgres = {.max_connections = 1, .acquire_timeout = 50ms, .health_check_interval = 1h}});
  const Error waited =
      expect_error(Code::kUnavailable, small.transaction([&](Transaction&) { return small.query("select 1"); }));
  EXPECT_TRUE(waited.message().contains("max_connections (1)"));
  EXPECT_EQ(mark_of(waited), "fault");
  Database& large = open_impatient({.url = server.url(), .postgres = {.acquire_timeout = 100s}});
  EXPECT_EQ(expect_error(Code::kResourceExhausted, Database::open({.url = server.url()})).detail("sqlstate"), "53300");
  run_all(8, [&] { return discard(large.query("select pg_sleep(0.005)")); });
  EXPECT_EQ(large.stats().connections, 1U);
}

TEST_F(PostgresFault, a_server_out_of_memory_fails_only_the_transaction) {
  Database& db = open({.postgres = {.max_connections = 1}});
  const auto process = await(db.one<int>("select pg_backend_pid()"));
  conformance::output_of({"prlimit", "--as=700000000", "--pid", std::to_string(*process)}, {.user = "postgres"});
  const Error error =
      expect_error(Code::kResourceExhausted,
                   db.batch({{"insert into t values ('n', 1)"}, {"select length(repeat('x', 900000000))"}}));
  EXPECT_EQ(error.detail("sqlstate"), "53200");
  EXPECT_EQ(counter(db), 0);
  EXPECT_EQ(await(db.one<int>("select pg_backend_pid()")), process);
}

TEST_F(PostgresFault, random_deadlines_mix_up_no_results_and_leak_no_connections) {
  Database& db = open({.postgres = {.max_connections = 3}});
  run_all(6, [&]() -> Task<> {
    for (int i = 0; i < 60; ++i) {
      const int sent = static_cast<int>(random_below(1'000'000));
      const auto echo = [sent](Executor& executor) {
        return executor.one<int>("select ?::int from pg_sleep(0.001)", sent);
      };
      auto call = i % 2 == 0 ? echo(db) : db.transaction(echo);
      const auto patience = i % 5 == 0 ? 1h : 1ms * (sent % 8);
      const auto got = co_await with_timeout(patience, std::move(call)).result();
      EXPECT_TRUE(got ? *got == sent : i % 5 != 0 && got.error().code() == Code::kDeadlineExceeded);
    }
  });
  wait_until_idle(db);
  wait_for_sessions(0, "state <> 'idle'");
  wait_for_sessions(static_cast<int>(db.stats().connections));
}

TEST_F(PostgresFault, a_wrong_password_database_or_port_is_named) {
  const Error password = expect_error(Code::kUnauthenticated, Database::open({.url = url_ + "?password=secret"}));
  EXPECT_EQ(password.detail("sqlstate"), "28P01");
  EXPECT_FALSE(password.to_string().contains("secret"));
  expect_error(Code::kNotFound, Database::open({.url = url_ + "_missing"}));
  const std::uint16_t port = conformance::free_port();
  const Error refused = expect_error(Code::kUnavailable, Database::open({.url = url_through(port)}));
  EXPECT_TRUE(refused.message().contains(std::to_string(port)));

  const std::string user = "user_" + random_id();
  psql("create user " + user + " password 'old'");
  Database& db = open_impatient({.url = url_ + "?password=old&user=" + user, .postgres = {.max_lifetime = 0ms}});
  psql("alter user " + user + " password 'new'");
  EXPECT_TRUE(
      expect_error(Code::kUnavailable, db.query("select 1")).message().contains("password authentication failed"));
}

TEST_F(PostgresFault, tls_verifies_both_sides_and_rejects_expired_certificates) {
  expect_error(Code::kUnauthenticated, Database::open({.url = url_ + "?sslmode=require"}));
  using Authority = skerry::testing::CertificateAuthority;
  const Authority authority;
  PostgresServer server;
  const auto issue = [&](const char* file, const Authority::Subject& subject) {
    const net::TlsCertificate issued = authority.issue(subject);
    return server.write_file(file, issued.chain + issued.key);
  };
  const std::string ca = server.write_file("ca.pem", authority.certificate());
  const auto url = [&](const char* host, const std::string& roots, std::chrono::hours valid_until = 24h) {
    const std::string client =
        issue("client.pem", {.common_name = "postgres", .valid_from = -2h, .valid_until = valid_until});
    return fmt::format("postgres://postgres@{}:{}?sslmode=verify-full&sslrootcert={}&sslcert={}&sslkey={}", host,
                       server.port(), roots, client, client);
  };
  server.write_file("postgresql.auto.conf",
                    "ssl = on\nssl_cert_file = 'own.pem'\nssl_key_file = 'own.pem'\nssl_ca_file = 'ca.pem'\n");
  server.write_file("pg_hba.conf", "hostssl all all 127.0.0.1/32 cert\n");
  issue("own.pem", {.names = {"localhost"}});
  server.start();
  Database& db = open({.url = url("localhost", ca)});
  for (const std::size_t size : {1U, 8'192U, 16'384U, 6'000'000U}) {
    const std::string text(size, 'x');
    EXPECT_TRUE(await(db.query("select ?", text)).at(0).as<std::string>() == text);
  }
  expect_cancelling_to_work(url("localhost", ca));
  // An endless source ends with its connection.
  int chunks = 0;
  expect_error(Code::kUnavailable, db.transaction([&](Transaction& tx) -> Task<> {
    const int process = co_await tx.exactly_one<int>("select pg_backend_pid()");
    co_await tx.copy_in("copy t from stdin", [&]() -> Task<std::string> {
      if (++chunks == 3) co_await db.query("select pg_terminate_backend(?)", process);
      co_return fmt::format("{}\t1\n", chunks);
    });
  }));
  expect_error(Code::kUnauthenticated, Database::open({.url = url("127.0.0.1", ca)}));
  expect_error(
      Code::kUnauthenticated,
      Database::open({.url = url("localhost", server.write_file("other.pem", Authority("other").certificate()))}));
  // In TLS 1.3, the server's alert races with its closing the connection.
  expect_error(Code::kUnauthenticated,
               Database::open({.url = url("localhost", ca, -1h) + "&ssl_max_protocol_version=TLSv1.2"}));
  issue("own.pem", {.valid_from = -2h, .valid_until = -1h});
  server.start();
  const Error expired = expect_error(Code::kUnauthenticated, Database::open({.url = url("localhost", ca)}));
  EXPECT_TRUE(expired.message().contains("certificate verify failed")) << expired.message();
}

}  // namespace
}  // namespace skerry::sql
