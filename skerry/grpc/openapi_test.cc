// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/openapi.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <set>

#include "library.skerry.h"

#include "skerry/base/json.h"
#include "skerry/grpc/server.h"
#include "skerry/testing/http.h"

namespace skerry::grpc {
namespace {

class GrpcOpenApi : public ::testing::Test {
 protected:
  GrpcOpenApi() {
    server_.serve<testing::LibraryService>(std::make_shared<testing::LibraryService>());
    routes_.get("/files/{path...}", [](http::Request) -> Task<http::Response> { co_return http::text("x"); });
    routes_.del("/v1/books/{id}", [](http::Request) -> Task<http::Response> { co_return http::text("x"); });
    server_.add_routes(routes_);
    add_openapi(routes_, server_, "library");
    const http::Response response = skerry::testing::send_request(routes_, "GET", "/openapi.json");
    EXPECT_EQ(skerry::testing::header(response, "content-type"), "application/json");
    document_ = parse_json_value(response.body.bytes()).value();
  }
  /// The value at a JSON pointer (RFC 6901), as text.
  std::string at(std::string_view pointer) const {
    boost::system::error_code missing;
    const boost::json::value* value = document_.find_pointer(pointer, missing);
    return value != nullptr ? json_text(*value) : "nothing at " + std::string(pointer);
  }

  Server server_;
  http::Routes routes_;
  boost::json::value document_;
};

TEST_F(GrpcOpenApi, lists_methods_at_rest_routes_with_parameters_and_comments) {
  EXPECT_EQ(at("/openapi"), R"("3.0.3")");
  EXPECT_EQ(at("/info/title"), R"("library")");
  EXPECT_EQ(at("/paths/~1v1~1books~1{name}/get/description"),
            R"("One book, by its name.\n\nAlso by the shelf that it stands on.")");
  EXPECT_EQ(at("/paths/~1v1~1books~1{name}/get/parameters/0"),
            R"({"name":"name","in":"path","required":true,"schema":{"type":"string"}})");
  EXPECT_EQ(at("/paths/~1v1~1books~1{name}/get/parameters/2"),
            R"({"name":"author.name","in":"query","schema":{"type":"string"}})");
  EXPECT_EQ(at("/paths/~1v1~1shelves~1{shelf}~1books~1{name}/get/tags"), R"(["skerry.testing.LibraryService"])");
  EXPECT_EQ(at("/paths/~1v1~1books~1{name}~1{pages}/put/requestBody/content/application~1json/schema"),
            R"({"$ref":"#/components/schemas/skerry.testing.Book"})");
  EXPECT_EQ(at("/paths/~1v1~1books~1{name}~1pages/get/responses/200/content/application~1json/schema/type"),
            R"("array")");
}

TEST_F(GrpcOpenApi, schemas_follow_the_json_mapping) {
  const std::string book = "/components/schemas/skerry.testing.Book";
  EXPECT_EQ(at(book + "/description"), R"("A book, and how it is asked for.")");
  EXPECT_EQ(at(book + "/properties/pages"), R"({"type":"string","format":"int64"})");
  EXPECT_EQ(at(book + "/properties/author"), R"({"$ref":"#/components/schemas/skerry.testing.Author"})");
  EXPECT_EQ(at(book + "/properties/printed"), R"({"type":"string","format":"date-time"})");
  EXPECT_EQ(at(book + "/properties/shelf"), R"({"type":"string","description":"The name of the shelf."})");
  EXPECT_EQ(at("/components/schemas/Error/properties/error/type"), R"("object")");
}

TEST_F(GrpcOpenApi, lists_other_routes_by_path) {
  EXPECT_EQ(at("/paths/~1files~1{path}/get/parameters/0/name"), R"("path")");
  // One path, whatever its parameter is called.
  EXPECT_EQ(at("/paths/~1v1~1books~1{name}/delete/parameters/0/name"), R"("name")");
}

TEST_F(GrpcOpenApi, lists_each_binding_once_with_unique_id) {
  std::set<std::string> ids;
  std::set<std::string> paths;
  for (const auto& [path, operations] : document_.at("paths").as_object()) {
    paths.emplace(path);
    for (const auto& [method, operation] : operations.as_object()) {
      const boost::json::value* id = operation.as_object().if_contains("operationId");
      if (id != nullptr) EXPECT_TRUE(ids.insert(json_text(*id)).second) << *id;
    }
  }
  EXPECT_EQ(paths, (std::set<std::string>{"/files/{path}", "/openapi.json", "/v1/authors/{author_name}/first",
                                          "/v1/books/{name}", "/v1/books/{name}/pages", "/v1/books/{name}/{pages}",
                                          "/v1/books/{name}:archive", "/v1/books/{name}:author", "/v1/covers/{name}",
                                          "/v1/shelves/{shelf}/books/{name}"}));
  EXPECT_EQ(ids.size(), 11U);
}

TEST_F(GrpcOpenApi, raw_body_is_not_described_as_json) {
  EXPECT_EQ(at("/paths/~1v1~1covers~1{name}/post/requestBody/content"),
            R"({"*/*":{"schema":{"type":"string","format":"binary"}}})");
}

}  // namespace
}  // namespace skerry::grpc
