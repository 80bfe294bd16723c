// SPDX-License-Identifier: Apache-2.0
//
// REST routes from google.api.http annotations.
#include <gtest/gtest.h>

#include "library.skerry.h"

#include "skerry/grpc/server.h"
#include "skerry/http/testing/socket.h"
#include "skerry/testing/http.h"

namespace skerry::grpc {
namespace {

using skerry::testing::header;
using skerry::testing::HeaderList;
using skerry::testing::make_request;
using skerry::testing::send_request;
using testing::Book;

class Library final : public testing::LibraryService {
 public:
  Task<Book> GetBook(Book request) override {
    if (request.name() == "none") co_await Error::not_found("no such book");
    co_return std::move(request);
  }
  Task<Book> PutBook(Book request) override { co_return std::move(request); }
  Task<Book> SetAuthor(Book request) override { co_return std::move(request); }
  Task<Book> Archive(Book request) override { co_return std::move(request); }
  Task<> ReadBook(Book request, Sender<Book> pages) override {
    for (std::int64_t i = 0; i < request.pages(); ++i) co_await pages.send(request);
  }
  Task<google::api::HttpBody> GetCover(testing::Cover request) override {
    co_return std::move(*request.mutable_image());
  }
};

class GrpcRest : public ::testing::Test {
 protected:
  GrpcRest() {
    server_.serve<testing::LibraryService>(std::make_shared<Library>());
    server_.add_routes(routes_);
    EXPECT_TRUE(routes_.check()) << routes_.check().error().to_string();
  }

  http::Response send(std::string method, std::string target, std::string body = "",
                      std::string_view type = "application/json") {
    return send_request(routes_,
                        make_request(std::move(method), std::move(target), {{"content-type", type}}, std::move(body)));
  }
  /// Returns the book in the response as text, or else the status.
  std::string book(std::string method, std::string target, std::string body = "") {
    const http::Response response = send(std::move(method), std::move(target), std::move(body));
    return response.status == 200 ? response.body.bytes() : std::to_string(response.status);
  }

  Server server_;
  http::Routes routes_;
};

/// A book as JSON, omitting absent fields.
std::string json_of(std::string_view name, std::string_view pages, std::string_view author = "",
                    std::string_view tags = "[]", std::string_view printed = "", std::string_view shelf = "") {
  std::string text = fmt::format(R"({{"name":"{}","pages":"{}")", name, pages);
  if (!author.empty()) text.append(R"(,"author":)").append(author);
  text.append(R"(,"tags":)").append(tags);
#if GOOGLE_PROTOBUF_VERSION < 4022000
  // This protobuf writes the fields that have no value before this one.
  if (!printed.empty()) return text.append(R"(,"shelf":"","printed":)").append(printed).append("}");
#else
  if (!printed.empty()) text.append(R"(,"printed":)").append(printed);
#endif
  return text.append(R"(,"shelf":")").append(shelf).append("\"}");
}

TEST_F(GrpcRest, path_and_query_fill_the_request) {
  EXPECT_EQ(book("GET",
                 "/v1/books/a%2Fb%20c?pages=7&author.name=Ada&author.alive=true&tags=x&tags=y%2C"
                 "&printed=2024-01-02T03:04:05Z"),
            json_of("a/b c", "7", R"({"name":"Ada","alive":true})", R"(["x","y,"])", R"("2024-01-02T03:04:05Z")"));
  EXPECT_EQ(book("GET", "/v1/shelves/s%2F1/books/b"), json_of("b", "0", "", "[]", "", "shelves/s%2F1"));
  EXPECT_EQ(book("GET", "/v1/authors/Ada/first"), R"({"name":"Ada","alive":false})");
}

TEST_F(GrpcRest, invalid_parameter_returns_400_with_its_name) {
  for (const auto* query :
       {"colour=red", "pages=many", "author=Ada", "author.age=3", "tags.a=1", "name.a=1", "%zz=1"}) {
    EXPECT_EQ(book("GET", std::string("/v1/books/b?") + query), "400") << query;
  }
  const http::Response response = send("GET", "/v1/books/b?author.age=3");
  EXPECT_NE(response.body.bytes().find(R"("field":"author.age")"), std::string::npos) << response.body.bytes();
}

TEST_F(GrpcRest, path_overrides_body) {
  EXPECT_EQ(book("PUT", "/v1/books/b/0?shelf=ignored", R"({"name": "other", "pages": 5, "tags": ["x"]})"),
            json_of("b", "0", "", R"(["x"])"));
  EXPECT_EQ(book("PUT", "/v1/books/b/1"), json_of("b", "1"));
}

TEST_F(GrpcRest, verbs_select_methods_and_body_may_be_one_field) {
  const std::string author = R"({"name":"Ada","alive":false})";
  EXPECT_EQ(book("POST", "/v1/books/a/b%20c:author?pages=3", R"({"name": "Ada"})"),
            json_of("books/a/b c", "3", author));
  EXPECT_EQ(book("POST", "/v1/books/a:archive"), json_of("books/a", "0"));
  EXPECT_EQ(book("POST", "/v1/books/a"), "404");
  EXPECT_EQ(book("POST", "/v1/books/a:author", R"({"name": "Ada"}, "pages": 3)"), "400");
  EXPECT_EQ(send("POST", "/v1/books/a:author", "name=Ada", "application/x-www-form-urlencoded").status, 415);
}

TEST_F(GrpcRest, streams_are_arrays) {
  http::testing::run_served(routes_.handler(), [](http::testing::Served served) -> Task<> {
    http::Client client;
    http::Response response = co_await client.get(served.url("/v1/books/b/pages?pages=2"));
    const std::string body = co_await response.body.read_all(kReceiveMessageBytesMax);
    const std::string one = json_of("b", "2");
    EXPECT_EQ(body, "[" + one + ",\n" + one + "]");
  });
}

TEST_F(GrpcRest, errors_use_standard_format) {
  const http::Response response = send("GET", "/v1/books/none");
  EXPECT_EQ(response.status, 404);
  EXPECT_NE(response.body.bytes().find(R"("code":"NOT_FOUND")"), std::string::npos);
  EXPECT_EQ(send("DELETE", "/v1/books/b").status, 405);
}

TEST_F(GrpcRest, http_body_is_passed_unchanged) {
  const http::Response response = send("POST", "/v1/covers/b", std::string("\0\xff", 2), "image/png");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(header(response, "content-type"), "image/png");
  EXPECT_EQ(response.body.bytes(), std::string("\0\xff", 2));
}

TEST_F(GrpcRest, methods_keep_their_own_path) {
  EXPECT_EQ(book("POST", "/skerry.testing.LibraryService/GetBook", R"({"name": "b"})"), json_of("b", "0"));
}

}  // namespace
}  // namespace skerry::grpc
