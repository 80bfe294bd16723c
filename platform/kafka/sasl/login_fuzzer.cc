// SPDX-License-Identifier: Apache-2.0
//
// Takes arbitrary bytes as the lines of a login: the mechanism, then the client's messages. Parsing must stay in
// bounds, and no input may log in, because the only password is random.
#include <cstdint>
#include <string_view>

#include "platform/kafka/sasl/login.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::kafka::sasl;
  static const Credential credential =
      credential_from(Scram::kSha256, skerry::auth::internal::random_bytes(), "salt", 1);
  Login login([](const std::string&) { return std::vector{credential}; }, true, "server");
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(line.size() < rest.size() ? line.size() + 1 : line.size());
    if (login.state() == Login::State::kNew) {
      (void)login.choose(line);
    } else {
      (void)login.step(line);
    }
    SKERRY_CHECK(login.state() != Login::State::kDone, "nobody logs in without the password");
  }
  return 0;
}
