// SPDX-License-Identifier: Apache-2.0
//
// tests/conformance/spring/reading_test.py compares the rest of Spring's rules with Spring Boot itself.
#include "skerry/config/formats/compose.h"

#include <gtest/gtest.h>

#include "skerry/config/internal/document_checks.h"

namespace skerry::config::internal {
namespace {

boost::json::value layer_schema() {
  return *parse_schema(
      R"({"type": "object", "properties": {"max_items": {"type": "integer"}, "name": {"type": "string"},
      "password": {"type": "string", "writeOnly": true}}})");
}

std::string served_yaml(std::string text, bool is_spring = true) {
  Document document{Format::kYaml, std::move(text)};
  const Result<std::string> served = prepare_document(document, nullptr, is_spring);
  return served ? *served : served.error().message();
}

std::string composed(const std::vector<std::string>& layers, const boost::json::value& schema = layer_schema(),
                     const Reader& reader = {}) {
  const Result<Composed> result = compose(layers, schema, reader);
  return result ? result->document.value_or("nothing") : result.error().message();
}

TEST(Compose, passes_a_single_document_on_unchanged) {
  EXPECT_EQ(composed({}), "nothing");
  EXPECT_EQ(composed({R"({ "maxItems": 1.10, "name": "${a}" })"}), R"({ "maxItems": 1.10, "name": "${a}" })");
}

TEST(Compose, merges_objects_and_replaces_lists_and_texts) {
  EXPECT_EQ(composed({R"({"a":{"b":1,"c":[1,2]}})", R"({"a":{"c":[3]}})"}), R"({"a":{"b":1,"c":[3]}})");
  EXPECT_EQ(composed({R"({"a":{"b":1}})", R"({"a":null})", R"({"a":{"c":2}})"}), R"({"a":{"c":2}})");
  EXPECT_EQ(composed({"hello", "hallo"}, nullptr), "hallo");
  EXPECT_TRUE(composed({"hello", "{}"}).contains("must be a JSON object"));
}

TEST(Compose, keeps_the_meaning_of_a_plain_document_beside_one_of_spring) {
  EXPECT_EQ(composed({R"({"a":"${b}"})", served_yaml("name: ${a}")}), R"({"a":"${b}","name":"${b}"})");
  EXPECT_EQ(composed({served_yaml("name: ${unset}"), R"({"name":"${c}"})"}), R"({"name":"${c}"})");
}

TEST(Compose, reads_only_a_marked_document_as_springs) {
  EXPECT_EQ(composed({served_yaml("# caf\xe9\r\n#Skerry: Spring\r\nmaxItems: 1\r\n---\r\nmax-items: 2", false)}),
            R"({"max_items":2})");
  EXPECT_TRUE(served_yaml("a: 1\n---\na: 2", false).ends_with("begin it with `# skerry: spring`"));
  EXPECT_EQ(served_yaml("a: on\n---\n", false), R"({"a":"on"})");
}

TEST(Compose, reads_an_unquoted_on_or_off_as_an_enumerator) {
  const boost::json::value schema = *parse_schema(R"({"properties": {"mode": {"enum": ["on", "off", "auto"]}}})");
  EXPECT_EQ(composed({served_yaml("mode: OFF")}, schema), R"({"mode":"off"})");
  EXPECT_EQ(composed({served_yaml("mode: on")}, schema), R"({"mode":"on"})");
}

TEST(Compose, names_the_line_of_a_mistake_in_any_section) {
  EXPECT_TRUE(served_yaml("a: 1\n---\nb: 1\nb: 2").starts_with("line 4,"));
  EXPECT_TRUE(served_yaml("a: 1\nb: caf\xe9").starts_with("line 2:"));
}

TEST(Compose, keeps_a_key_that_is_a_value_and_a_parent_without_a_schema) {
  EXPECT_EQ(composed({served_yaml("level: {a: WARN, a.b: DEBUG}\nports: [1]")}, nullptr),
            R"({"level":{"a":"WARN","a.b":"DEBUG"},"ports":[1]})");
}

TEST(Compose, refuses_a_placeholder_without_a_value_or_an_end) {
  EXPECT_EQ(composed({served_yaml("name: ${host}")}), "name: ${host} has no value; set it, or write ${host:DEFAULT}");
  EXPECT_TRUE(composed({served_yaml("name: ${a}\na: ${name}")}).contains("refer to each other"));
  std::string doubling = "name: ${a30}\na0: " + std::string(1000, 'x');
  for (int i = 0; i < 30; ++i) doubling += fmt::format("\na{0}: ${{a{1}}}${{a{1}}}", i + 1, i);
  EXPECT_TRUE(composed({served_yaml(doubling)}).contains("expand to more than"));
}

TEST(Compose, refuses_a_document_that_activates_another_profile) {
  const std::string text =
      served_yaml("spring.profiles.active: dev\nspring.profiles.group.prod: [eu]\n---\nspring.profiles: eu\nname: a");
  EXPECT_TRUE(composed({text}).contains("cannot activate the profile dev"));
  EXPECT_TRUE(composed({text}, layer_schema(), {.profiles = {"prod"}}).contains("cannot activate the profile eu"));
  EXPECT_EQ(composed({text}, layer_schema(), {.profiles = {"prod", "eu"}}), R"({"name":"a"})");
}

TEST(Compose, checks_every_section_before_it_is_published) {
  const auto problems = [](std::string text) {
    const SchemaSet::Problems found =
        check_served_form(*parse_json_value(served_yaml(std::move(text))), std::vector(1, layer_schema()));
    return fmt::format("{} invalid, {} exposed", found.invalid.size(), found.exposed.size());
  };
  EXPECT_EQ(problems("other: 1\nmax-items: ${N}\npassword: ${P}"), "0 invalid, 0 exposed");
  EXPECT_EQ(problems("password: ${P:plain}"), "0 invalid, 1 exposed");
  EXPECT_EQ(problems("max-items: many\n---\nspring.profiles: prod\nPassword: plain"), "1 invalid, 1 exposed");
}

TEST(Compose, finds_numbers_that_lose_their_spelling) {
  const std::string text = "a: {zip: 01234, quoted: '01', ratio: 0.50, n: 7}\nphone: +861";
  EXPECT_EQ(respelled_keys({Format::kYaml, text}, served_yaml(text, false)),
            (std::vector<std::string>{"a.zip", "phone"}));
}

TEST(Compose, reads_only_the_environment_variables_that_the_service_offers) {
  std::map<std::string, std::string> variables{{"DB_PASSWORD", "hidden"}, {"SHOP_NAME", "corner"}};
  const Reader reader{.environment = [&](const std::string& name) {
    return variables.contains(name) ? std::optional(variables[name]) : std::nullopt;
  }};
  const auto read = [&](const std::string& text) {
    return composed({served_yaml("name: " + text)}, layer_schema(), reader);
  };
  for (const char* text : {"${db.password}", "${DB_PASSWORD:x}", "${${DB_PASSWORD}}"}) {
    EXPECT_TRUE(read(text).contains("may not read the environment variable DB_PASSWORD")) << text;
  }
  EXPECT_EQ(read("${UNSET:x}"), R"({"name":"x"})");
  variables["SKERRY_PLACEHOLDER_VARIABLES"] = "DB, SHOP_*";
  EXPECT_EQ(read("${shop.name}"), R"({"name":"corner"})");
  EXPECT_TRUE(read("${DB_PASSWORD}").contains("may not read"));
}

}  // namespace

}  // namespace skerry::config::internal
