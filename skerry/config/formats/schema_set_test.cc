// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/schema_set.h"

#include <gtest/gtest.h>

#include "skerry/config/json_schema.h"

namespace skerry::config::internal {
namespace schema_set_test {

enum class Mode : std::uint8_t { kFast, kVerySafe };
BOOST_DESCRIBE_ENUM(Mode, kFast, kVerySafe)

struct Node {
  std::string name;
  std::vector<Node> children;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"name"};
};
BOOST_DESCRIBE_STRUCT(Node, (), (name, children))

struct Old {
  std::uint16_t port = 0;
  std::optional<Mode> mode;
  std::map<std::string, double> weights;
  Node tree;
  std::vector<std::string> tokens;
  static constexpr std::array<std::string_view, 1> kSecretFields{"tokens"};
};
BOOST_DESCRIBE_STRUCT(Old, (), (port, mode, weights, tree, tokens))

struct Newer {
  std::uint8_t port = 0;
  bool added = false;
};
BOOST_DESCRIBE_STRUCT(Newer, (), (port, added))

template <class... T>
SchemaSet::Problems problems_of(std::string_view document) {
  std::vector<boost::json::value> schemas;
  (schemas.push_back(*parse_schema(json_schema<T>())), ...);
  return SchemaSet(schemas).check(*parse_json_value(document));
}

using Texts = std::vector<std::string>;

TEST(SchemaSet, accepts_partial_documents) {
  for (const char* document : {"{}", R"({"port":8e1,"mode":null,"weights":{"a":1},"tree":{}})",
                               R"({"mode":"very_safe","tree":{"children":[{"name":"a"}]}})"}) {
    EXPECT_EQ(problems_of<Old>(document).invalid, Texts()) << document;
  }
}

TEST(SchemaSet, names_every_violation) {
  EXPECT_EQ(
      problems_of<Old>(R"({"port":65536,"mode":"x","weights":{"a":"1"},"tree":{"children":[{}],"nam":1}})").invalid,
      (Texts{"port: expected at most 65535", R"(mode: expected one of ["fast","very_safe",null])",
             "weights.a: expected number, got string", "tree.children[0]: the field name is required",
             "tree.nam: unknown field (expected children, name)"}));
  EXPECT_EQ(problems_of<Old>(R"({"port":1.5})").invalid, Texts{"port: expected integer, got number"});
}

TEST(SchemaSet, a_field_must_be_known_to_one_version_and_valid_for_all) {
  EXPECT_EQ((problems_of<Old, Newer>(R"({"added":true,"mode":"fast"})").invalid), Texts());
  EXPECT_EQ((problems_of<Old, Newer>(R"({"port":256})").invalid), Texts{"port: expected at most 255"});
}

TEST(SchemaSet, finds_plain_text_in_secret_fields) {
  EXPECT_EQ(problems_of<Old>(R"j({"tokens":["ENC(v1.0.0)","","hunter2"]})j").exposed, Texts{"tokens[2]"});
}

TEST(SchemaSet, rejects_keywords_that_it_would_not_enforce) {
  for (const char* schema :
       {"[]", R"({"$ref":"#"})", R"({"items":{"multipleOf":2}})", R"({"pattern":"["})", R"({"format":"uri"})",
        R"({"minimum":"1"})", R"({"type":"int"})", R"({"properties":{"a":1}})"}) {
    EXPECT_FALSE(parse_schema(schema)) << schema;
  }
}

}  // namespace schema_set_test
}  // namespace skerry::config::internal
