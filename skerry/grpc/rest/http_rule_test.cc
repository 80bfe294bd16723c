// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/http_rule.h"

#include <gtest/gtest.h>

#include "library.pb.h"

namespace skerry::grpc {
namespace {

using Values = PathTemplate::Values;

TEST(GrpcHttpRule, annotations_are_read_with_their_additional_bindings) {
  const auto* service = testing::Book::descriptor()->file()->service(0);
  EXPECT_EQ(http_rules(*service->method(0)),
            (std::vector<HttpRule>{{"GET", "/v1/books/{name}"},
                                   {"GET", "/v1/{shelf=shelves/*}/books/{name}"},
                                   {"GET", "/v1/authors/{author.name}/first", "", "author"}}));
  EXPECT_EQ(http_rules(*service->method(1)), (std::vector<HttpRule>{{"PUT", "/v1/books/{name}/{pages}", "*"}}));
}

TEST(GrpcHttpRule, template_yields_router_pattern_and_variable_values) {
  struct Case {
    std::string_view text;
    std::string_view pattern;
    std::string_view verb;
    std::string_view path;
    Values values;
  };
  const std::initializer_list<Case> cases = {
      {"/v1/books", "/v1/books", "", "/v1/books", {}},
      {"/v1/books:list", "/v1/books:list", "", "/v1/books:list", {}},
      {"/v1/{a}/x/{b.c=*}", "/v1/{a}/x/{b_c}", "", "/v1/1%2F2/x/%C3%BC", {{"a", "1/2"}, {"b.c", "\xc3\xbc"}}},
      {"/{n=a/*/b/*}:go", "/a/{n}/b/{n_1}", "go", "/a/1%2F2/b/%20:go", {{"n", "a/1%2F2/b/ "}}},
      {"/v1/{n=**}", "/v1/{n...}", "", "/v1/a/b/c", {{"n", "a/b/c"}}},
      {"/*/{n=x/**}", "/{s0}/x/{n...}", "", "/q/x", {{"n", "x"}}},
  };
  for (const Case& expected : cases) {
    const Result<PathTemplate> parsed = PathTemplate::parse(expected.text);
    ASSERT_TRUE(parsed) << expected.text;
    EXPECT_EQ(parsed->pattern(), expected.pattern);
    EXPECT_EQ(parsed->verb(), expected.verb);
    EXPECT_TRUE(parsed->has_verb(expected.path));
    EXPECT_EQ(parsed->values(expected.path), expected.values) << expected.text;
  }
}

TEST(GrpcHttpRule, rejects_malformed_template) {
  for (const auto* text : {"", "/", "v1", "/v1/", "/v1/{a", "/v1/{a}b", "/v1//b", ":x"}) {
    EXPECT_FALSE(PathTemplate::parse(text)) << text;
  }
}

TEST(GrpcHttpRule, verb_must_match_entire_suffix) {
  const Result<PathTemplate> parsed = PathTemplate::parse("/v1/{a}:go");
  ASSERT_TRUE(parsed);
  EXPECT_TRUE(parsed->has_verb("/v1/x:go"));
  for (const auto* path : {"/v1/x", "/v1/xgo", "/v1/x:let:ago", "go"}) EXPECT_FALSE(parsed->has_verb(path)) << path;
}

}  // namespace
}  // namespace skerry::grpc
