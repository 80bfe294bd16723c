// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/openapi/api_document.h"

#include <gtest/gtest.h>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/base/json.h"
#include "skerry/http/internal/error_schema.h"

namespace skerry::platform::gateway {
namespace {

// A service's OpenAPI document. Its paths are /a and /in, and each path's types are named after it.
std::string description(std::string_view path) {
  return fmt::format(
      R"({{"openapi":"3.0.3","paths":{{
           "{0}/{{id}}":{{"get":{{"200":{{"schema":{{"$ref":"#/components/schemas{0}"}}}}}},"put":{{}}}},
           "/in":{{"get":{{"schema":{{"$ref":"#/components/schemas/in"}}}}}},
           "/metrics":{{"get":{{}}}}}},
          "components":{{"schemas":{{
           "in":{{}},
           "{1}":{{"items":[{{"$ref":"#/components/schemas/{1}"}},{{"$ref":"#/components/schemas/part"}}]}},
           "part":{{"type":"string"}}}}}}}})",
      path, path.substr(1));
}

std::vector<std::string> keys(const boost::json::value& object) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : object.as_object()) keys.emplace_back(key);
  std::ranges::sort(keys);
  return keys;
}

using Names = std::vector<std::string>;

TEST(GatewayApiDocument, contains_routed_operations_and_their_types) {
  const RouteTable table = *RouteTable::make({{.path_prefix = "/a", .methods = {"GET"}, .service = "first"},
                                              {.path_prefix = "/b", .service = "second"},
                                              {.path_prefix = "/in", .methods = {"POST"}, .service = "first"}});
  ApiDocument document(table);
  EXPECT_TRUE(document.add("first", description("/a")));
  EXPECT_TRUE(document.add("second", description("/b")));
  const boost::json::value made = *parse_json_value(std::move(document).text());
  EXPECT_EQ(keys(made.at("paths")), (Names{"/a/{id}", "/b/{id}"}));
  EXPECT_EQ(keys(made.at("paths").at("/a/{id}")), Names{"get"});
  EXPECT_EQ(keys(made.at("paths").at("/b/{id}")), (Names{"get", "put"}));
  EXPECT_EQ(keys(made.at("components").at("schemas")), (Names{"a", "b", "part"}));
}

TEST(GatewayApiDocument, omits_operations_routed_to_another_service) {
  const RouteTable table = *RouteTable::make({{.path_prefix = "/a", .service = "first"}});
  ApiDocument document(table);
  EXPECT_TRUE(document.add("second", description("/a")));
  for (const auto* text : {"", "[]", "{}", R"({"paths":[]})"}) EXPECT_FALSE(document.add("first", text)) << text;
  EXPECT_EQ(std::move(document).text(),
            R"({"openapi":"3.0.3","info":{"title":"gateway","version":"1"},"paths":{},"components":{}})");
}

TEST(GatewayApiDocument, is_fetched_from_services_when_enabled) {
  with_gateway([](Fixture* fixture) -> Task<> {
    const auto describe = [](http::Request request) -> Task<http::Response> {
      EXPECT_EQ(request.target, "/openapi.json");
      co_return http::json(description("/a"));
    };
    co_await fixture->serve("first", describe);
    fixture->announce("absent");
    co_await fixture->start(
        {.routes = {{.path_prefix = "/a", .service = "first"}, {.path_prefix = "/b", .service = "absent"}},
         .openapi = true});
    const Answer answer = co_await fixture->ask("GET", "/openapi.json");
    EXPECT_EQ(answer.status, 200);
    EXPECT_EQ(answer.header("content-type"), "application/json");
    const boost::json::value document = co_await parse_json_value(answer.body);
    EXPECT_EQ(keys(document.at("paths")), Names{"/a/{id}"});
    EXPECT_TRUE(json_text(document.at("info")).contains("absent"));
  });
}

constexpr const char* kGuardedApi = R"(
openapi: true
auth:
  users: {jwt: {issuer: "http://issuer", scheme: Token, cookie: jwt}}
  partners: {jwt: {issuer: "http://issuer"}}
routes:
- {path: /required, service: first, auth: users}
- {path_prefix: /optional, service: first, auth: {any_of: [partners], optional: true}}
- {path: /own, service: second, auth: partners}
- {path: /public, service: second, auth: none}
)";

