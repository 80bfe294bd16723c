// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/base/model.h"
#include "skerry/config/formats/schema_set.h"
#include "skerry/config/json_schema.h"
#include "skerry/config/layers.h"

namespace skerry::config::models_test {

struct Contact {
  std::string email;
  static constexpr auto kRules = rules(field(&Contact::email).email());
};
BOOST_DESCRIBE_STRUCT(Contact, (), (email))

struct Billing {
  std::string currency;
  std::uint8_t max_tries = 3;
  std::chrono::seconds retry_delay{30};
  Decimal fee{"0"};
  std::optional<Date> since;
  std::set<int> days;
  std::vector<Contact> contacts;
  std::map<std::string, double> rates;
  static constexpr auto kJsonNames = JsonNames::kKebabCase;
  static constexpr auto kRules = rules(field(&Billing::currency).pattern("[A-Z]{3}"), field(&Billing::max_tries).min(1),
                                       field(&Billing::days).each().range(1, 31), field(&Billing::rates).max_items(1));
};
BOOST_DESCRIBE_STRUCT(Billing, (), (currency, max_tries, retry_delay, fee, since, days, contacts, rates))

TEST(ConfigModels, the_schema_and_the_service_refuse_the_same_documents) {
  const std::vector<boost::json::value> schemas(1, internal::parse_schema(json_schema<Billing>()).value());
  const auto expect = [&](const char* document, bool is_valid) {
    Layers<Billing> layers({.currency = "EUR"});
    EXPECT_EQ(layers.apply(Layer::kRegistry, document).has_value(), is_valid) << document;
    EXPECT_EQ(internal::SchemaSet(schemas).check(*parse_json_value(document)).invalid.empty(), is_valid) << document;
  };
  for (const char* document :
       {"{}", R"({"currency":"USD","max-tries":1,"retry-delay":"1m30s","fee":"0.10"})",
        R"({"since":"2026-01-31","days":[1,31],"contacts":[{"email":"a@b"}],"rates":{"a":1}})"}) {
    expect(document, true);
  }
  for (const char* document :
       {R"({"currency":"EURO"})", R"({"max-tries":0})", R"({"max-tries":256})", R"({"retry-delay":"30"})",
        R"({"fee":"1,5"})", R"({"since":"2026-02-30"})", R"({"days":[1,1.0]})", R"({"days":[32]})",
        R"({"contacts":[{}]})", R"({"contacts":[{"email":"a"}]})", R"({"rates":{"a":1,"b":2}})"}) {
    expect(document, false);
  }
}

TEST(ConfigModels, variables_have_the_names_of_members) {
  Layers<Billing> layers({.currency = "EUR"});
  ASSERT_TRUE(layers.apply_environment({{"SKERRY_CONFIG_RETRY_DELAY", "2m"}, {"SKERRY_CONFIG_FEE", "1.50"}}));
  EXPECT_EQ(layers.value().retry_delay.count(), 120);
  EXPECT_EQ(layers.value().fee.text, "1.50");
}

TEST(ConfigModels, a_higher_layer_completes_a_lower_one_but_does_not_hide_its_mistake) {
  const std::vector<EnvironmentVariable> variables{{"SKERRY_CONFIG_CURRENCY", "EUR"}, {"SKERRY_CONFIG_MAX_TRIES", "2"}};
  EXPECT_TRUE(Layers<Billing>().start(R"({"max-tries":1})", variables));
  EXPECT_FALSE(Layers<Billing>().start(R"({"max-tries":0})", variables));
}

}  // namespace skerry::config::models_test
