// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/articles/articles.h"

#include <cctype>

#include "articles_migrations.h"
#include "users.skerry.h"

#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/http/operation.h"
#include "skerry/http/pagination.h"
#include "skerry/http/with_status.h"
#include "skerry/sql/database.h"
#include "skerry/sql/patch.h"

namespace conduit {
namespace {

using Users = std::shared_ptr<v1::UsersService>;
using Page = http::OffsetPaging<>;
using Slug = http::FromPath<Keyed<"slug", std::string, kNameRules>>;

/// Asks for the profiles of all authors in one call.
template <class T>
Task<std::vector<Authored<T>>> with_authors(Users users, Viewer viewer, std::vector<Stored<T>> rows) {
  v1::ProfilesRequest request;
  request.set_viewer_id(id_of(viewer));
  for (const Stored<T>& row : rows) request.add_ids(row.author_id);
  v1::Profiles profiles = co_await users->GetProfiles(request);

  std::vector<Authored<T>> items;
  for (const Stored<T>& row : rows) {
    const v1::Profile& found = (*profiles.mutable_by_id())[row.author_id];
    Profile author{found.username(), {}, {}, found.following()};
    if (found.has_bio()) author.bio = found.bio();
    if (found.has_image()) author.image = found.image();
    items.push_back({static_cast<const T&>(row), author});
  }
  co_return items;
}

Task<std::optional<std::string>> find_user(Users users, std::optional<std::string> username) {
  if (!username) co_return std::nullopt;
  v1::Username name;
  name.set_username(*username);
  co_return (co_await users->FindUser(name)).id();
}

/// The end of the ID tells articles with the same title apart.
std::string slug_of(const std::string& title, const std::string& id) {
  std::string slug;
  for (const unsigned char c : title.substr(0, 80) + " " + id.substr(20)) {
    if (std::isalnum(c)) {
      slug += static_cast<char>(std::tolower(c));
    } else if (!slug.empty() && !slug.ends_with('-')) {
      slug += '-';
    }
  }
  return slug;
}

/// Like every exactly_one, this answers 404 if there is no row.
Task<std::string> article_id(sql::Database& db, const std::string& slug) {
  return db.exactly_one<std::string>("select id from articles where slug = ?", slug);
}

Task<std::string> own_article_id(sql::Database& db, auth::Caller user, std::string slug) {
  const auto author = co_await db.exactly_one<std::string>("select author_id from articles where slug = ?", slug);
  if (author != user.subject()) co_return Error::permission_denied("only its author may change an article");
  co_return co_await article_id(db, slug);
}

sql::Query select_articles(const Viewer& viewer) {
  return sql::Query(R"(select *, (select count(*) from favorites where article_id = id) as favorites_count,
                         id in (select article_id from favorites where user_id = ?) as favorited from articles)",
                    id_of(viewer));
}

Task<OneArticle> find_article(sql::Database& db, Users users, Viewer viewer, std::string id) {
  const auto row = co_await db.exactly_one<Stored<Article>>(select_articles(viewer).append("where id = ?", id));
  co_return {(co_await with_authors<Article>(users, viewer, {row})).front()};
}

Task<ArticleList> list_articles(sql::Database& db, Users users, Viewer viewer, sql::Query where, Page page) {
  sql::Query list = select_articles(viewer).append(where);
  list.append("order by created_at desc, id limit ? offset ?", page.limit, page.offset);
  const auto rows = co_await db.query<Stored<Preview>>(list);
  const int count = co_await db.exactly_one<int>(sql::Query("select count(*) from articles").append(where));
  co_return {co_await with_authors(users, viewer, rows), count};
}

void add_lists(http::RouteGroup api, sql::Database& db, const Users& users) {
  api.get("/articles", [&db, users](Viewer viewer, http::FromQuery<Filter> filter, Page page) -> Task<ArticleList> {
    sql::Query where("where true");
    where.append_if("and id in (select article_id from tags where tag = ?)", filter->tag);
    where.append_if("and author_id = ?", co_await find_user(users, filter->author));
    where.append_if("and id in (select article_id from favorites where user_id = ?)",
                    co_await find_user(users, filter->favorited));
    co_return co_await list_articles(db, users, viewer, where, page);
  });

  api.get("/articles/feed", [&db, users](auth::Caller user, Page page) -> Task<ArticleList> {
    v1::UserId follower;
    follower.set_id(user.subject());
    const v1::UserIds followed = co_await users->ListFollowed(follower);
    const std::vector authors(followed.ids().begin(), followed.ids().end());
    co_return co_await list_articles(db, users, user, sql::Query("where author_id in (?)", authors), page);
  });

  api.get("/tags", [&db]() -> Task<TagList> {
    co_return {
        co_await db.query<std::string>("select tag from tags group by tag order by count(*) desc, tag limit 50")};
  });
}

void add_articles(http::RouteGroup articles, sql::Database& db, const Users& users) {
  articles.post(
      "", [&db, users](auth::Caller user, http::FromJson<NewArticleBody> in) -> Task<http::Created<OneArticle>> {
        const std::string id = time_ordered_id();
        co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
          co_await tx.execute(
              "insert into articles values (?, ?, ?, :title, :description, :body, :tag_list, :now, :now)", id,
              slug_of(in->value.title, id), user.subject(), sql::named(in->value), sql::named("now", system_now()));
          for (const auto& tag : in->value.tag_list) co_await tx.execute("insert into tags values (?, ?)", id, tag);
        });
        co_return co_await find_article(db, users, user, id);
      });

  articles.use(http::operation({.errors = {404}}));
  articles.get("/{slug}", [&db, users](Viewer viewer, Slug slug) -> Task<OneArticle> {
    co_return co_await find_article(db, users, viewer, co_await article_id(db, slug->value));
  });

  articles.post("/{slug}/favorite", [&db, users](auth::Caller user, Slug slug) -> Task<OneArticle> {
    const std::string id = co_await article_id(db, slug->value);
    co_await db.execute("insert into favorites values (?, ?) on conflict do nothing", id, user.subject());
    co_return co_await find_article(db, users, user, id);
  });

  articles.del("/{slug}/favorite", [&db, users](auth::Caller user, Slug slug) -> Task<OneArticle> {
    const std::string id = co_await article_id(db, slug->value);
    co_await db.execute("delete from favorites where article_id = ? and user_id = ?", id, user.subject());
    co_return co_await find_article(db, users, user, id);
  });

  articles.use(http::operation({.errors = {403}}));
  articles.put("/{slug}",
               [&db, users](auth::Caller user, Slug slug, http::FromJson<ArticleChangeBody> in) -> Task<OneArticle> {
                 const std::string id = co_await own_article_id(db, user, slug->value);
                 const std::string new_slug = in->value.title ? slug_of(*in->value.title, id) : slug->value;
                 co_await sql::patch(db, "update articles set slug = ?, updated_at = ?, {changes} where id = ?",
                                     in->value, new_slug, system_now(), id);
                 co_return co_await find_article(db, users, user, id);
               });

  articles.del("/{slug}", [&db](auth::Caller user, Slug slug) -> Task<> {
    co_await db.execute("delete from articles where id = ?", co_await own_article_id(db, user, slug->value));
  });
}

