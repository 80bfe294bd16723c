// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/reload/migration.h"

#include <boost/json/value.hpp>

#include "platform/gateway/reload/documents.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::gateway {
namespace migration_test {

Result<GatewayOptions> with_document(std::string_view document, std::vector<std::string>* migrations) {
  return read_layered_settings(config::parse_yaml_as_strings("registry_config: true").value(),
                               config::parse_yaml_as_strings(document).value(), {}, {}, migrations);
}

struct Case {
  std::string document;
  /// Of /a and /a/b.
  std::string statuses;
};

void expect_statuses(const Case& one) {
  SCOPED_TRACE(one.document);
  EXPECT_FALSE(with_document(one.document, nullptr));
  with_gateway([&](Fixture* f) -> Task<> {
    std::vector<std::string> migrations;
    GatewayOptions options = co_await with_document(one.document, &migrations);
    EXPECT_FALSE(migrations.empty());
    co_await f->serve("app", echo_request_line);
    co_await f->start(std::move(options));
    const Answer wide = co_await f->get("/a");
    const Answer narrow = co_await f->get("/a/b");
    EXPECT_EQ(fmt::format("{} {}", wide.status, narrow.status), one.statuses);
  });
}

std::string two_routes(std::string_view defaults, std::string_view wide, std::string_view narrow) {
  return fmt::format(
      "auth: {{keys: {{client_certificate: true}}}}\ndefaults: {{service: app, {}}}\n"
      "routes: [{{path_prefix: /a, {}}}, {{path: /a/b, {}}}]\n",
      defaults, wide, narrow);
}

TEST(GatewayMigration, a_setting_without_an_effect_changes_nothing) {
  for (const char* keys : {"", "hosts: []", "cache: ", "limit_headers: legacy", "methods: [], match_headers: {}"})
    expect_statuses({two_routes("", "", keys), "200 200"});
  expect_statuses({two_routes("", "", "") + "upstreams: {'http://unused.test:80': {}}", "200 200"});
}

TEST(GatewayMigration, a_protection_holds_for_every_route_that_does_not_waive_it) {
  const std::pair<std::string, std::string> protections[] = {{"auth: keys", "401 401"},
                                                             {"allow_addresses: [10.0.0.0/8]", "403 403"},
                                                             {"deny_addresses: [127.0.0.1]", "403 403"}};
  for (const auto& [protection, statuses] : protections) {
    const std::string empty = protection.substr(0, protection.find(' ') + 1);
    expect_statuses({two_routes("", protection, ""), statuses});
    expect_statuses({two_routes(protection, "", empty), statuses});
    expect_statuses({two_routes("", "", empty), "200 403"});
    expect_statuses({two_routes(empty, "", ""), "403 403"});
  }
  expect_statuses({two_routes("", "auth: keys", "auth: none, hosts: []"), "401 200"});
  expect_statuses({two_routes("", "", "") + "default_access: ", "403 403"});
  expect_statuses({two_routes("", "", "deny_addresses: ['::/0']"), "200 403"});
  // The route's own default stays in force, although the wider route admits the client.
  expect_statuses({two_routes("allow_addresses: [10.0.0.0/8]", "allow_addresses: [127.0.0.1]", ""), "200 403"});
}

TEST(GatewayMigration, a_redirect_to_itself_ends) {
  expect_statuses({"routes: [{path: /a, service: app}, {path: /a/b, redirect: /a/b/}]", "200 508"});
}

TEST(GatewayMigration, other_mistakes_stay_refused) {
  for (const char* keys : {"atuh: keys", "auth: {any_of: []}", "allow_addresses: [nowhere]", "match_headers: {a: }"}) {
    std::vector<std::string> migrations;
    EXPECT_FALSE(with_document(two_routes("", "", keys), &migrations)) << keys;
  }
}

}  // namespace migration_test
}  // namespace skerry::platform::gateway
