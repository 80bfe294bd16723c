// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/launch_view.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

LaunchView view_of_web(const std::string& entry, const Environment& env, const Environment& of_platform = {}) {
  LaunchPlan plan;
  plan.entry.name = "web";
  plan.entry.env = env;
  plan.instance.program.environment = of_platform;
  plan.instance.program.environment.insert(env.begin(), env.end());
  plan.instance.program.withheld = {"NOTIFY_SOCKET"};
  ProjectSource source;
  source.layers = {
      {"skerry.yaml", "services: [{name: web, " + entry + "}]"},
      {"overlay.yaml", "services: [{name: db, env: {MODE: no}}, {name: web, env: {GONE: null, MODE: fast}}]"}};
  return launch_view(plan, source, {{"HOME", "hunter2"}, {"NOTIFY_SOCKET", "/run/x"}});
}

TEST(LaunchView, shows_values_as_written_and_never_what_a_reference_or_a_file_supplies) {
  const LaunchView view = view_of_web(R"(program: web, env: {GONE: a, A: "${ELSEWHERE}", API_TOKEN: hunter2, )"
                                      R"(DB_PASSWORD: "${file:pw}", KEY: "${K:-hunter2}"})",
                                      {{"A", "hunter2"},
                                       {"API_TOKEN", "hunter2"},
                                       {"DB_PASSWORD", "hunter2"},
                                       {"KEY", "hunter2"},
                                       {"MODE", "fast"},
                                       {"GONE", "hunter2"}},
                                      {{"SKERRY_DATABASE", "postgres://shop:hunter2@db/shop"},
                                       {"SKERRY_ETCD", "http://127.0.0.1:2379"},
                                       {"SKERRY_REDIS", "host=a secret hunter2"},
                                       {"SKERRY_SERVICE_CONFIG", "hunter2"}});
  std::string text;
  for (const ShownVariable& one : view.environment) text += fmt::format("{}={} {}\n", one.name, one.value, one.source);
  EXPECT_EQ(text, R"(A=${ELSEWHERE} project
API_TOKEN=(hidden) project
DB_PASSWORD=${file:pw} project
GONE=(hidden) env_file
KEY=(hidden) project
MODE=fast project
SKERRY_DATABASE=postgres://(hidden) platform
SKERRY_ETCD=http://127.0.0.1:2379 platform
SKERRY_REDIS=(hidden) platform
SKERRY_SERVICE_CONFIG=(hidden) platform
HOME=(hidden) inherited
)");
}

TEST(LaunchView, reads_variables_that_are_written_as_a_list) {
  const LaunchView view = view_of_web(R"(program: web, env: ["A=${ELSEWHERE}"])", {{"A", "hunter2"}});
  EXPECT_EQ(view.environment.front().value + " " + view.environment.front().source, "${ELSEWHERE} project");
}

TEST(LaunchView, hides_the_secrets_of_a_command_and_keeps_the_rest) {
  for (const auto& [written, shown] : std::map<std::string, std::vector<std::string>>{
           {R"([web, --port, "80", --password, "hunter 2", "--token=${T}", --api-key=hunter2, -v])",
            {"web", "--port", "80", "--password", "(hidden)", "--token=${T}", "--api-key=(hidden)", "-v"}},
           {R"("curl -H 'Authorization: Basic hunter2' x")", {"curl -H 'Authorization: (hidden)' x"}},
           {R"("A=1  DB_PASS='hunter 2' run")", {"A=1  DB_PASS=(hidden) run"}},
           {R"('PGPASSWORD=hunter\ 2 run --token "hunter\" 2" -v --api-key=hunter2 -b ${HOST:-a} && echo ok')",
            {"PGPASSWORD=(hidden) run --token (hidden) -v --api-key=(hidden) -b ${HOST:-a} && echo ok"}},
           {R"("run --auth Basic hunter2 --port 80")", {"run --auth (hidden) (hidden) --port 80"}},
           {R"("mysql -u root -phunter2 -v")", {"mysql -u (hidden) -p(hidden) -v"}},
           {R"("run --token ${T} file")", {"run --token ${T} file"}},
           {R"("PASS=${P:-hunter 2} run")", {"PASS=(hidden) run"}},
           {"[run, --no-auth, --token, hunter2, file]", {"run", "--no-auth", "(hidden)", "(hidden)", "file"}},
           {R"("run --db mysql://a:hunter2@b")", {"run --db mysql://(hidden)"}},
           {R"("run root:hunter2@tcp(db:3306)/x")", {"run root:(hidden)"}},
           {R"("run --db=scott/hunter2@db")", {"run --db=(hidden)"}},
           {R"("run --set=a=1,secret=hunter2")", {"run --set=a=1,secret=(hidden)"}},
           {R"("python3 auth.py http://localhost:80/x")", {"python3 auth.py http://localhost:80/x"}}}) {
    EXPECT_EQ(view_of_web("command: " + written, {}).command, shown);
  }
}

TEST(LaunchView, hides_all_the_rest_where_the_end_of_a_secret_is_uncertain) {
  for (const char* secret : {"$(echo hunter 2)", "`echo hunter 2`", "(hunter 2)", "${A:-${B} hunter2}", "\"hunter 2",
                             "\"$(echo \"hunter 2\")\"", "$'hunter\\' 2'"}) {
    EXPECT_EQ(view_of_web("command: " + to_json(fmt::format("PASS={} run", secret)), {}).command.at(0), "PASS=(hidden)")
        << secret;
  }
}

TEST(LaunchView, finds_the_values_that_messages_must_not_contain) {
  EXPECT_EQ(secret_values_in({{"PARTNER_KEY", "open-sesame"},
                              {"SKERRY_DATABASE", "postgres://shop:p@ss/word@db:5432/shop"},
                              {"KEY_FILE", "/etc/partner.key"},
                              {"ARCHIVE", "host=db password='in quotes' port=1"},
                              {"AUTH", "off"},
                              {"PARTNER", "https://partner.test:8443/rates"}}),
            (std::set<std::string>{"in quotes", "open-sesame", "p@ss/word"}));
}

}  // namespace

}  // namespace skerry::platform
