// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/json_tag.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "skerry/base/model.h"

namespace skerry::json_tag_test {

struct Card {
  std::string number;
  static constexpr auto kJsonTag = JsonTag("card");
  static constexpr auto kRules = rules(field(&Card::number).length(4, 19));
};
BOOST_DESCRIBE_STRUCT(Card, (), (number))

struct Cash {
  static constexpr auto kJsonTag = JsonTag("cash");
};
BOOST_DESCRIBE_STRUCT(Cash, (), ())

struct Payment {
  std::variant<Card, Cash> method;
};
BOOST_DESCRIBE_STRUCT(Payment, (), (method))

template <class T>
std::string again(std::string_view json) {
  const Result<T> read = parse_json<T>(json, {.unknown_fields = UnknownFields::kReject});
  return read ? to_json(*read) : read.error().message();
}

TEST(TaggedUnion, the_tag_chooses_the_struct_wherever_it_stands) {
  EXPECT_EQ(again<Payment>(R"({"method":{"number":"4242","type":"card"}})"),
            R"({"method":{"type":"card","number":"4242"}})");
  EXPECT_TRUE(std::holds_alternative<Cash>(parse_json<Payment>(R"({"method":{"type":"cash"}})")->method));
}

TEST(TaggedUnion, an_error_names_the_tag_or_the_field) {
  EXPECT_EQ(again<Payment>("{}"), "method: this field is required");
  EXPECT_EQ(again<Payment>(R"({"method":"cash"})"), R"(method: expected an object, got "cash")");
  EXPECT_EQ(again<Payment>(R"({"method":{}})"), "method.type: this field is required");
  EXPECT_EQ(again<Payment>(R"({"method":{"type":"gold"}})"),
            R"(method.type: expected one of "card", "cash", got "gold")");
  EXPECT_EQ(again<Payment>(R"({"method":{"type":"card","number":"1"}})"),
            "method.number: expected at least 4 characters");
  EXPECT_EQ(again<Payment>(R"({"method":{"type":"cash","number":"4242"}})"), "method.number: unknown field");
}

TEST(TaggedUnion, a_struct_on_its_own_refuses_only_another_tag) {
  EXPECT_EQ(again<Cash>("{}"), R"({"type":"cash"})");
  EXPECT_EQ(again<Cash>(R"({"type":"card"})"), R"(type: expected "cash", got "card")");
}

TEST(TaggedUnion, a_document_as_the_last_alternative_keeps_unknown_tags) {
  using Open = std::vector<std::variant<Card, boost::json::value>>;
  EXPECT_EQ(again<Open>(R"([{"type":"gold","grams":3}])"), R"([{"type":"gold","grams":3}])");
  EXPECT_EQ(again<Open>(R"([{"type":"card"}])"), "[0].number: this field is required");
  EXPECT_EQ(again<Open>(R"([{"type":1}])"), "[0].type: expected a string, got 1");
}

struct Word {
  std::string text;
  static constexpr auto kJsonTag = JsonTag("word", "op");
};
BOOST_DESCRIBE_STRUCT(Word, (), (text))

struct Any {
  std::vector<std::variant<Word, Any>> of;
  std::optional<std::variant<Word>> hint;
  static constexpr auto kJsonTag = JsonTag("any", "op");
};
BOOST_DESCRIBE_STRUCT(Any, (), (of, hint))

TEST(TaggedUnion, may_contain_itself) {
  const std::string tree = R"({"op":"any","of":[{"op":"word","text":"a"},{"op":"any","of":[]}]})";
  EXPECT_EQ(again<Any>(tree), tree);
}

}  // namespace skerry::json_tag_test
