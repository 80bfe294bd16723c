// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/async/parallel_map.h"
#include "skerry/async/scope.h"
#include "skerry/auth/api_keys.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/introspection.h"
#include "skerry/auth/jwt_authenticator.h"
#include "skerry/auth/password.h"
#include "skerry/auth/testing/fake_issuer.h"
#include "skerry/http/server.h"
#include "skerry/testing/eventually.h"

namespace skerry::auth {
namespace {

using namespace std::chrono_literals;

/// The subject, or the name of the error code.
Task<std::string> outcome(Authenticator& authenticator, std::string token) {
  http::Headers headers;
  co_await headers.add("authorization", "Bearer " + token);
  const Result<IdentityPtr> identity = co_await authenticator.authenticate({&headers}).result();
  co_return identity ? (*identity)->subject : std::string(code_name(identity.error().code()));
}

/// Sends the token from concurrent tasks on all workers.
Task<> expect_all(Authenticator& authenticator, std::string token, std::string expected,
                  std::source_location caller = std::source_location::current()) {
  constexpr std::size_t kCallers = 50;
  const auto seen = co_await parallel_map(std::vector(kCallers, token), kCallers,
                                          [&](std::string copy) { return outcome(authenticator, std::move(copy)); });
  EXPECT_EQ(seen, std::vector(kCallers, expected)) << "line " << caller.line();
}

Task<> until_outcome(Authenticator& authenticator, std::string token, std::string expected) {
  co_await skerry::testing::eventually(
      [&]() -> Task<bool> { co_return co_await outcome(authenticator, token) == expected; });
}

class Authenticators : public ::testing::Test {
 protected:
  void run(const std::function<Task<>()>& body) {
    http::Server server(issuer.handler());
    Runtime runtime({.workers = 3});
    const Result<> result = runtime.run([&]() -> Task<> {
      const net::Address at = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
      resolver->set("issuer", {{.address = {at.ip(), at.port()}}});
      Result<> ended = co_await body().result();
      co_await server.stop(0s);
      co_await std::move(ended);
    });
    EXPECT_TRUE(result) << result.error().to_string();
  }
  JwtOptions options(JwksOptions jwks) const {
    return {.rules = {.issuer = FakeIssuer::kUrl, .audience = "shop", .clock_skew = 0s},
            .jwks = std::move(jwks),
            .connection = connection};
  }

  FakeIssuer issuer;
  const std::string token = FakeIssuer::token(issuer.key);
  const std::string foreign = FakeIssuer::token(*Key::generate());
  const std::shared_ptr<http::StaticResolver> resolver = std::make_shared<http::StaticResolver>();
  ProviderConnection connection{.timeout = 100s, .resolver = resolver};
};

TEST_F(Authenticators, rotation_under_load_rejects_no_valid_token_and_fetches_once_per_key) {
  run([this]() -> Task<> {
    JwtAuthenticator tokens(options({.min_refresh_interval = 10ms}));
    Key previous = issuer.key;
    co_await expect_all(tokens, token, "user-1");
    for (int round = 0; round < 10; ++round) {
      const Key next = *Key::generate();
      issuer.publish({previous, next});
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return expect_all(tokens, FakeIssuer::token(previous), "user-1"); });
        co_await expect_all(tokens, FakeIssuer::token(next), "user-1");
      });
      previous = next;
    }
    EXPECT_EQ(issuer.calls("/jwks"), 11);
    co_await expect_all(tokens, token, "UNAUTHENTICATED");
  });
}

TEST_F(Authenticators, unknown_keys_cannot_flood_the_provider) {
  run([this]() -> Task<> {
    JwtAuthenticator tokens(options({.min_refresh_interval = 1h}));
    co_await expect_all(tokens, token, "user-1");
    const Result<> waited = co_await with_timeout(100ms, expect_all(tokens, foreign, "")).result();
    EXPECT_FALSE(waited);
    co_await expect_all(tokens, token, "user-1");
    EXPECT_EQ(issuer.calls("/jwks"), 1);
  });
}

