// SPDX-License-Identifier: Apache-2.0
//
// What the session's own protocol must get right: binary results, messages that arrive unasked or make no sense, and
// Kerberos encryption.
#include <boost/describe/class.hpp>
#include <sys/socket.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/conformance/postgres/fixture.h"
#include "tests/support/ports.h"

namespace skerry::sql {
namespace protocol_test {

struct Entry {
  std::string k;
  std::optional<int> v;
  bool operator==(const Entry&) const = default;
};
BOOST_DESCRIBE_STRUCT(Entry, (), (k, v))

struct SameColumnTwice {
  std::string k, k_;
};
BOOST_DESCRIBE_STRUCT(SameColumnTwice, (), (k, k_))

}  // namespace protocol_test

namespace {

using protocol_test::Entry;

class PostgresProtocol : public PostgresTest {};

// The first execution gets text, and the later ones get binary.
TEST_F(PostgresProtocol, a_prepared_statement_returns_the_same_values_every_time) {
  Database& db = open({.postgres = {.max_connections = 1}});
  psql("create domain amount as int");
  const char* sql = R"(select true, false, (-32768)::int2, (-2147483648)::int4, (-9223372036854775807 - 1)::int8,
      0.1::float4, 0.1::float8 + 0.2, '-Infinity'::float8, '\x005cff'::bytea, ''::bytea, null::int, 'é', 12::numeric,
      1.50, 4000000000::oid, 5::amount, array[1, 2])";
  const auto expected =
      values(1, 0, -32768, INT32_MIN, INT64_MIN, 0.1, 0.1 + 0.2, -std::numeric_limits<double>::infinity(),
             Blob{{'\0', '\\', '\xff'}}, Blob{}, nullptr, "é", 12, "1.50", 4'000'000'000, 5, "{1,2}");
  for (int run = 0; run < 3; ++run) EXPECT_TRUE(await(db.query(sql)).at(0).values() == expected) << run;
}

TEST_F(PostgresProtocol, structs_follow_a_column_that_changes_its_type_or_its_name) {
  Database& db = open({.postgres = {.max_connections = 1}});
  psql("insert into t values ('a', 1), ('b', null)");
  const std::vector<Entry> expected{{"a", 1}, {"b", std::nullopt}};
  const auto read = [&] { return db.query<Entry>("select * from t order by 1"); };
  for (int run = 0; run < 2; ++run) EXPECT_EQ(await(read()), expected);
  psql("alter table t alter v type smallint");
  for (int run = 0; run < 2; ++run) EXPECT_EQ(await(read()), expected);
  psql("alter table t rename k to w");
  EXPECT_TRUE(expect_error(Code::kInternal, read()).message().contains("no column \"k\""));
}

TEST_F(PostgresProtocol, structs_keep_the_limit_of_rows_and_the_errors_of_conversions) {
  Database& db = open({.max_rows = 3, .postgres = {.max_connections = 1}});
  const auto read = [&](int rows, std::int64_t factor) {
    return db.query<Entry>("select i::text as k, i * ?::bigint as v from generate_series(1, ?::int) i", factor, rows);
  };
  EXPECT_EQ(await(read(3, 2)).at(2), (Entry{"3", 6}));
  EXPECT_TRUE(expect_error(Code::kInternal, read(3, 2'000'000'000)).message().starts_with("v: "));
  expect_error(Code::kResourceExhausted, read(4, 1));
  EXPECT_EQ(await(read(1, 1)).size(), 1U);
  const auto twice = await(db.query<protocol_test::SameColumnTwice>("select repeat('x', 40) as k")).at(0);
  EXPECT_TRUE(twice.k.size() == 40 && twice.k_ == twice.k);
  expect_error(Code::kInternal, db.query<Entry>("insert into t values ('a', 3000000000) returning *"));
  EXPECT_EQ(psql("select count(*) from t"), "0");
}

TEST_F(PostgresProtocol, the_rows_of_a_failed_attempt_are_forgotten) {
  Database& db = open();
  psql(R"(create sequence calls;
          create function flaky() returns int as $$ begin
            if nextval('calls') = 3 then raise serialization_failure; end if; return 1;
          end $$ language plpgsql)");
  EXPECT_EQ(await(db.query<Entry>("select 'a' as k, flaky() as v from generate_series(1, 4)")).size(), 4U);
  EXPECT_EQ(db.stats().retries, 1U);
}

TEST_F(PostgresProtocol, notices_and_changed_settings_between_rows_are_skipped) {
  Database& db = open({.postgres = {.max_connections = 1}});
  psql(R"(create function noisy(i bigint) returns bigint as $$ begin
            raise warning '%', repeat('x', 2000); perform set_config('application_name', i::text, true); return i;
          end $$ language plpgsql;
          create table copied (i bigint check (noisy(i) > 0)))");
  EXPECT_EQ(await(db.query<int>("select noisy(i) from generate_series(1, 100) i")).at(99), 100);
  const std::vector<std::vector<Value>> rows(5'000, values(1));
  EXPECT_EQ(await(db.transaction([&](Transaction& tx) { return tx.copy_rows("copied", {"i"}, rows); })), 5'000);
}

TEST_F(PostgresProtocol, the_reason_for_the_end_of_a_connection_is_kept) {
  Database& db = open();
  const Error ended = expect_error(Code::kUnavailable, db.query("select pg_terminate_backend(pg_backend_pid())"));
  EXPECT_TRUE(ended.to_string().contains("57P01")) << ended.to_string();
}

// Lets anybody in, one connection at a time, and answers each request after the session's first with the same bytes.
class ScriptedServer {
 public:
  static inline const std::string kReady{"Z\0\0\0\5I", 6};
  static inline const std::string kDone{"C\0\0\0\x0dUPDATE 1\0", 14};

  explicit ScriptedServer(std::string answer) : answer_(std::move(answer)) {}
  ~ScriptedServer() { ::shutdown(listener_.get(), SHUT_RDWR); }

  DatabaseOptions options() const {
    return {.url = fmt::format("postgres://user@127.0.0.1:{}/db?sslmode=disable&gssencmode=disable", port_),
            .postgres = {.health_check_interval = 1h, .session_state = false}};
  }

  std::atomic<int> connections = 0, requests = 0;

 private:
  void serve() {
    using namespace std::string_literals;
    const std::array start{"R\0\0\0\x08\0\0\0\0S\0\0\0\x12"s + "DateStyle\0ISO\0"s + kReady, kDone + kDone + kReady};
    while (const UniqueFd client{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)}) {
      ++connections;
      std::array<char, 4096> request{};
      for (std::size_t i = 0; ::recv(client.get(), request.data(), request.size(), 0) > 0 && request[0] != 'X'; ++i) {
        if (i >= start.size()) ++requests;
        const std::string& answer = i < start.size() ? start.at(i) : answer_;
        ::send(client.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
      }
    }
  }

  const std::string answer_;
  const std::uint16_t port_ = conformance::free_port();
  const UniqueFd listener_ = conformance::listen_on_loopback(port_);
  const std::jthread thread_{[this] { serve(); }};
};

TEST_F(PostgresProtocol, a_write_whose_answer_makes_no_sense_has_an_unknown_outcome_and_is_not_repeated) {
  const ScriptedServer server(ScriptedServer::kReady);
  const auto db = await(Database::open(server.options()));
  expect_error(Code::kUnknown, db->execute("update t set v = 1"));
  EXPECT_EQ(server.requests, 1);
}

TEST_F(PostgresProtocol, a_surplus_answer_does_not_reach_the_next_caller) {
  const std::string answer = ScriptedServer::kDone + ScriptedServer::kReady;
  const ScriptedServer server(answer + answer);
  const auto db = await(Database::open(server.options()));
  for (int i = 0; i < 2; ++i) await(db->query("select 1"));
  EXPECT_EQ(server.connections, 2);
}

// While it exists, this process and its children belong to a realm that has a key for a server on 127.0.0.1.
// NOLINTBEGIN(concurrency-mt-unsafe): no other thread reads the environment meanwhile
class KerberosRealm {
 public:
  KerberosRealm() {
    const std::uint16_t port = conformance::free_port();
    std::ofstream(directory_.path("krb5.conf")) << fmt::format(
        "[libdefaults]\ndefault_realm = TEST\nrdns = false\ndns_canonicalize_hostname = false\ndns_lookup_kdc = false\n"
        "default_ccache_name = FILE:{1}/cache\ndefault_rcache_name = none:\n"
        "udp_preference_limit = 1\n[logging]\nkdc = STDERR\n"
        "[kdcdefaults]\nkdc_listen = \"\"\nkdc_tcp_listen = 127.0.0.1:{0}\n"
        "[realms]\nTEST = {{\nkdc = 127.0.0.1:{0}\ndatabase_name = {1}/db\nkey_stash_file = {1}/stash\n}}\n",
        port, directory_.path().string());
    for (const char* name : kVariables) ::setenv(name, directory_.path("krb5.conf").c_str(), 1);
    conformance::output_of({"/usr/sbin/kdb5_util", "create", "-s", "-P", PostgresServer::password()});
    for (const std::string& query :
         {std::string("addprinc -randkey postgres/127.0.0.1"), std::string("addprinc -randkey client"),
          fmt::format("ktadd -k {} postgres/127.0.0.1 client", keytab())}) {
      conformance::output_of({"/usr/sbin/kadmin.local", "-q", query});
    }
    kdc_.start({"/usr/sbin/krb5kdc", "-n"}, directory_.path("log"));
    kdc_.wait_until([&] { return conformance::run_command({"kinit", "-k", "-t", keytab(), "client"}).exit_code == 0; });
    conformance::give_to_user(directory_.path(), "postgres");
  }
  ~KerberosRealm() {
    for (const char* name : kVariables) ::unsetenv(name);
  }

  std::string keytab() const { return directory_.path("keytab"); }

 private:
  static constexpr std::array kVariables{"KRB5_CONFIG", "KRB5_KDC_PROFILE"};
  disk::TemporaryDirectory directory_;
  conformance::ChildProcess kdc_;
};
// NOLINTEND(concurrency-mt-unsafe)

TEST_F(PostgresProtocol, kerberos_encrypts_requests_and_results_of_any_size) {
  if (!std::filesystem::exists("/usr/sbin/kadmin.local"))
    GTEST_SKIP() << "run ./dev conformance postgres";  // tidy: allow(skip) a third-party server
  const KerberosRealm realm;
  const PostgresServer server(fmt::format("krb_server_keyfile = '{}'", realm.keytab()));
  Database& db = open({.url = server.url() + "?gssencmode=require"});
  EXPECT_EQ(await(db.one<bool>("select encrypted from pg_stat_gssapi where pid = pg_backend_pid()")), true);
  for (const std::size_t size : {1U, 15'360U, 16'384U, 6'000'000U}) {
    const std::string text(size, 'x');
    const auto results = await(db.batch(std::vector<Statement>(3, {"select ?", values(text)})));
    EXPECT_TRUE(results.at(2).rows.at(0).as<std::string>() == text);
  }
  const auto listener = await(db.listen({"jobs"}));
  await(db.batch({{"notify jobs, 'one'"}, {"notify jobs, 'two'"}}));
  EXPECT_EQ(await(listener->next()).payload, "one");
  EXPECT_EQ(await(listener->next()).payload, "two");
}

}  // namespace
}  // namespace skerry::sql
