// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/apply_decrypted.h"

#include "skerry/async/blocking.h"
#include "skerry/base/utf8.h"
#include "skerry/config/secrets.h"

namespace skerry::config::internal {
namespace {

constexpr std::size_t kMaxReasonBytes = 1'024;

Error without_secrets(const Error& error, const std::vector<std::string>& secrets) {
  std::string message = error.message();
  // The JSON mapping quotes what it got, escaped and possibly truncated. A detail that marked the place would
  // reach gRPC clients with every such error, so a test ties this to the mapping's wording.
  if (!secrets.empty()) message = message.substr(0, message.find(", got "));
  for (const std::string& secret : secrets) {
    constexpr std::string_view kMask = "***";
    std::size_t at = 0;
    while (!secret.empty() && (at = message.find(secret, at)) != std::string::npos) {
      message.replace(at, secret.size(), kMask);
      at += kMask.size();
    }
  }
  std::string reason;
  append_valid_utf8(reason, std::string_view(message).substr(0, kMaxReasonBytes));
  return Error(error.code(), std::move(reason));
}

}  // namespace

Task<> apply_decrypted(const std::function<Task<>(std::optional<std::string>)>* apply,
                       std::optional<std::string> document, std::vector<std::string> secrets) {
  if (document && has_secret(*document)) {
    // Read each time, so that keys can be rotated without a restart.
    const Result<KeyRing> keys = co_await blocking([] { return KeyRing::load(); }).result();
    if (!keys) co_await Error(Code::kFailedPrecondition, keys.error().message());
    document = co_await keys->decrypt(*document, &secrets);
  }
  const Result<> applied = co_await (*apply)(std::move(document)).result();
  if (!applied) co_await without_secrets(applied.error(), secrets);
}

}  // namespace skerry::config::internal