TEST(GatewayApiDocument, adds_the_authentication_of_routes_and_keeps_ids_unique) {
  with_gateway([](Fixture* fixture) -> Task<> {
    const auto describe = [](http::Request) -> Task<http::Response> {
      co_return http::json(R"({"paths":{
          "/required":{"get":{"operationId":"list"}}, "/public":{"get":{"operationId":"list"}},
          "/optional":{"get":{},"put":{"x-caller-required":true}}, "/own":{"get":{"security":[{"key":[]},7]}}},
        "components":{"securitySchemes":{"key":{},"unused":{}}}})");
    };
    co_await fixture->serve("first", describe);
    co_await fixture->serve("second", describe);
    co_await fixture->start_yaml(kGuardedApi);
    const Answer answer = co_await fixture->ask("GET", "/openapi.json");
    const boost::json::value document = co_await parse_json_value(answer.body);
    const auto at = [&](const std::string& path) { return json_text(document.at_pointer("/paths/~1" + path)); };
    EXPECT_EQ(at("required/get/security"), R"([{"header.authorization.token":[]},{"cookie.jwt":[]}])");
    EXPECT_EQ(document.at_pointer("/components/securitySchemes/header.authorization.token/name"), "Authorization");
    EXPECT_EQ(at("optional/get/security"), R"([{"bearer":[]},{}])");
    EXPECT_EQ(at("optional/put/security"), R"([{"bearer":[]}])");
    EXPECT_EQ(at("own/get/security"), R"([{"key":[],"bearer":[]}])");
    EXPECT_EQ(at("public/get"), R"({"operationId":"second_list"})");
    EXPECT_EQ(keys(document.at_pointer("/components/securitySchemes")),
              (Names{"bearer", "cookie.jwt", "header.authorization.token", "key"}));
  });
}

TEST(GatewayApiDocument, lists_no_route_that_is_closed_to_its_reader) {
  constexpr std::string_view kRoutes = R"(
openapi: true
listeners: {inner: {address: '127.0.0.1:0'}}
auth: {users: {forward: {url: 'http://first'}}}
routes:
- {path: /public, service: first, auth: none}
- {path: /users, service: first, auth: users}
- {path: /admins, service: first, auth: users, allow: {roles: [admin]}}
- {path: /forgotten, service: first}
- {path: /office, service: first, auth: none, allow_addresses: [10.0.0.0/8]}
- {path: /inner, service: first, auth: none, listeners: [inner]}
)";
  const std::pair<std::string, Names> cases[] = {
      {"default_access: allow", {"/admins", "/forgotten", "/public", "/users"}},
      {"default_access: deny", {"/public"}},
      {"- {path_prefix: /, service: first, auth: users}\ndefault_access: deny", {"/public", "/users"}}};
  for (const auto& one : cases) {
    with_gateway([&](Fixture* fixture) -> Task<> {
      co_await fixture->serve("first", [](http::Request) -> Task<http::Response> {
        http::Response response =
            http::json(R"({"paths":{"/public":{"get":{}}, "/users":{"get":{}}, "/admins":{"get":{}},
            "/forgotten":{"get":{}}, "/office":{"get":{}}, "/inner":{"get":{}}}})");
        response.headers.add_validated("x-skerry-auth-subject", "ann");
        co_return std::move(response);
      });
      co_await fixture->start_yaml(std::string(kRoutes) + one.first);
      const boost::json::value document = co_await parse_json_value((co_await fixture->get("/openapi.json")).body);
      EXPECT_EQ(keys(document.at("paths")), one.second) << one.first;
    });
  }
}

TEST(GatewayApiDocument, is_disabled_by_default) {
  with_gateway([](Fixture* fixture) -> Task<> {
    co_await fixture->serve("first", echo_request_line);
    co_await fixture->start({.routes = {{.path_prefix = "/a", .service = "first"}}});
    const Answer answer = co_await fixture->ask("GET", "/openapi.json");
    EXPECT_EQ(answer.status, 404);
  });
}

TEST(GatewayApiDocument, allows_the_gateways_errors_beside_those_of_the_service) {
  const RouteTable table = *RouteTable::make({{.path_prefix = "/a", .service = "first"}});
  const std::string standard = json_text(http::internal::standard_error_schema());
  const std::string described = R"({"paths":{"/a":{"get":{"responses":{
      "200":{"$ref":"#/components/responses/own"}, "403":{"$ref":"#/components/responses/own"},
      "422":{"$ref":"#/components/responses/own"}, "429":{"content":{"application/problem+json":{}}},
      "500":{"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},
      "501":{"description":"anything"}, "502":{"$ref":"#/components/none"}, "503":7}}}},
    "components":{"responses":{"own":{"content":{"application/json":{"schema":{"type":"string"}}}}},
      "schemas":{"Error":)";
  ApiDocument document(table);
  EXPECT_TRUE(document.add("first", described + standard + "}}}"));
  const boost::json::value made = *parse_json_value(std::move(document).text());
  const auto at = [&](const std::string& path) {
    return json_text(made.at_pointer("/paths/~1a/get/responses/" + path));
  };
  const std::string gateway = R"({"$ref":"#/components/schemas/skerry.GatewayError"})";
  EXPECT_EQ(at("403/content/application~1json/schema"), R"({"anyOf":[{"type":"string"},)" + gateway + "]}");
  EXPECT_EQ(at("429/content"), R"({"application/problem+json":{},"application/json":{"schema":)" + gateway + "}}");
  EXPECT_EQ(at("default/content/application~1json/schema"), gateway);
  for (const char* status : {"200", "422", "500", "501", "502", "503"})
    EXPECT_FALSE(at(status).contains(gateway)) << status;
  EXPECT_EQ(json_text(made.at_pointer("/components/schemas/skerry.GatewayError")), standard);
}

}  // namespace
}  // namespace skerry::platform::gateway
