// SPDX-License-Identifier: Apache-2.0
//
// The typed handlers of a Service in its OpenAPI document.
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "skerry/base/model.h"
#include "skerry/http/upload.h"
#include "skerry/testing/test_service.h"

namespace skerry::testing {
namespace {

enum class Shade : std::uint8_t { kLight, kVeryDark };
BOOST_DESCRIBE_ENUM(Shade, kLight, kVeryDark)

struct Node {
  std::string name;
  std::optional<double> weight;
  std::map<std::string, bool> marks;
  std::vector<Node> children;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"name"};
};
BOOST_DESCRIBE_STRUCT(Node, (), (name, weight, marks, children))

struct NodePath {
  std::uint32_t id = 0;
};
BOOST_DESCRIBE_STRUCT(NodePath, (), (id))

struct NodeFilter {
  std::optional<Shade> shade;
};
BOOST_DESCRIBE_STRUCT(NodeFilter, (), (shade))

void set_up_tree(Service& app) {
  app.routes().reject_unknown_fields();
  app.get("/nodes/{id}", [](http::FromPath<NodePath>, http::FromQuery<NodeFilter>) -> Task<std::vector<Node>> {
    co_return std::vector<Node>();
  });
  app.post("/nodes", [](http::FromJson<Node>) -> Task<> { co_return; });
  app.post("/search", [](http::FromForm<NodeFilter>) -> Task<http::Response> { co_return http::text("none"); });
}

TEST(ServiceOpenApi, describes_the_parameters_bodies_and_results_of_typed_handlers) {
  TestService tree("tree", set_up_tree);
  const boost::json::value document = parse_json_value(tree.get("/openapi.json").body.bytes()).value();
  const auto at = [&](std::string_view pointer) { return json_text(document.at_pointer(pointer)); };
  EXPECT_EQ(at("/components/schemas/tree.NodeInput"),
            R"({"type":"object","properties":{"name":{"type":"string"},)"
            R"("weight":{"type":"number","format":"double","nullable":true},)"
            R"("marks":{"type":"object","additionalProperties":{"type":"boolean"}},)"
            R"("children":{"type":"array","items":{"$ref":"#/components/schemas/tree.NodeInput"}}},)"
            R"("required":["name"],"additionalProperties":false})");
  EXPECT_EQ(at("/components/schemas/tree.Node/required"), R"(["name","marks","children"])");
  EXPECT_EQ(
      at("/paths/~1nodes~1{id}/get/parameters"),
      R"([{"name":"id","in":"path","required":true,)"
      R"("schema":{"type":"integer","format":"int64","minimum":0,"maximum":4294967295}},)"
      R"({"name":"shade","in":"query","required":false,"schema":{"type":"string","enum":["light","very_dark"]}}])");
  EXPECT_EQ(at("/paths/~1nodes~1{id}/get/responses/200/content/application~1json/schema/type"), R"("array")");
  EXPECT_EQ(at("/paths/~1nodes/post/requestBody/content/application~1json/schema"),
            R"({"$ref":"#/components/schemas/tree.NodeInput"})");
  EXPECT_EQ(at("/paths/~1nodes/post/responses/204"), R"({"description":"No Content"})");
  EXPECT_EQ(at("/paths/~1search/post/requestBody/content/application~1x-www-form-urlencoded/schema"),
            R"({"$ref":"#/components/schemas/tree.NodeFilter"})");
  EXPECT_FALSE(at("/components/schemas/tree.NodeFilter").contains("additionalProperties"));
}

struct Contact {
  std::optional<std::string> email, nick, code, note;
  static constexpr auto kRules = rules(field(&Contact::email).email(), field(&Contact::nick).length(1, 9),
                                       field(&Contact::code).pattern("[a-z]+"));
};
BOOST_DESCRIBE_STRUCT(Contact, (), (email, nick, code, note))

TEST(ServiceOpenApi, says_which_blank_parameters_count_as_absent) {
  TestService contacts("contacts", [](Service& app) {
    app.get("/contacts", [](http::FromQuery<Contact> query) -> Task<Contact> { co_return *query; });
  });
  const boost::json::value document = parse_json_value(contacts.get("/openapi.json").body.bytes()).value();
  int absent = 0;
  for (const boost::json::value& parameter : document.at_pointer("/paths/~1contacts/get/parameters").as_array()) {
    const std::string name(parameter.at("name").as_string());
    const bool is_absent = contacts.get("/contacts?" + name + "=").body.bytes() == "{}";
    EXPECT_EQ(parameter.as_object().contains("allowEmptyValue"), is_absent) << name;
    absent += is_absent ? 1 : 0;
  }
  EXPECT_EQ(absent, 2);
}

TEST(ServiceOpenApi, strict_mode_names_a_misspelled_nested_field) {
  TestService tree("tree", set_up_tree);
  EXPECT_EQ(tree.post("/nodes", R"({"name":"a","children":[{"name":"b"}]})").status, 204);
  const http::Response refused = tree.post("/nodes", R"({"name":"a","children":[{"name":"b","wieght":1}]})");
  EXPECT_EQ(refused.status, 400);
  EXPECT_TRUE(refused.body.bytes().contains("children[0].wieght")) << refused.body.bytes();
}

TEST(ServiceOpenApi, describes_files_and_headers) {
  TestService album("album", [](Service& app) {
    app.post("/photos",
             [](http::FromHeaders<Keyed<"x_album_id", int>>, http::FromForm<Keyed<"photo", http::Upload>>) -> Task<> {
               co_return;
             });
  });
  const boost::json::value document = parse_json_value(album.get("/openapi.json").body.bytes()).value();
  const auto at = [&](std::string_view pointer) { return json_text(document.at_pointer(pointer)); };
  EXPECT_EQ(at("/paths/~1photos/post/parameters"),
            R"([{"name":"x-album-id","in":"header","required":true,"schema":{"type":"integer","format":"int32"}}])");
  EXPECT_EQ(at("/paths/~1photos/post/requestBody/content"),
            R"({"multipart/form-data":{"schema":{"$ref":"#/components/schemas/album.PhotoBody"}}})");
  EXPECT_EQ(at("/components/schemas/album.PhotoBody/properties/photo"), R"({"type":"string","format":"binary"})");
}

}  // namespace
}  // namespace skerry::testing
