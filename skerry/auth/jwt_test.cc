// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/jwt.h"

#include <gtest/gtest.h>

#include "skerry/auth/identity_headers.h"
#include "skerry/auth/internal/claim_positions.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/identity_cache.h"
#include "skerry/auth/policy.h"
#include "skerry/base/clock.h"

namespace skerry::auth {
namespace {

using namespace std::chrono_literals;
using internal::base64url_encode;
using Words = std::vector<std::string>;

std::string verdict(std::string_view token, const Key& key, const JwtRules& rules = {}) {
  const Result<IdentityPtr> identity = verify_jwt(token, {key}, rules);
  EXPECT_TRUE(identity || identity.error().code() == Code::kUnauthenticated);
  return identity ? (*identity)->subject : identity.error().message();
}

TEST(Jwt, every_algorithm_round_trips_and_detects_any_changed_character) {
  const std::string rsa = *Key::generate("RS256")->private_pem();
  for (const std::string_view name : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512",
                                      "EdDSA", "HS256", "HS384", "HS512"}) {
    SCOPED_TRACE(name);
    const Key key = (name[0] == 'R' || name[0] == 'P' ? Key::from_pem(rsa, name) : Key::generate(name)).value();
    const Key verifier = name[0] == 'H' ? key : Key::from_jwks(Key::to_jwks({key})).value().at(0);
    const std::string token = *sign_jwt(key, {.subject = "user-1"}, {});
    EXPECT_EQ(verdict(token, verifier), "user-1");
    EXPECT_EQ(verifier.sign("text").has_value(), name[0] == 'H');
    for (std::size_t at = 0; at < token.size(); ++at) {
      std::string changed = token;
      ++changed[at];
      EXPECT_FALSE(verify_jwt(changed, {verifier}, {})) << at;
    }
  }
}

TEST(Jwt, checks_issuer_audience_and_times) {
  const Key key = *Key::generate();
  const auto check = [&](const std::string& claims) {
    return verdict(*sign_claims(key, R"({"sub":"u",)" + claims + "}"), key, {.issuer = "i", .audience = "a"});
  };
  EXPECT_EQ(check(R"("iss":"i","aud":["b","a"],"exp":1e300,"nbf":1.5)"), "u");
  EXPECT_EQ(check(R"("iss":"j","aud":"a","exp":7e9)"), "the token is from another issuer");
  EXPECT_EQ(check(R"("iss":"i","aud":"ab","exp":7e9)"), "the token is for another audience");
  EXPECT_EQ(check(R"("iss":"i","exp":7e9)"), "the token is for another audience");
  EXPECT_EQ(check(R"("iss":"i","aud":"a")"), "the token has no expiration time");
  EXPECT_EQ(check(R"("iss":"i","aud":"a","exp":"nan")"), "the token has no expiration time");
  EXPECT_EQ(check(R"("iss":"i","aud":"a","exp":-1e300)"), "the token has expired; request a new one");
  EXPECT_EQ(check(R"("iss":"i","aud":"a","exp":7e9,"nbf":6e9)"), "the token is not valid yet");
  EXPECT_EQ(check(R"("iss":"i","aud":"a","exp":7e9,"sub":"admin")"), "the token is malformed");
  EXPECT_EQ(verdict(*sign_jwt(key, {.subject = "u"}, {.audience = "a"}), key), "the token is for another audience");
  EXPECT_FALSE(verify_jwt(*sign_jwt(key, {}, {}), {key}, {}));
  const std::string late = *sign_jwt(key, {.subject = "u"}, {.lifetime = -60s});
  EXPECT_EQ(verdict(late, key, {.clock_skew = 1h}), "u");
  EXPECT_EQ(verify_jwt(late, {key}, {}).error().detail("reason"), "TOKEN_EXPIRED");
}

TEST(Jwt, rejects_unsigned_confused_and_oversized_tokens) {
  const Key key = *Key::generate();
  const auto text = [](std::string_view header) {
    return base64url_encode(header) + '.' + base64url_encode(R"({"sub":"u","exp":7e9})");
  };
  EXPECT_EQ(verdict(text(R"({"alg":"none"})") + '.', key), "the token is not signed with an accepted algorithm");
  const std::string plain = text(R"({"alg":"ES256"})");
  const std::string valid = plain + '.' + base64url_encode(*key.sign(plain));
  EXPECT_EQ(verdict(valid, key), "u");
  EXPECT_EQ(verdict(valid, key, {.algorithms = {"RS256"}}), "the token is not signed with an accepted algorithm");
  const std::string symmetric = text(R"({"alg":"HS256"})");
  for (const std::string& token : {plain + '.', plain + '.' + base64url_encode(std::string(64, '\0')),
                                   symmetric + '.' + base64url_encode(internal::hmac("SHA256", "", symmetric))}) {
    EXPECT_EQ(verdict(token, key), "the token is not signed by a trusted key");
  }
  EXPECT_EQ(verdict(text(R"({"alg":"ES256","crit":["b64"]})") + '.', key),
            "the token requires an unsupported extension");
  EXPECT_EQ(verdict(*sign_jwt(key, {.subject = std::string(kMaxTokenBytes, 'u')}, {}), key),
            "the token is larger than 16384 bytes");
}

TEST(Key, refuses_weak_keys_and_never_exchanges_secrets_in_a_jwks) {
  EXPECT_FALSE(Key::from_secret(std::string(31, 's')));
  EXPECT_FALSE(Key::from_secret(std::string(32, 's'))->supports("HS512"));
  EXPECT_FALSE(Key::from_secret(*Key::generate()->private_pem()));
  EXPECT_FALSE(Key::from_pem(*Key::generate()->private_pem(), "ES384"));
  EXPECT_EQ(Key::to_jwks({*Key::generate("HS256")}), R"({"keys":[]})");
  const auto reads = [](std::size_t bytes, std::string_view members) {
    return Key::from_jwks(fmt::format(R"({{"keys":[{{"kty":"new"}},{{"n":"{0}","k":"{0}",{1}}}]}})",
                                      base64url_encode(std::string(bytes, '\xff')), members))
        .has_value();
  };
  EXPECT_TRUE(reads(256, R"("kty":"RSA","e":"AQAB")"));
  EXPECT_FALSE(reads(128, R"("kty":"RSA","e":"AQAB")"));
  EXPECT_FALSE(reads(256, R"("kty":"RSA","e":"AQ")"));
  EXPECT_FALSE(reads(256, R"("kty":"RSA","e":"AQAB","use":"enc")"));
  EXPECT_FALSE(reads(256, R"("kty":"oct")"));
  EXPECT_FALSE(reads(256, R"("kty":"EC","crv":"P-256","x":"AQ","y":"AQ")"));
}

TEST(Policy, checks_scopes_roles_subjects_and_nested_claims) {
  const Claims claims = *parse_claims(R"({"client_id":"job","scp":["a b","c"],"realm":{"roles":["x y"]},"paid":true})");
  const Identity caller = *make_identity(claims, {.roles = "realm.roles"});
  EXPECT_EQ(caller.scopes, (Words{"a", "b", "c"}));
  const auto allows = [&](const Policy& policy) {
    return policy.check(caller, {{"me", "job"}, {"other", "x"}}).has_value();
  };
  EXPECT_TRUE(
      allows({.scopes = {"a", "c"}, .roles = {"z", "x y"}, .subjects = {"{me}"}, .claims = {{"paid", {"true"}}}}));
  EXPECT_FALSE(allows({.scopes = {"a", "d"}}));
  EXPECT_FALSE(allows({.roles = {"x"}}));
  EXPECT_FALSE(allows({.subjects = {"{other}", "{missing}"}}));
  EXPECT_FALSE(allows({.claims = {{"paid", {"false"}}}}));
  EXPECT_FALSE(allows({.claims = {{"missing", {""}}}}));
}

bool admits(const Policy& policy, std::string_view claims, const ClaimNames& names = {}) {
  const Identity caller = *make_identity(*parse_claims(fmt::format(R"({{"sub":"u",{}}})", claims)), names);
  // A service that trusts the gateway's headers must come to the same verdict.
  std::vector<std::string> forwarded;
  for (const auto& claim : policy.claims) forwarded.push_back(claim.first);
  http::Headers headers;
  add_identity_headers(headers, caller, forwarded);
  EXPECT_EQ(policy.check(read_identity_headers(headers)).has_value(), policy.check(caller).has_value()) << claims;
  return policy.check(caller).has_value();
}

TEST(Policy, conditions_inside_one_array_hold_for_one_element) {
  const Policy admin{.claims = {{"orgs.id", {"a"}}, {"orgs.role", {"admin"}}}};
  EXPECT_TRUE(admits(admin, R"("orgs":[{"id":"b"},{"id":"a","role":["viewer","admin"]}])"));
  EXPECT_TRUE(admits(admin, R"("orgs":[{"id":"a","role":"viewer"},{"id":"a","role":"admin"}])"));
  EXPECT_TRUE(admits(admin, R"("orgs":{"id":["b","a"],"role":["admin","viewer"]})"));
  EXPECT_FALSE(admits(admin, R"("orgs":[{"id":"b","role":"admin"},{"id":"a","role":"viewer"}])"));
  EXPECT_FALSE(admits(admin, R"("orgs":[{"id":"a"},{"role":"admin"}])"));
  EXPECT_FALSE(admits(admin, R"("orgs":[[{"id":"a"}],[{"role":"admin"}]])"));
  EXPECT_FALSE(admits(admin, R"("[]orgs.id":"1 orgs","orgs":[{"id":"a"},{"role":"admin"}])"));

  constexpr std::string_view kTeams = R"("x":[{"y":1},{"y":2}],"orgs":[
    {"id":"a","teams":[{"name":"red","role":"viewer"},{"name":"blue","role":"lead"}]},
    {"id":"b","teams":[{"name":"red","role":"lead"}]}])";
  const auto leads = [&](const std::string& org, const std::string& team) {
    return admits(
        {.claims = {{"orgs.id", {org}}, {"orgs.teams.name", {team}}, {"orgs.teams.role", {"lead"}}, {"x.y", {"2"}}}},
        kTeams);
  };
  EXPECT_TRUE(leads("a", "blue"));
  EXPECT_TRUE(leads("b", "red"));
  EXPECT_FALSE(leads("a", "red"));
  EXPECT_FALSE(leads("b", "blue"));
}

