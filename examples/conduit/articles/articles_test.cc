// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/articles/articles.h"

#include <gtest/gtest.h>

#include "users.skerry.h"

#include "skerry/base/ids.h"
#include "skerry/testing/signed_in.h"
#include "skerry/testing/test_service.h"

namespace conduit {
namespace {

void set_up_with_fake_users(Service& app) {
  const auto users = std::make_shared<v1::UsersServiceFake>();
  users->on_GetProfiles = [](v1::ProfilesRequest request) -> Task<v1::Profiles> {
    v1::Profiles profiles;
    for (const std::string& id : request.ids()) (*profiles.mutable_by_id())[id].set_username("name-of-" + id);
    co_return profiles;
  };
  app.serve<v1::UsersService>(users);
  set_up_articles(app);
}

struct ConduitArticles : ::testing::Test {
  static std::string path_of(const http::Response& response) {
    return "/api/articles/" + parse_json<OneArticle>(response.body.bytes()).value().value.slug;
  }
  std::string publish(const std::string& title, const std::string& tag = "sea") {
    return path_of(service.post("/api/articles", to_json(NewArticleBody{{title, "about", "text", {tag}}}), writer));
  }

  skerry::testing::TestService service{
      "articles", set_up_with_fake_users, {.environment = {{"CONDUIT_SECRET", random_id()}}}};
  const skerry::testing::TestHeaders writer = skerry::testing::signed_in({.subject = "writer"});
  const skerry::testing::TestHeaders reader = skerry::testing::signed_in({.subject = "reader"});
};

TEST_F(ConduitArticles, only_the_author_changes_an_article_or_a_comment) {
  const std::string path = publish("Tides");
  EXPECT_EQ(service.post(path + "/comments", R"({"comment":{"body":"Thanks"}})", reader).status, 200);
  EXPECT_EQ(service.del(path + "/comments/1", writer).status, 403);
  EXPECT_EQ(service.put(path, R"({"article":{"body":"mine"}})", reader).status, 403);
  EXPECT_EQ(service.del(path, reader).status, 403);
  EXPECT_EQ(service.del(path).status, 401);

  EXPECT_EQ(service.del(path, writer).status, 204);
  EXPECT_EQ(service.get(path + "/comments").status, 404);
  EXPECT_EQ(service.get("/api/tags").body.bytes(), R"({"tags":[]})");
}

TEST_F(ConduitArticles, the_slug_is_unique_and_follows_the_title) {
  const std::string path = publish("Tides");
  EXPECT_NE(publish("Tides"), path);
  EXPECT_EQ(path_of(service.put(path, R"({"article":{"title":"Tides"}})", writer)), path);
  const std::string moved = path_of(service.put(path, R"({"article":{"title":"Ebb & Flow!"}})", writer));
  EXPECT_TRUE(moved.starts_with("/api/articles/ebb-flow-")) << moved;
}

TEST_F(ConduitArticles, a_page_has_the_newest_first_and_counts_all_matches) {
  for (const char* title : {"1", "2", "3", "4"}) publish(title);
  publish("5", "land");
  const auto list = parse_json<ArticleList>(service.get("/api/articles?tag=sea&limit=1&offset=1").body.bytes()).value();
  EXPECT_EQ(list.articles_count, 4);
  ASSERT_EQ(list.articles.size(), 1U);
  EXPECT_EQ(list.articles[0].title, "3");
  EXPECT_EQ(list.articles[0].author.username, "name-of-writer");
}

}  // namespace
}  // namespace conduit
