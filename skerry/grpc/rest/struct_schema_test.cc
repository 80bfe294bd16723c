// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/struct_schema.h"

#include <gtest/gtest.h>

#include "skerry/base/model.h"
#include "skerry/http/internal/parameters.h"

namespace skerry::grpc::struct_schema_test {

using http::internal::shape_of;

enum class Order : std::uint8_t { kNewest, kOldest };
BOOST_DESCRIBE_ENUM(Order, kNewest, kOldest)

struct Search {
  std::string text;
  std::uint8_t page_size = 20;
  std::set<Date> days;
  std::optional<Order> order;
  std::optional<double> score;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
  static constexpr auto kRules =
      rules(field(&Search::text).length(1, 9).pattern("a|b"), field(&Search::page_size).range(1, 999),
            field(&Search::days).max_items(2), field(&Search::score).not_null().greater_than(0));
};
BOOST_DESCRIBE_STRUCT(Search, (), (text, page_size, days, order, score))

struct Owner {
  Uuid id;
  static constexpr auto kRules = rules(field(&Owner::id).required());
};
BOOST_DESCRIBE_STRUCT(Owner, (), (id))

struct Pet {
  std::string_view name;
  std::optional<Owner> owner;
  std::optional<Timestamp> born;
  Patch<bool> tame;
  static constexpr auto kRules = rules(field(&Pet::owner).write_null());
};
BOOST_DESCRIBE_STRUCT(Pet, (), (name, owner, born, tame))

template <class T>
struct Listing {
  std::vector<T> items;
  std::int64_t total = 0;
  BOOST_DESCRIBE_CLASS(Listing, (), (items, total), (), ())
};

TEST(StructSchemas, a_request_has_constraints_and_defaults) {
  StructSchemas schemas("s");
  schemas.of(&shape_of<Search>);
  EXPECT_EQ(json_text(schemas.of_parameter(shape_of<Search>().fields[3])),
            R"({"type":"string","enum":["newest","oldest"]})");
  EXPECT_EQ(json_text(std::move(schemas).take().at("s.Search")),
            R"({"type":"object","properties":{)"
            R"("text":{"type":"string","pattern":"^(?:a|b)$","minLength":1,"maxLength":9},)"
            R"("pageSize":{"type":"integer","format":"int32","minimum":1,"maximum":255,"default":20},)"
            R"("days":{"type":"array","items":{"type":"string","format":"date"},"uniqueItems":true,"maxItems":2},)"
            R"("order":{"type":"string","enum":["newest","oldest",null],"nullable":true},)"
            R"("score":{"type":"number","format":"double","minimum":0,"exclusiveMinimum":true}},"required":["text"]})");
}

TEST(StructSchemas, a_response_requires_what_is_always_written) {
  StructSchemas schemas("s");
  schemas.of_response(&shape_of<Pet>);
  EXPECT_EQ(json_text(std::move(schemas).take().at("s.Pet")),
            R"({"type":"object","properties":{"name":{"type":"string"},)"
            R"("owner":{"allOf":[{"$ref":"#/components/schemas/s.Owner"}],"nullable":true},)"
            R"("born":{"type":"string","format":"date-time"},"tame":{"type":"boolean","nullable":true}},)"
            R"("required":["name","owner"]})");
}

TEST(StructSchemas, names_tell_template_arguments_and_differing_uses_apart) {
  StructSchemas schemas("s");
  schemas.of_response(&shape_of<Listing<Owner>>);
  schemas.of(&shape_of<Listing<Owner>>);
  schemas.of(&shape_of<Listing<std::vector<std::string>>>);
  std::set<std::string> names;
  for (const auto& schema : std::move(schemas).take()) names.emplace(schema.key());
  EXPECT_EQ(names,
            (std::set<std::string>{"s.ListingOwner", "s.ListingOwnerInput", "s.ListingVectorString", "s.Owner"}));
}

TEST(StructSchemas, parameters_are_read_as_their_schema_says) {
  using http::internal::parse_parameters;
  EXPECT_EQ(to_json(parse_parameters<Search>({{"text", "a"}, {"days", "2026-01-31"}, {"days", ""}}).value()),
            R"({"text":"a","pageSize":20,"days":["2026-01-31"]})");
  EXPECT_EQ(
      parse_parameters<Search>({{"pageSize", "0"}, {"days", "20260131"}}).error().message(),
      "text: this field is required; pageSize: expected at least 1; days[0]: expected a date, such as 2026-01-31");
}

TEST(StructSchemas, a_keyed_value_is_named_after_its_key) {
  StructSchemas schemas("s");
  schemas.of(&shape_of<Keyed<"boss", Owner>>);
  schemas.of(&shape_of<Listing<Keyed<"name", std::string>>>);
  const boost::json::object all = std::move(schemas).take();
  EXPECT_TRUE(all.contains("s.BossBodyOwner") && all.contains("s.ListingKeyed")) << json_text(all);
  EXPECT_EQ(json_text(all.at("s.NameBody")),
            R"({"type":"object","properties":{"name":{"type":"string"}},"required":["name"]})");
}

struct Fee {
  Decimal amount;
  static constexpr auto kJsonTag = JsonTag("fee", "kind");
  static constexpr auto kRules = rules(field(&Fee::amount).as_number().min(0));
};
BOOST_DESCRIBE_STRUCT(Fee, (), (amount))

TEST(StructSchemas, a_tagged_union_has_a_discriminator_unless_it_is_open) {
  StructSchemas schemas("s");
  EXPECT_EQ(json_text(schemas.of(&shape_of<std::variant<Fee>>)),
            R"({"type":"object","oneOf":[{"$ref":"#/components/schemas/s.Fee"}],)"
            R"("discriminator":{"propertyName":"kind","mapping":{"fee":"#/components/schemas/s.Fee"}}})");
  EXPECT_EQ(json_text(schemas.of(&shape_of<std::variant<Fee, boost::json::value>>)),
            R"({"type":"object","anyOf":[{"$ref":"#/components/schemas/s.Fee"},{}]})");
  EXPECT_EQ(json_text(std::move(schemas).take().at("s.Fee")),
            R"({"type":"object","properties":{"kind":{"type":"string","enum":["fee"]},)"
            R"("amount":{"type":"number","format":"decimal","minimum":0}},"required":["kind","amount"]})");
}

}  // namespace skerry::grpc::struct_schema_test