TEST(Policy, roles_and_scopes_from_an_array_belong_to_their_element) {
  constexpr std::string_view kGrants =
      R"("grants":[{"on":"a","role":"viewer","may":"list read"},{"on":"b","role":"admin","may":["write"]}])";
  const ClaimNames names{.scopes = "grants.may", .roles = "grants.role"};
  EXPECT_TRUE(admits({.scopes = {"write"}, .roles = {"admin"}, .claims = {{"grants.on", {"b"}}}}, kGrants, names));
  EXPECT_TRUE(admits({.scopes = {"list", "read"}, .claims = {{"grants.on", {"a"}}}}, kGrants, names));
  EXPECT_FALSE(admits({.roles = {"admin"}, .claims = {{"grants.on", {"a"}}}}, kGrants, names));
  EXPECT_FALSE(admits({.scopes = {"write"}, .claims = {{"grants.on", {"a"}}}}, kGrants, names));
}

TEST(Policy, a_dotted_name_cannot_add_to_a_nested_claim) {
  const Policy admin{.claims = {{"realm.roles", {"admin"}}}};
  EXPECT_FALSE(admits(admin, R"("realm":{"roles":["viewer"]},"realm.roles":["admin"])"));
  EXPECT_FALSE(admits(admin, R"("realm.roles":["admin"],"realm":{})"));
  EXPECT_TRUE(
      admits({.claims = {{"https://shop.example/roles", {"admin"}}}}, R"("https://shop.example/roles":["admin"])"));
}

TEST(Policy, an_empty_subject_is_nobody) { EXPECT_FALSE(Policy{.subjects = {""}}.check(Identity())); }

TEST(Claims, merging_does_not_mix_two_versions_of_an_array) {
  Claims claims = *parse_claims(R"({"orgs":[{"id":"a"}],"address":{"city":"x"}})");
  internal::merge_claims(claims, *parse_claims(R"({"orgs":[{"role":"admin"},{"id":"a"}],"address":{"zip":"1"}})"));
  EXPECT_EQ(claims, (Claims{{"address.city", {"x"}}, {"address.zip", {"1"}}, {"orgs.id", {"a"}}}));
}

TEST(IdentityHeaders, carry_any_text_and_only_the_listed_claims) {
  Identity identity{.subject = " a\r\nb: 100% ü",
                    .key_id = "k",
                    .scopes = {"orders:read", "%41"},
                    .roles = {"not admin"},
                    .claims = {{"team", {"a&b=c", "d"}}, {"private", {"p"}}}};
  http::Headers headers;
  add_identity_headers(headers, identity, {"team", "absent"});
  for (const auto field : headers) EXPECT_TRUE(http::is_valid_field_value(field.value));
  EXPECT_EQ(headers.get("x-skerry-auth-scopes"), "orders:read %2541");
  identity.claims.erase("private");
  EXPECT_EQ(read_identity_headers(headers), identity);
}

TEST(IdentityCache, is_bounded_and_matches_the_whole_credential_and_version) {
  internal::IdentityCache cache(100'000);
  const auto identity = std::make_shared<const Identity>();
  const std::string signature(64, 's');
  cache.put("a" + signature, identity, system_now() + 1h, 1);
  EXPECT_EQ(cache.find("a" + signature, 1), identity);
  EXPECT_FALSE(cache.find("b" + signature, 1));
  EXPECT_FALSE(cache.find("a" + signature, 2));
  for (int i = 0; i < 10'000; ++i) cache.put(std::to_string(i), identity, system_now() + 1h);
  EXPECT_LT(identity.use_count(), 500);
  EXPECT_TRUE(cache.find("9999"));
  cache.put("expired", identity, system_now() - 1s);
  EXPECT_FALSE(cache.find("expired"));
}

TEST(Seal, opens_only_unchanged_text_with_the_same_secret_and_purpose) {
  const std::string sealed = internal::seal("secret", "session", "user-1");
  EXPECT_EQ(internal::unseal("secret", "session", sealed), "user-1");
  EXPECT_FALSE(internal::base64url_decode(sealed)->contains("user-1"));
  EXPECT_FALSE(internal::unseal("other", "session", sealed));
  EXPECT_FALSE(internal::unseal("secret", "login", sealed));
  for (std::size_t at = 0; at < sealed.size(); ++at) {
    std::string changed = sealed;
    ++changed[at];
    EXPECT_FALSE(internal::unseal("secret", "session", changed));
    EXPECT_FALSE(internal::unseal("secret", "session", sealed.substr(0, at)));
  }
}

}  // namespace

}  // namespace skerry::auth
