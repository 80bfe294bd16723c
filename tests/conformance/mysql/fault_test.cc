// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/mysql/fixture.h"
#include "tests/support/fault_proxy.h"

#include "skerry/async/race.h"
#include "skerry/base/encoding.h"

namespace skerry::sql {
namespace {

// It has no TLS.
std::string second_server() {
  return std::getenv("SKERRY_SECOND_SERVER");  // NOLINT(concurrency-mt-unsafe): no test changes the environment.
}

// Returns the credentials. The password is longer than the server's nonce.
Task<std::string> create_user(Database& admin, std::string name, std::string plugin = {}) {
  co_await admin.execute(fmt::format("create user '{0}' identified {1} by 'secret{0}'", name, plugin));
  const auto database = co_await admin.exactly_one<std::string>("select database()");
  co_await admin.execute(fmt::format("grant all on `{}`.* to '{}'", database, name));
  co_return fmt::format("{0}:secret{0}", name);
}

std::string new_user() { return random_id().substr(0, 20); }

TEST_F(Mysql, both_logins_work_on_each_transport_with_a_cold_and_a_warm_cache) {
  with_database([this](Database& admin) -> Task<> {
    const auto socket = co_await admin.exactly_one<std::string>("select @@socket");
    const std::vector<std::string> transports{"ssl-mode=disabled", "", "socket=" + socket};
    for (const char* plugin : {"with caching_sha2_password", "with mysql_native_password"}) {
      const std::string credentials = co_await create_user(admin, new_user(), is_mariadb() ? "" : plugin);
      for (const std::string& transport : transports) {
        co_await admin.execute("flush privileges");
        for (int i = 0; i < 2; ++i) {
          const auto db = co_await open(fmt::format("mysql://{}@{}?{}", credentials, address_of(url_), transport));
          const Row cipher = co_await db->exactly_one("show status like 'Ssl_cipher'");
          EXPECT_EQ(cipher.get<std::string>("value") != "", transport.empty());
        }
        co_await expect_error_with("UNAUTHENTICATED",
                                   open(fmt::format("mysql://{}x@{}?{}", credentials, address_of(url_), transport)));
      }
    }
    co_await expect_error_with("NOT_FOUND", open(url_ + "/missing"));
  });
}

TEST_F(Mysql, certificates_are_verified_in_both_directions) {
  with_database([this](Database& admin) -> Task<> {
    const auto ca = co_await admin.exactly_one<std::string>("select @@ssl_ca");
    const auto key = co_await admin.exactly_one<std::string>("select @@ssl_key");
    co_await expect_error_with("UNAUTHENTICATED", open(url_ + "?ssl-mode=verify_identity"));
    co_await expect_error_with("UNAUTHENTICATED", open(url_ + "?ssl-server-name=other&ssl-ca=" + ca));
    co_await expect_error_with("offers no TLS", open(second_server() + "?ssl-mode=required"));
    const std::string user = new_user();
    const std::string credentials = co_await create_user(admin, user);
    co_await admin.execute(fmt::format("alter user '{}' require x509", user));
    const std::string url = fmt::format("mysql://{}@{}?ssl-ca={}", credentials, address_of(url_), ca);
    co_await expect_error_with("UNAUTHENTICATED", open(url));
    const auto db = co_await open(fmt::format("{}&ssl-cert={}&ssl-key={}", url, ca, key));
    co_await create_counter(*db);
    co_await expect_equal(counter(*db), 0);  // on a second connection
  });
}

TEST_F(Mysql, a_deadline_ends_the_statement_on_the_server_and_undoes_its_transaction) {
  with_counter([](Database& db) -> Task<> {
    // A statement that waits for a lock does not notice that its client has gone.
    const std::string waits =
        "exists (select 1 from information_schema.processlist where info like 'update t set v = 7%')";
    co_await db.transaction([&](Transaction& holder) -> Task<> {
      co_await increment(holder);
      co_await expect_error_with("DEADLINE_EXCEEDED", db.execute(Query("update t set v = 7").timeout(100ms)));
      co_await with_timeout(20s, until_true(db, "select not " + waits));
      Task<> waiting = db.transaction(
          [](Transaction& tx) { return tx.script("insert into t values ('x', 1); update t set v = 7"); });
      co_await race(std::move(waiting), until_true(db, "select " + waits));
      co_await with_timeout(20s, until_true(db, "select not " + waits));
    });
    co_await expect_equal(db.exactly_one<int>("select sum(v) from t"), 1);
  });
}

TEST_F(Mysql, a_lost_connection_is_retried_only_before_the_commit) {
  conformance::FaultProxy proxy(port());
  options_.url = url_through(proxy.port());
  with_counter([&](Database& db) -> Task<> {
    proxy.drop_request("update t");
    co_await db.transaction(increment);
    EXPECT_EQ(db.stats().retries, 1U);
    proxy.drop_reply_to("\3commit");
    co_await expect_error_with("UNKNOWN", db.transaction(increment));
    proxy.drop_reply_to("marker");
    co_await expect_error_with("UNKNOWN", db.execute("update t set v = v + 1 where k <> ?", "marker"));
    co_await expect_equal(counter(db), 3);
  });
}

TEST_F(Mysql, a_frozen_server_fails_calls_until_it_continues) {
  conformance::FaultProxy proxy(port());
  options_.url = url_through(proxy.port());
  with_counter([&](Database& db) -> Task<> {
    co_await counter(db);
    proxy.stall();
    co_await expect_error_with("did not answer within 20 ms", db.execute(Query("update t set v = 7").timeout(20ms)));
    options_.postgres.connect_timeout = 20ms;
    co_await expect_error_with("did not accept a connection", Database::open(options_));
    proxy.resume();
    co_await db.transaction(increment);
    co_await expect_equal(counter(db), 1);
  });
}

TEST_F(Mysql, a_frozen_client_loses_its_locks) {
  options_.postgres.idle_transaction_timeout = 1s;
  with_counter([](Database& db) -> Task<> {
    const TransactionOptions locked{.lock = "n", .attempts = 1};
    co_await expect_error_with("lost the connection", db.transaction(locked, [&](Transaction& tx) -> Task<> {
      co_await increment(tx);
      co_await db.transaction(locked, increment);
      co_await increment(tx);
    }));
    co_await expect_equal(counter(db), 1);
  });
}

TEST_F(Mysql, a_refused_login_and_a_vanished_database_are_reported_and_pass) {
  with_counter([this](Database& admin) -> Task<> {
    const std::string user = new_user();
    const std::string credentials = co_await create_user(admin, user);
    options_.url = fmt::format("mysql://{}@{}", credentials, address_of(url_));
    options_.postgres.max_lifetime = 0ms;
    const auto db = co_await Database::open(options_);
    co_await admin.execute(fmt::format("alter user '{0}' identified by 'new{0}'", user));
    co_await expect_error_with("check the user and password", counter(*db));
    options_.url += "?password=new" + user;
    co_await db->reconfigure(options_);
    co_await expect_equal(counter(*db), 0);
    co_await admin.execute(fmt::format("drop database `{}`", options_.schema));
    co_await expect_error_with("UNAVAILABLE: Unknown database", db->query("select 1"));
    co_await open(url_);
    co_await db->query("select 1");
  });
}

TEST_F(Mysql, writes_follow_the_host_that_is_up_and_writable) {
  std::optional<conformance::FaultProxy> proxy(std::in_place, port());
  with_counter([&](Database& first) -> Task<> {
    const auto second = co_await open(second_server());
    co_await create_counter(*second);
    const std::string user = new_user();
    co_await create_user(first, user);
    const std::string credentials = co_await create_user(*second, user);
    options_.postgres.replica_url = second_server();
    const auto db = co_await open(
        fmt::format("mysql://{}@{},127.0.0.1:{}", credentials, address_of(second_server()), proxy->port()));
    co_await db->transaction(increment);
    co_await second->execute("set global read_only = 1");
    co_await db->execute("update t set v = 7");
    co_await second->execute("set global read_only = 0");
    proxy.reset();
    co_await db->transaction(increment);
    co_await expect_equal(counter(first), 7);
    co_await expect_error_with("READ ONLY", db->replica().execute("delete from t"));
    co_await expect_equal(counter(db->replica()), 2);
  });
}

TEST_F(Mysql, a_service_that_only_reads_leaves_a_demoted_host) {
  with_counter([this](Database& first) -> Task<> {
    const auto second = co_await open(second_server());
    co_await create_counter(*second);
    const std::string user = new_user();
    co_await create_user(first, user);
    const std::string credentials = co_await create_user(*second, user);
    options_.postgres.health_check_interval = 0ms;
    const auto db =
        co_await open(fmt::format("mysql://{}@{},{}", credentials, address_of(second_server()), address_of(url_)));
    co_await first.transaction(increment);
    co_await expect_equal(counter(*db), 0);
    co_await second->execute("set global read_only = 1");
    co_await expect_equal(counter(*db), 1);
    co_await second->execute("set global read_only = 0");
  });
}

Task<> increment_alone(Database& db) { co_await db.execute("update t set v = v + 1"); }

// A missing replica holds up the commit here. If a full disk did, KILL would stop the server.
TEST_F(Mysql, an_abandoned_commit_is_not_killed) {
  with_counter([this](Database& db) -> Task<> {
    co_await db.execute(is_mariadb() ? "set global rpl_semi_sync_master_wait_point = after_sync"
                                     : "install plugin rpl_semi_sync_source soname 'semisync_source.so'");
    const std::string set = fmt::format("set global rpl_semi_sync_{}_", is_mariadb() ? "master" : "source");
    co_await db.execute(set + "timeout = 60000");
    const std::string waits = "select count(*) from information_schema.processlist where state like '%semi-sync ACK%'";
    const TransactionOptions brief{.statement_timeout = 2s};  // a cancelled transaction still awaits its commit
    for (int before = 0; before < 2; ++before) {
      co_await db.execute(set + "enabled = 1");
      if (before == 0) {
        co_await race(db.transaction(brief, increment), until_true(db, waits));
      } else {
        co_await race(increment_alone(db), until_true(db, waits));
      }
      while (db.stats().connections > db.stats().idle_connections) co_await sleep(5ms);
      co_await expect_equal(db.exactly_one<int>(waits + " and command <> 'Killed'"), 1);
      co_await expect_equal(counter(db), before);
      co_await db.execute(set + "enabled = 0");
      co_await until_true(db, fmt::format("select v > {} from t", before));
    }
  });
}

TEST_F(Mysql, the_servers_defaults_do_not_change_a_result) {
  with_database([this](Database& admin) -> Task<> {
    co_await admin.execute("set global sql_select_limit = 1, global sql_auto_is_null = 1");
    const auto db = co_await open(url_);
    co_await admin.execute("set global sql_select_limit = default, global sql_auto_is_null = default");
    const std::vector<int> both{0, 2};
    co_await expect_equal(db->query<int>("select @@sql_auto_is_null union all select 2"), both);
  });
}

TEST_F(Mysql, a_snapshot_that_is_older_than_its_table_is_retried) {
  with_counter([](Database& db) -> Task<> {
    const TransactionOptions options{.read_only = true};
    co_await db.transaction(options, [&](Transaction& tx) -> Task<> {
      co_await tx.query("select * from skerry_migrations");
      if (db.stats().retries == 0) co_await db.execute("alter table t add w int, algorithm = copy");
      co_await counter(tx);
    });
  });
}

TEST_F(Mysql, a_procedure_whose_answer_is_lost_is_not_repeated) {
  conformance::FaultProxy proxy(port());
  options_.url = url_through(proxy.port());
  with_counter([&](Database& db) -> Task<> {
    co_await db.execute("create procedure pay(note text) begin start transaction; update t set v = v + 1; commit; end");
    proxy.drop_reply_to("marker");
    co_await expect_error_with("UNKNOWN", db.execute("call pay(?)", "marker"));
    proxy.drop_request("select 7");
    co_await expect_error_with("UNKNOWN", db.batch({{"call pay('')"}, {"select 7"}}));
    co_await expect_equal(counter(db), 2);
  });
}

// Each of two transactions adds 1 to its own row and calls a procedure that waits for the other's row.
TEST_F(Mysql, a_deadlock_in_a_procedure_is_retried_only_if_nothing_was_committed) {
  with_counter([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('0', 0), ('1', 0)");
    co_await db.execute("create procedure touch(other int) update t set v = v + 10 where k = concat(other)");
    std::array<Event, 2> locked;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (const unsigned own : {0U, 1U}) {
        scope.go([&, own] {
          return db.transaction([&, own](Transaction& tx) -> Task<> {
            co_await tx.execute("update t set v = v + 1 where k = ?", std::to_string(own));
            locked.at(own).set();
            co_await locked.at(1 - own).wait();
            co_await tx.execute("call touch(?)", 1 - own);
          });
        });
      }
      co_return;
    });
    co_await expect_equal(db.exactly_one<int>("select sum(v) from t"), 22);
    EXPECT_GE(db.stats().retries, 1U);
    int calls = 0;
    for (const char* commits : {"commit", "start transaction", "set autocommit = 1", "create table u (n int)"}) {
      co_await db.execute(fmt::format(
          "create procedure p{}() begin {}; signal sqlstate '40001' set mysql_errno = 1213; end", ++calls, commits));
      const std::string script = fmt::format("update t set v = v + 1 where k = 'n'; call p{}()", calls);
      co_await expect_error_with("UNKNOWN", db.transaction([&](Transaction& tx) { return tx.script(script); }));
      co_await expect_equal(counter(db), calls);
    }
  });
}

