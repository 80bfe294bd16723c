// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/typed.h"

#include <gtest/gtest.h>

#include "skerry/base/model.h"
#include "skerry/http/with_status.h"
#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using skerry::testing::header;
using skerry::testing::make_request;
using skerry::testing::send_request;

enum class State : std::uint8_t { kOpen, kPaid };
BOOST_DESCRIBE_ENUM(State, kOpen, kPaid)

struct UserPath {
  std::uint32_t id = 0;
};
BOOST_DESCRIBE_STRUCT(UserPath, (), (id))

struct Filter {
  std::uint32_t limit = 20;
  std::optional<State> state;
  std::vector<std::string> tag;
  bool newest_first = false;
  double above = 0.5;
  Result<> validate() const {
    if (limit > 100) return fail(invalid_field("limit", "expected at most 100"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(Filter, (), (limit, state, tag, newest_first, above))

struct Item {
  std::string sku;
  std::uint32_t quantity = 1;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"sku"};
};
BOOST_DESCRIBE_STRUCT(Item, (), (sku, quantity))

constexpr std::string_view kJson = "application/json";

TEST(Typed, binds_path_and_query_and_returns_json) {
  Routes routes;
  routes.get("/users/{id}", [](FromPath<UserPath> path, FromQuery<Filter> filter) -> Task<Filter> {
    filter->limit += path->id;
    co_return *std::move(filter);
  });
  const Response usual = send_request(routes, "GET", "/users/7");
  EXPECT_EQ(header(usual, "content-type"), kJson);
  EXPECT_EQ(usual.body.bytes(), R"({"limit":27,"tag":[],"newest_first":false,"above":0.5})");
  const Response full =
      send_request(routes, "GET", "/users/1?limit=5&state=paid&tag=a&tag=b+c&newest_first=true&above=-2&x=y");
  EXPECT_EQ(full.body.bytes(), R"({"limit":6,"state":"paid","tag":["a","b c"],"newest_first":true,"above":-2})");
  EXPECT_EQ(send_request(routes, "GET", "/users/1?limit=&state=").body.bytes().substr(0, 11), R"({"limit":21)")
      << "what was not filled in has its default";
}

TEST(Typed, an_error_names_the_field_and_what_is_wrong_with_it) {
  Routes routes;
  routes.get("/users/{id}", [](FromPath<UserPath>, FromQuery<Filter>) -> Task<> { co_return; });
  const auto error_of = [&](std::string target) {
    const Response response = send_request(routes, "GET", std::move(target));
    EXPECT_EQ(response.status, 400);
    return response.body.bytes();
  };
  EXPECT_EQ(error_of("/users/bob"),
            R"({"error":{"code":"INVALID_ARGUMENT","message":"id: expected an integer, got \"bob\"",)"
            R"("details":{"field":"id"},"trace_id":""}})");
  EXPECT_NE(error_of("/users/-1").find("id: expected an integer from 0 to 4294967295, got -1"), std::string::npos);
  EXPECT_NE(error_of("/users/1?limit=101").find("limit: expected at most 100"), std::string::npos);
  EXPECT_NE(error_of("/users/1?state=lost").find(R"(state: expected one of \"open\", \"paid\")"), std::string::npos);
  EXPECT_NE(error_of("/users/1?newest_first=2").find("newest_first: expected true or false"), std::string::npos);
  EXPECT_NE(error_of("/users/1?limit=%zz").find("malformed escape"), std::string::npos);
  EXPECT_EQ(send_request(routes, "GET", "/users/1").status, 204) << "nothing is answered with no content";
}

TEST(Typed, field_without_route_variable_is_a_bug) {
  Routes routes;
  routes.get("/users/{user}", [](FromPath<UserPath>) -> Task<> { co_return; });
  const Response response = send_request(routes, "GET", "/users/1");
  EXPECT_EQ(response.status, 500);
  EXPECT_NE(response.body.bytes().find("the route /users/{user} has no variable id"), std::string::npos);
}

TEST(Typed, strict_mode_rejects_unknown_fields_in_its_group_only) {
  Routes routes;
  const auto echo = [](FromJson<Item> item) -> Task<Item> { co_return *item; };
  RouteGroup strict = routes.group("/strict");
  strict.reject_unknown_fields();
  strict.group("/v1").post("/items", echo);
  routes.post("/items", echo);
  const auto post = [&](std::string target, std::string body) {
    return send_request(routes, make_request("POST", std::move(target), {{"content-type", kJson}}, std::move(body)));
  };
  EXPECT_EQ(post("/items", R"({"sku":"a","quantiy":2})").status, 200);
  EXPECT_EQ(post("/strict/v1/items", R"({"sku":"a","quantity":2})").status, 200);
  const Response misspelled = post("/strict/v1/items", R"({"sku":"a","quantiy":2})");
  EXPECT_EQ(misspelled.status, 400);
  EXPECT_NE(misspelled.body.bytes().find("quantiy"), std::string::npos);
}

TEST(Typed, a_route_sets_the_size_of_the_bodies_that_it_parses) {
  Routes routes;
  routes.use(limit_parsed_body(8));
  routes.post("/form", [](FromForm<Item>) -> Task<> { co_return; });
  routes.post("/import", [](FromJson<Item>) -> Task<> { co_return; }, {limit_parsed_body(kMaxJsonBytes + 10)});
  const auto post = [&](std::string target, std::string_view type, std::string body) {
    return send_request(routes, make_request("POST", std::move(target), {{"content-type", type}}, std::move(body)))
        .status;
  };
  EXPECT_EQ(post("/form", "application/x-www-form-urlencoded", "sku=pear"), 204);
  EXPECT_EQ(post("/form", "application/x-www-form-urlencoded", "sku=apple"), 413);
  EXPECT_EQ(
      post("/import", kJson, to_json(std::map<std::string, std::string>{{"sku", std::string(kMaxJsonBytes, 'x')}})),
      204);
  EXPECT_EQ(post("/import", kJson, std::string(kMaxJsonBytes + 11, ' ')), 413);
}

TEST(Typed, a_json_body_becomes_a_struct) {
  Routes routes;
  routes.post("/items", [](FromJson<Item> item, Request request) -> Task<Response> {
    EXPECT_EQ(request.body.bytes(), "") << "it was read";
    co_return json(*item, 201);
  });
  const auto post = [&](std::string type, std::string body) {
    return send_request(routes, make_request("POST", "/items", {{"content-type", type}}, std::move(body)));
  };
  const Response made = post("application/json; charset=utf-8", R"({"sku":"pear","quantity":2})");
  EXPECT_EQ(made.status, 201);
  EXPECT_EQ(made.body.bytes(), R"({"sku":"pear","quantity":2})");
  EXPECT_EQ(post("application/vnd.shop+json", R"({"sku":"pear"})").status, 201);
  EXPECT_NE(post("application/json", "{}").body.bytes().find("sku: this field is required"), std::string::npos);
  EXPECT_EQ(post("application/json", "{\"sku\":\"" + std::string(kMaxBoundBodyBytes, 'x') + "\"}").status, 413);
  const Response plain = post("text/plain", R"({"sku":"pear"})");
  EXPECT_EQ(plain.status, 415);
  EXPECT_NE(plain.body.bytes().find("content-type application/json, got text/plain"), std::string::npos);
  EXPECT_EQ(send_request(routes, make_request("POST", "/items", {}, R"({"sku":"pear"})")).status, 415);
}

TEST(Typed, a_form_becomes_a_struct) {
  Routes routes;
  routes.post("/items", [](FromForm<Item> item) -> Task<std::vector<Item>> { co_return std::vector<Item>{*item}; });
  const auto post = [&](std::string body) {
    return send_request(routes, make_request("POST", "/items", {{"content-type", "application/x-www-form-urlencoded"}},
                                             std::move(body)));
  };
  EXPECT_EQ(post("sku=red+pear&quantity=3").body.bytes(), R"([{"sku":"red pear","quantity":3}])");
  EXPECT_NE(post("quantity=3").body.bytes().find("sku: this field is required"), std::string::npos);
}

Task<Item> find_item() { co_return Item{.sku = "pear"}; }

TEST(Typed, a_function_without_parameters_is_a_handler) {
  Routes routes;
  routes.get("/item", find_item);
  EXPECT_EQ(send_request(routes, "GET", "/item").body.bytes(), R"({"sku":"pear","quantity":1})");
}

struct Signed {
  std::string x_signature;
  std::optional<int> x_attempt;
  std::vector<std::string> accept_language;
  static constexpr auto kRules = rules(field(&Signed::x_signature).min_length(1));
};
BOOST_DESCRIBE_STRUCT(Signed, (), (x_signature, x_attempt, accept_language))

TEST(Typed, binds_headers_and_names_them_in_an_error) {
  Routes routes;
  routes.get("/", [](FromHeaders<Signed> headers) -> Task<Signed> { co_return *headers; });
  const auto body_for = [&](skerry::testing::HeaderList headers) {
    return send_request(routes, "GET", "/", headers).body.bytes();
  };
  EXPECT_EQ(
      body_for({{"X-Signature", "a,b"}, {"X-Attempt", "2"}, {"Accept-Language", "de, en"}, {"accept-language", "fr"}}),
      R"({"x_signature":"a,b","x_attempt":2,"accept_language":["de","en","fr"]})");
  EXPECT_TRUE(body_for({{"x-signature", "a"}, {"accept-language", R"("c,d", e)"}}).contains(R"(["\"c,d\"","e"])"));
  const std::string refusal = body_for({{"x_signature", "a"}, {"x-attempt", "1"}, {"x-attempt", "2"}});
  EXPECT_TRUE(refusal.contains(R"(x-signature: this field is required; x-attempt: expected an integer, got \"1, 2\")"))
      << refusal;
}

struct Conditional {
  std::optional<std::chrono::sys_seconds> ifModifiedSince;  // NOLINT(readability-identifier-naming): as a JSON key
};
BOOST_DESCRIBE_STRUCT(Conditional, (), (ifModifiedSince))

TEST(Typed, binds_a_header_with_a_date_to_a_key_in_camel_case) {
  Routes routes;
  routes.get("/", [](FromHeaders<Conditional> headers) -> Task<Conditional> { co_return *headers; });
  const Response response = send_request(routes, "GET", "/", {{"If-Modified-Since", "Sun, 06 Nov 1994 08:49:37 GMT"}});
  EXPECT_TRUE(response.body.bytes().contains("1994-11-06T08:49:37")) << response.body.bytes();
}

struct Signup {
  std::vector<int> v;
  std::optional<bool> news;
  std::optional<std::string> email, note;
  static constexpr auto kRules = rules(field(&Signup::email).email());
};
BOOST_DESCRIBE_STRUCT(Signup, (), (v, news, email, note))

TEST(Typed, reads_parameters_as_common_clients_send_them) {
  Routes routes;
  routes.get("/", [](FromQuery<Signup> query) -> Task<Signup> { co_return *query; });
  EXPECT_EQ(send_request(routes, "GET", "/?v[]=1&v%5B%5D=2&news=True&email=&note=").body.bytes(),
            R"({"v":[1,2],"news":true,"note":""})");
  EXPECT_EQ(send_request(routes, "GET", "/?news=off").body.bytes(), R"({"v":[],"news":false})");
  EXPECT_EQ(send_request(routes, "GET", "/?news=2").status, 400);
}

TEST(Typed, refuses_different_values_for_one_member_of_a_query) {
  Routes routes;
  routes.get("/", [](FromQuery<Signup> query) -> Task<Signup> { co_return *query; });
  const Response refused = send_request(routes, "GET", "/?note=a&v=1&note=b");
  EXPECT_EQ(refused.status, 400);
  EXPECT_TRUE(refused.body.bytes().contains("note: expected one value")) << refused.body.bytes();
  EXPECT_EQ(send_request(routes, "GET", "/?note=a&note=a&v=1&v=2&other=1&other=2").body.bytes(),
            R"({"v":[1,2],"note":"a"})");
}

TEST(Typed, redirects_a_path_that_differs_in_its_final_slash) {
  Routes routes;
  routes.post("/shop/items/", []() -> Task<> { co_return; });
  routes.get("/{name}", []() -> Task<> { co_return; });
  const Response moved = send_request(routes, "POST", "/shop/items?a=1");
  EXPECT_EQ(moved.status, 308);
  EXPECT_EQ(header(moved, "location"), "./items/?a=1");
  EXPECT_EQ(header(send_request(routes, "GET", "/https:other.example/"), "location"), "../https:other.example");
  EXPECT_EQ(send_request(routes, "GET", "/shop/items").status, 404);
  EXPECT_EQ(send_request(routes, "GET", "/").status, 404);
}

struct Circle {
  int radius = 1;
  static constexpr auto kJsonTag = JsonTag("circle");
};
BOOST_DESCRIBE_STRUCT(Circle, (), (radius))
struct Dot {
  static constexpr auto kJsonTag = JsonTag("dot");
};
BOOST_DESCRIBE_STRUCT(Dot, (), ())

TEST(Typed, a_tagged_union_is_one_body_with_one_status) {
  using Figure = std::variant<Circle, Dot>;
  Routes routes;
  routes.post("/", [](FromJson<Figure> figure) -> Task<Figure> { co_return *figure; });
  const Response response =
      send_request(routes, make_request("POST", "/", {{"content-type", kJson}}, R"({"type":"circle"})"));
  EXPECT_EQ(response.body.bytes(), R"({"type":"circle","radius":1})");
}

}  // namespace
}  // namespace skerry::http