TEST_F(Authenticators, a_cached_token_ends_with_its_lifetime_or_its_key) {
  run([this]() -> Task<> {
    JwtAuthenticator tokens(options({.refresh_interval = 20ms, .min_refresh_interval = 1ms}));
    co_await expect_all(tokens, token, "user-1");
    const TokenOptions brief{.issuer = FakeIssuer::kUrl, .audience = "shop", .lifetime = 1s};
    co_await until_outcome(tokens, *sign_jwt(issuer.key, {.subject = "u"}, brief), "UNAUTHENTICATED");
    co_await expect_all(tokens, token, "user-1");
    issuer.publish({*Key::generate()});
    co_await until_outcome(tokens, token, "UNAUTHENTICATED");
  });
}

TEST_F(Authenticators, known_keys_keep_working_while_the_provider_fails_or_hangs) {
  run([this]() -> Task<> {
    JwtAuthenticator tokens(options({.refresh_interval = 5ms, .min_refresh_interval = 5ms}));
    co_await expect_all(tokens, token, "user-1");
    const std::vector<std::string> bad{"", "<html>", R"({"keys":[]})",
                                       Key::to_jwks({issuer.key}) + std::string(600'000, ' ')};
    for (const std::string& document : bad) {
      issuer.set("/jwks", document);
      co_await expect_all(tokens, foreign, "UNAVAILABLE");
      co_await expect_all(tokens, FakeIssuer::token(issuer.key), "user-1");
      issuer.publish({issuer.key});
      co_await until_outcome(tokens, foreign, "UNAUTHENTICATED");
    }
    issuer.hangs = true;
    const auto waited = co_await with_timeout(50ms, outcome(tokens, foreign)).result();
    EXPECT_FALSE(waited);
    co_await expect_all(tokens, FakeIssuer::token(issuer.key), "user-1");
  });
}

TEST_F(Authenticators, fail_closed_without_fresh_keys_and_recover) {
  run([this]() -> Task<> {
    JwtAuthenticator tokens(options({.refresh_interval = 10ms, .min_refresh_interval = 5ms, .max_age = 50ms}));
    co_await expect_all(tokens, token, "user-1");
    issuer.set("/jwks", "");
    co_await until_outcome(tokens, token, "UNAVAILABLE");
    issuer.publish({issuer.key});
    co_await until_outcome(tokens, token, "user-1");
    issuer.set(FakeIssuer::kDiscoveryPath, R"({"issuer": "http://other", "jwks_uri": "http://issuer/jwks"})");
    co_await until_outcome(tokens, token, "UNAVAILABLE");
    EXPECT_TRUE(tokens.provider()->last_failure()->message().contains("must match exactly"));
  });
}

TEST_F(Authenticators, a_slow_provider_times_out) {
  issuer.hangs = true;
  connection.timeout = 20ms;
  run([this]() -> Task<> {
    JwtAuthenticator tokens(options({}));
    co_await expect_all(tokens, token, "UNAVAILABLE");
    IntrospectionAuthenticator opaque({.url = "http://issuer/introspect", .connection = connection});
    co_await expect_all(opaque, token, "UNAVAILABLE");
  });
}

TEST_F(Authenticators, only_a_bearer_access_token_identifies_a_caller) {
  run([this]() -> Task<> {
    const auto signed_as = [this](std::string_view type, std::string_view claims) {
      const std::string text =
          internal::base64url_encode(fmt::format(R"({{"alg":"{}","typ":"{}"}})", issuer.key.algorithm(), type)) + '.' +
          internal::base64url_encode(fmt::format(R"({{"sub":"u","exp":7e9,{}}})", claims));
      return text + '.' + internal::base64url_encode(*issuer.key.sign(text));
    };
    struct Case {
      std::string_view type, claims;
      bool is_accepted;
      JwtRules rules = {.audience = "shop"};
    };
    const JwtRules typed{.audience = "shop", .token_type = "at+jwt"};
    const JwtRules marked{.audience = "shop", .required_claims = {{"token_use", "access"}}};
    const std::vector<Case> cases{
        {"JWT", R"("aud":"shop")", true},
        {"own+jwt", R"("aud":"shop","cnfx":1)", true},
        {"application/Logout+JWT", R"("aud":"shop")", false},
        {"JWT", R"("aud":"shop","events":{"http://schemas.openid.net/event/backchannel-logout":{}})", false},
        {"JWT", R"("aud":"shop","cnf":{"jkt":"abc"})", false},
        {"JWT", R"("aud":"shop","cnf":{"jkt":"abc"})", true, {.audience = "shop", .accept_bound_tokens = true}},
        {"application/AT+JWT", R"("aud":"shop")", true, typed},
        {"JWT", R"("aud":"shop")", false, typed},
        {"JWT", R"("client_id":"shop","token_use":"access")", true, marked},
        {"JWT", R"("client_id":"other","token_use":"access")", false, marked},
        {"JWT", R"("aud":"shop","token_use":"id")", false, marked},
        {"at+jwt", R"("aud":"other","client_id":"shop")", false},
        {"JWT", R"("client_id":"shop")", false}};
    for (const Case& one : cases) {
      JwtAuthenticator tokens({.rules = one.rules, .keys = {issuer.key}});
      EXPECT_EQ(co_await outcome(tokens, signed_as(one.type, one.claims)), one.is_accepted ? "u" : "UNAUTHENTICATED")
          << one.type << ' ' << one.claims;
    }
    EXPECT_TRUE(verify_jwt(signed_as("logout+jwt", R"("aud":"shop")"), {issuer.key}, {.audience = "shop"}));
  });
}

TEST_F(Authenticators, introspection_accepts_and_caches_only_active_access_tokens) {
  run([this]() -> Task<> {
    IntrospectionAuthenticator opaque(
        {.url = "http://issuer/introspect", .audience = "shop", .cache_ttl = 1h, .connection = connection});
    for (const char* answer : {R"({"active":false,"sub":"u","aud":"shop"})", R"({"active":true,"sub":"u"})",
                               R"({"active":true,"sub":"u","aud":"shop","exp":1})",
                               R"({"active":true,"sub":"u","aud":"shop","token_type":"refresh_token"})",
                               R"({"active":true,"sub":"u","aud":"shop","cnf":{"x5t#S256":"abc"}})"}) {
      issuer.set("/introspect", answer);
      co_await expect_all(opaque, "first", "UNAUTHENTICATED");
    }
    issuer.set("/introspect", R"({"active":true,"sub":"u","aud":"shop"})");
    co_await expect_all(opaque, "first", "u");
    issuer.set("/introspect", "");
    co_await expect_all(opaque, "first", "u");
    co_await expect_all(opaque, "second", "UNAVAILABLE");
  });
}

TEST_F(Authenticators, an_api_key_needs_its_secret_and_an_unexpired_record) {
  run([]() -> Task<> {
    ApiKeyRecord record{.subject = "partner"};
    const std::string key = issue_api_key(record);
    ApiKeyAuthenticator keys("authorization");
    keys.set({record});
    co_await expect_all(keys, key, "partner");
    const std::vector<std::string> wrong{key + "0", "skerry_", "x", "skerry_" + record.id + "_" + record.sha256};
    for (const std::string& guess : wrong) co_await expect_all(keys, guess, "UNAUTHENTICATED");
    record.expires_at = record.created_at;
    keys.set({record});
    co_await expect_all(keys, key, "UNAUTHENTICATED");
  });
}

TEST_F(Authenticators, password_checks_are_bounded) {
  run([]() -> Task<> {
    PasswordHasher hasher({.limits = {.running = 1, .waiting = 0}});
    const bool unknown_user = co_await hasher.verify("", "");
    EXPECT_FALSE(unknown_user);
    // Repeated in case the first check ends before the second starts.
    co_await skerry::testing::eventually([&]() -> Task<bool> {
      const auto both = co_await all(hasher.verify("", "a"), hasher.verify("", "b")).result();
      co_return !both && both.error().code() == Code::kResourceExhausted;
    });
  });
}

}  // namespace

}  // namespace skerry::auth
