// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/signed_in.h"

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/test_callers.h"
#include "skerry/base/json.h"

namespace skerry::testing {
namespace {

constexpr std::string_view kTestCallerHeader = "x-skerry-test-caller";

struct SealedIdentity : auth::Identity {};
BOOST_DESCRIBE_STRUCT(SealedIdentity, (), (subject, key_id, scopes, roles, claims))

const std::string& process_secret() {
  static const std::string kSecret = auth::internal::random_bytes();
  return kSecret;
}

auth::IdentityPtr read_test_caller(const http::Headers& headers) {
  const std::optional<std::string> text =
      auth::internal::unseal(process_secret(), kTestCallerHeader, headers.get(kTestCallerHeader).value_or(""));
  if (!text) return nullptr;
  return std::make_shared<const SealedIdentity>(parse_json<SealedIdentity>(*text).value());
}

}  // namespace

TestHeaders signed_in(const auth::Identity& identity) {
  auth::internal::test_caller_reader = read_test_caller;
  const std::string text = to_json(SealedIdentity{identity});
  return {{kTestCallerHeader, auth::internal::seal(process_secret(), kTestCallerHeader, text)}};
}

}  // namespace skerry::testing
