// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/api.h"

#include "skerry/auth/jwt_authenticator.h"
#include "skerry/http/error_format.h"

namespace conduit {

using Errors = Keyed<"errors", std::map<std::string, std::vector<std::string>>>;

Result<auth::Key> set_up_api(Service& app) {
  const auto errors_of = [](const Error& error) { return Errors{http::messages_by_field(error, "body")}; };
  app.routes().format_errors(http::error_format(errors_of, {.invalid_status = 422}));

  auth::JwtOptions tokens{.rules = {.issuer = kIssuer}, .source = {.scheme = "Token"}};
  auto key = auth::Key::from_secret(app.flag("--secret", "", "The secret that signs tokens", "CONDUIT_SECRET"));
  if (key) {
    tokens.keys = {*key};
  } else {
    app.refuse_to_start(Error::invalid_argument("set CONDUIT_SECRET to 32 or more random bytes"));
  }
  app.routes().use(auth::Guard(std::make_shared<auth::JwtAuthenticator>(tokens)).identify());
  return key;
}

}  // namespace conduit
