// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/users/users.h"

#include "users.skerry.h"
#include "users_migrations.h"

#include "skerry/auth/jwt.h"
#include "skerry/auth/password.h"
#include "skerry/base/ids.h"
#include "skerry/http/operation.h"
#include "skerry/http/with_status.h"
#include "skerry/sql/database.h"
#include "skerry/sql/patch.h"

namespace conduit {
namespace {

struct LoginRow {
  std::string id, password;
};
BOOST_DESCRIBE_STRUCT(LoginRow, (), (id, password))

struct ProfileRow : Profile {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(ProfileRow, (Profile), (id))

Task<UserBody<User>> sign_in(sql::Database& db, auth::Key key, std::string id) {
  const std::string token = co_await auth::sign_jwt(key, {.subject = id}, {.issuer = kIssuer});
  co_return {co_await db.exactly_one<User>("select *, ? as token from users where id = ?", token, id)};
}

void add_accounts(http::RouteGroup api, sql::Database& db, const Result<auth::Key>& key) {
  const auto hasher = std::make_shared<auth::PasswordHasher>();
  api.use(http::operation({.tags = {"users"}, .errors = {401, 409}}));

  api.post("/users", [&db, key, hasher](http::FromJson<UserBody<NewUser>> in) -> Task<http::Created<UserBody<User>>> {
    const std::string id = time_ordered_id();
    const std::string hash = co_await hasher->hash(in->value.password);
    co_await db.execute("insert into users (id, email, username, password) values (?, ?, ?, ?)", id, in->value.email,
                        in->value.username, hash);
    co_return co_await sign_in(db, *key, id);
  });

  api.post("/users/login", [&db, key, hasher](http::FromJson<UserBody<Login>> in) -> Task<UserBody<User>> {
    const auto row = co_await db.one<LoginRow>("select * from users where lower(email) = lower(?)", in->value.email);
    const bool matches = co_await hasher->verify(row ? row->password : "", in->value.password);
    if (!matches) co_return Error::unauthenticated("wrong email or password");
    co_return co_await sign_in(db, *key, row->id);
  });

  api.get("/user", [&db, key](const auth::Caller& user) { return sign_in(db, *key, user.subject()); });

  api.put("/user",
          [&db, key, hasher](auth::Caller user, http::FromJson<UserBody<UserChange>> in) -> Task<UserBody<User>> {
            if (in->value.password) in->value.password = co_await hasher->hash(*in->value.password);
            co_await sql::patch(db, "update users set {changes} where id = ?", in->value, user.subject());
            co_return co_await sign_in(db, *key, user.subject());
          });
}

sql::Query select_profiles(const std::string& viewer) {
  return sql::Query("select *, id in (select followed from follows where follower = ?) as following from users",
                    viewer);
}

Task<ProfileBody> find_profile(sql::Database& db, Viewer viewer, std::string name) {
  co_return {co_await db.exactly_one<Profile>(select_profiles(id_of(viewer)).append("where username = ?", name))};
}

void add_profiles(http::RouteGroup profile, sql::Database& db) {
  profile.use(http::operation({.errors = {404}}));

  profile.get("", [&db](Viewer viewer, http::FromPath<ProfilePath> name) {
    return find_profile(db, std::move(viewer), name->value);
  });

  profile.post("/follow", [&db](auth::Caller user, http::FromPath<ProfilePath> name) -> Task<ProfileBody> {
    co_await db.execute("insert into follows select ?, id from users where username = ? on conflict do nothing",
                        user.subject(), name->value);
    co_return co_await find_profile(db, user, name->value);
  });

  profile.del("/follow", [&db](auth::Caller user, http::FromPath<ProfilePath> name) -> Task<ProfileBody> {
    co_await db.execute(
        "delete from follows where follower = ? and followed = (select id from users where username = ?)",
        user.subject(), name->value);
    co_return co_await find_profile(db, user, name->value);
  });
}

struct Users final : v1::UsersService {
  explicit Users(sql::Database& database) : db(database) {}

  Task<v1::Profiles> GetProfiles(v1::ProfilesRequest request) override {
    sql::Query query = select_profiles(request.viewer_id());
    query.append("where id in (?)", std::vector(request.ids().begin(), request.ids().end()));
    v1::Profiles profiles;
    for (const ProfileRow& row : co_await db.query<ProfileRow>(query)) {
      v1::Profile& profile = (*profiles.mutable_by_id())[row.id];
      profile.set_username(row.username);
      if (row.bio) profile.set_bio(*row.bio);
      if (row.image) profile.set_image(*row.image);
      profile.set_following(row.following);
    }
    co_return profiles;
  }

  Task<v1::UserId> FindUser(v1::Username name) override {
    v1::UserId user;
    user.set_id(
        (co_await db.one<std::string>("select id from users where username = ?", name.username())).value_or(""));
    co_return user;
  }

  Task<v1::UserIds> ListFollowed(v1::UserId user) override {
    const auto ids = co_await db.query<std::string>("select followed from follows where follower = ?", user.id());
    v1::UserIds followed;
    followed.mutable_ids()->Assign(ids.begin(), ids.end());
    co_return followed;
  }

  sql::Database& db;
};

}  // namespace

void set_up_users(Service& app) {
  const Result<auth::Key> key = set_up_api(app);
  sql::Database& db = app.database(users_migrations());
  add_accounts(app.routes().group("/api"), db, key);
  add_profiles(app.routes().group("/api/profiles/{username}"), db);
  app.serve<v1::UsersService>(std::make_shared<Users>(db));
}

}  // namespace conduit
