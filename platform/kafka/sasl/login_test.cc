// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/sasl/login.h"

#include <gtest/gtest.h>

#include "platform/kafka/protocol/errors.h"
#include "platform/kafka/testing/scram_client.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::kafka::sasl {
namespace {

using namespace std::string_literals;
using protocol::ErrorCode;
using State = Login::State;

// The example of RFC 7677, section 3.
constexpr std::string_view kClientFirst = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr std::string_view kServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr std::string_view kClientFinal =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

std::vector<Credential> find_pencil(const std::string& user) {
  if (user != "user" && user != "a,b=c") return {};
  const std::string salt = *base64_decode("W22ZaJ0SNY7soEsUEjb6gQ==");
  return {credential_from(Scram::kSha256, salt_password(Scram::kSha256, "pencil", salt, 4096), salt, 4096)};
}

Login begun(std::string_view mechanism, std::string nonce = {}) {
  Login login(find_pencil, true, std::move(nonce));
  EXPECT_TRUE(login.choose(mechanism));
  return login;
}

Result<std::string> scram_login(Scram mechanism, const std::string& escaped_user, std::string_view password) {
  Login login = begun(name_of(mechanism));
  const std::string first = "n=" + escaped_user + ",r=client";
  return login.step(client_final(mechanism, password, first, login.step("n,," + first).value()));
}

TEST(SaslLogin, follows_the_example_of_rfc_7677) {
  Login login = begun("SCRAM-SHA-256", std::string(kServerNonce));
  EXPECT_EQ(login.step(kClientFirst),
            "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  EXPECT_EQ(login.state(), State::kChallenged);
  EXPECT_EQ(login.step(kClientFinal), "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_EQ(login.state(), State::kDone);
  EXPECT_EQ(login.user(), "user");
}

TEST(SaslLogin, refuses_the_messages_of_an_earlier_exchange) {
  Login login = begun("SCRAM-SHA-256");
  ASSERT_TRUE(login.step(kClientFirst));
  EXPECT_FALSE(login.step(kClientFinal));
  EXPECT_EQ(login.state(), State::kFailed);
  EXPECT_FALSE(login.choose("SCRAM-SHA-256")) << "there is no second attempt";
}

TEST(SaslLogin, gives_one_error_for_a_wrong_password_an_unknown_user_and_a_missing_mechanism) {
  EXPECT_TRUE(scram_login(Scram::kSha256, "a=2Cb=3Dc", "pencil"));
  const Error wrong = scram_login(Scram::kSha256, "user", "pen").error();
  EXPECT_TRUE(protocol::is_kafka_error(wrong, ErrorCode::kSaslAuthenticationFailed));
  EXPECT_EQ(scram_login(Scram::kSha256, "nobody", "pencil").error().message(), wrong.message());
  EXPECT_EQ(scram_login(Scram::kSha512, "user", "pencil").error().message(), wrong.message());
  const auto challenge = [] { return begun("SCRAM-SHA-256", "fixed").step("n,,n=nobody,r=client").value(); };
  EXPECT_EQ(challenge(), challenge());
}

TEST(SaslLogin, refuses_malformed_messages) {
  for (const std::string_view first : {"", "n", "n,,", "n,,n=user", "n,,n=,r=x", "n,,n=us=er,r=x", "n,,m=1,n=user,r=x",
                                       "p=tls-unique,,n=user,r=x", "x,,n=user,r=x", "n,a=other,n=user,r=x"})
    EXPECT_FALSE(begun("SCRAM-SHA-256").step(first)) << first;
  for (const std::string_view last : {"", "c=biws,r=cs", "c=biws,r=cs,p=", "c=biws,r=cs,p=AAAA", ",p=!"}) {
    Login login = begun("SCRAM-SHA-256", "s");
    ASSERT_TRUE(login.step("n,,n=user,r=c"));
    EXPECT_FALSE(login.step(last)) << last;
  }
  EXPECT_FALSE(Login(find_pencil, true).step(kClientFirst)) << "no mechanism was chosen";
}

TEST(SaslLogin, offers_plain_only_on_an_encrypted_connection) {
  Login open(find_pencil, false);
  EXPECT_EQ(open.mechanisms(), (std::vector<std::string>{"SCRAM-SHA-256", "SCRAM-SHA-512"}));
  EXPECT_TRUE(protocol::is_kafka_error(open.choose("PLAIN").error(), ErrorCode::kUnsupportedSaslMechanism));
  EXPECT_TRUE(begun("PLAIN").step("\0user\0pencil"s));
  EXPECT_TRUE(begun("PLAIN").step("user\0user\0pencil"s));
  for (const std::string& wrong : {"\0user\0pen"s, "\0user\0"s, "\0nobody\0"s, "other\0user\0pencil"s, "user\0pencil"s})
    EXPECT_FALSE(begun("PLAIN").step(wrong));
}

}  // namespace
}  // namespace skerry::platform::kafka::sasl
