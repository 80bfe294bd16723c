// SPDX-License-Identifier: Apache-2.0
//
// The articles service: articles, tags, favorites and comments. It stores only the IDs of users.
#pragma once

#include <set>

#include "examples/conduit/api.h"

namespace conduit {

struct NewArticle {
  std::string title, description, body;
  std::set<std::string> tag_list;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
  static constexpr auto kRules =
      rules(text_field(&NewArticle::title, 1, 200), text_field(&NewArticle::description, 1, 1000),
            text_field(&NewArticle::body, 1, 100'000),
            field(&NewArticle::tag_list).max_items(10).each().length(1, 50).without_nul());
};
BOOST_DESCRIBE_STRUCT(NewArticle, (), (title, description, body, tag_list))

struct ArticleChange {
  std::optional<std::string> title, description, body;
  static constexpr auto kRules =
      rules(text_field(&ArticleChange::title, 1, 200), text_field(&ArticleChange::description, 1, 1000),
            text_field(&ArticleChange::body, 1, 100'000));
};
BOOST_DESCRIBE_STRUCT(ArticleChange, (), (title, description, body))

/// An article in a list.
struct Preview {
  std::string slug, title, description;
  std::set<std::string> tag_list;
  Timestamp created_at, updated_at;
  bool favorited = false;
  int favorites_count = 0;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
};
BOOST_DESCRIBE_STRUCT(Preview, (),
                      (slug, title, description, tag_list, created_at, updated_at, favorited, favorites_count))

struct Article : Preview {
  std::string body;
};
BOOST_DESCRIBE_STRUCT(Article, (Preview), (body))

struct NewComment {
  std::string body;
  static constexpr auto kRules = rules(text_field(&NewComment::body, 1, 5000));
};
BOOST_DESCRIBE_STRUCT(NewComment, (), (body))

struct Comment {
  std::int64_t id = 0;
  std::string body;
  Timestamp created_at, updated_at;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
};
BOOST_DESCRIBE_STRUCT(Comment, (), (id, body, created_at, updated_at))

/// An article or a comment as the database has it.
template <class T>
struct Stored : T {
  std::string author_id;
  BOOST_DESCRIBE_CLASS(Stored, (T), (author_id), (), ())
};

/// An article or a comment as a client gets it.
template <class T>
struct Authored : T {
  Profile author;
  BOOST_DESCRIBE_CLASS(Authored, (T), (author), (), ())
};

// The specification wraps each body, as in {"article": {...}}.

using NewArticleBody = Keyed<"article", NewArticle>;
using ArticleChangeBody = Keyed<"article", ArticleChange>;
using OneArticle = Keyed<"article", Authored<Article>>;
using NewCommentBody = Keyed<"comment", NewComment>;
using OneComment = Keyed<"comment", Authored<Comment>>;
using CommentList = Keyed<"comments", std::vector<Authored<Comment>>>;
using TagList = Keyed<"tags", std::vector<std::string>>;

struct ArticleList {
  std::vector<Authored<Preview>> articles;
  int articles_count = 0;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
};
BOOST_DESCRIBE_STRUCT(ArticleList, (), (articles, articles_count))

struct Filter {
  std::optional<std::string> tag, author, favorited;
  static constexpr auto kRules =
      rules(text_field(&Filter::tag, 1, 50), name_field(&Filter::author), name_field(&Filter::favorited));
};
BOOST_DESCRIBE_STRUCT(Filter, (), (tag, author, favorited))

void set_up_articles(Service& app);

}  // namespace conduit
