// SPDX-License-Identifier: Apache-2.0
#include "platform/project/mtls_settings.h"

#include <gtest/gtest.h>

#include "platform/settings/settings_document.h"

namespace skerry::platform {
namespace {

Result<std::optional<MtlsSettings>> mtls_of(std::string_view text) {
  const SettingsDocument document = SettingsDocument::from_yaml(text).value();
  std::optional<MtlsSettings> settings = read_mtls_settings(document.root({}, {.folder = "/project"}));
  if (settings) settings->check_names(document.root(), {"order", "payment", "user"});
  if (Result<> valid = document.check(); !valid) return fail(std::move(valid));
  return settings;
}

TEST(MtlsSettings, is_off_unless_the_file_turns_it_on) {
  for (const char* text : {"", "platform:", "platform: {mtls: false}\npolicies: [{from: a, to: b}]"}) {
    EXPECT_FALSE(mtls_of(text).value()) << text;
  }
  EXPECT_EQ(mtls_of("platform: {mtls: true}").value().value().spiffe_id("a"), "spiffe://skerry.local/service/a");
  const MtlsSettings own =
      mtls_of("platform: {mtls: {trust_domain: shop.example, certificate_lifetime: 1h, authority: ca}}")
          .value()
          .value();
  EXPECT_EQ(own.certificate_lifetime, std::chrono::hours(1));
  EXPECT_EQ(own.authority, "/project/ca");
}

TEST(MtlsSettings, gives_each_service_the_rules_that_name_it) {
  const MtlsSettings settings = mtls_of(R"(
platform: {mtls: {trust_domain: t}}
policies:
  - {from: order, to: payment, path_prefix: /pay, methods: POST}
  - {from: [gateway, "spiffe://other/audit"], to: [order]}
)")
                                    .value()
                                    .value();
  EXPECT_EQ(settings.caller_rules("payment"),
            R"([{"from":["spiffe://t/service/order"],"path_prefix":"/pay","methods":["POST"]}])");
  EXPECT_TRUE(settings.caller_rules("order").contains(R"(["spiffe://t/service/gateway","spiffe://other/audit"])"));
  EXPECT_EQ(settings.caller_rules("user"), "");
}

TEST(MtlsSettings, errors_name_the_key) {
  const std::string on = "platform: {mtls: true}\n";
  const std::vector<std::pair<std::string, std::string>> cases{
      {"platform: {mtls: yes}", "platform.mtls: expected true, false"},
      {"platform: {mtls: {lifetime: 1h}}", "platform.mtls.lifetime"},
      {"platform: {mtls: {certificate_lifetime: 1s}}", "platform.mtls.certificate_lifetime"},
      {"platform: {mtls: {trust_domain: 'a,DNS:b'}}", "platform.mtls.trust_domain"},
      {"policies: [{from: order, to: user}]", "add platform: {mtls: true}"},
      {on + "policies: [{from: order}]", "policies[0].to"},
      {on + "policies: [{from: ordr, to: user}]", "policies[0].from: unknown service ordr; the services are order"},
      {on + "policies: [{from: order, to: gateway}]", "policies[0].to: unknown service"},
      {on + "policies: [{from: order, to: user, methods: [get]}]", "policies[0].methods"}};
  for (const auto& [text, expected] : cases) {
    const auto settings = mtls_of(text);
    ASSERT_FALSE(settings) << text;
    EXPECT_TRUE(settings.error().message().contains(expected)) << settings.error().message();
  }
}

}  // namespace
}  // namespace skerry::platform