TEST_F(Mysql, a_procedure_that_ends_its_transaction_is_reported_and_leaves_autocommit_off) {
  options_.strict = false;
  with_counter([this](Database& db) -> Task<> {
    co_await db.execute("create procedure done() set autocommit = 1");
    const Statement add{"update t set v = v + 1"};
    co_await expect_error_with("FAILED_PRECONDITION", db.batch({add, {"call done()"}, add, {"update t set v = -1"}}));
    co_await expect_equal(counter(db), 1);
    EXPECT_TRUE(log_.take().contains("a procedure has ended"));
  });
}

TEST_F(Mysql, other_statements_that_commit_are_not_repeated) {
  options_.strict = true;
  with_counter([this](Database& db) -> Task<> {
    for (const char* sql : {"load index into cache t", "cache index t in default", "set password for nobody = ''"})
      co_await expect_error_with("commits the earlier writes", db.batch({{"update t set v = 9"}, {sql}}));
    if (!is_mariadb()) co_return;
    const std::string block =
        "if true then update t set v = v + 1; commit; signal sqlstate '40001' set mysql_errno = 1213; end if";
    co_await expect_error_with("UNKNOWN", db.execute(block));
    co_await expect_error_with("UNKNOWN", db.execute(fmt::format("execute immediate x'{}'", hex_encode(block))));
    co_await expect_equal(counter(db), 2);
  });
}

}  // namespace
}  // namespace skerry::sql