void add_comments(http::RouteGroup comments, sql::Database& db, const Users& users) {
  comments.use(http::operation({.tags = {"comments"}, .errors = {404}}));
  comments.get("", [&db, users](Viewer viewer, Slug slug) -> Task<CommentList> {
    const std::string id = co_await article_id(db, slug->value);
    const auto rows = co_await db.query<Stored<Comment>>("select * from comments where article_id = ? order by id", id);
    co_return {co_await with_authors(users, viewer, rows)};
  });

  comments.post("", [&db, users](auth::Caller user, Slug slug, http::FromJson<NewCommentBody> in) -> Task<OneComment> {
    const auto row = co_await db.exactly_one<Stored<Comment>>(
        "insert into comments (article_id, author_id, body, created_at, updated_at) "
        "values (?, ?, ?, :now, :now) returning *",
        co_await article_id(db, slug->value), user.subject(), in->value.body, sql::named("now", system_now()));
    co_return {(co_await with_authors<Comment>(users, user, {row})).front()};
  });

  comments.use(http::operation({.errors = {403}}));
  comments.del("/{id}", [&db](auth::Caller user, Slug slug, http::FromPath<Keyed<"id", std::int64_t>> id) -> Task<> {
    const auto author =
        co_await db.exactly_one<std::string>("select author_id from comments where id = ? and article_id = ?",
                                             id->value, co_await article_id(db, slug->value));
    if (author != user.subject()) co_await Error::permission_denied("only its author may delete a comment");
    co_await db.execute("delete from comments where id = ?", id->value);
  });
}

}  // namespace

void set_up_articles(Service& app) {
  (void)set_up_api(app);  // This service signs no tokens.
  sql::Database& db = app.database(articles_migrations());
  const Users users = app.client<v1::UsersService>();
  add_lists(app.routes().group("/api"), db, users);
  add_articles(app.routes().group("/api/articles"), db, users);
  add_comments(app.routes().group("/api/articles/{slug}/comments"), db, users);
}

}  // namespace conduit
