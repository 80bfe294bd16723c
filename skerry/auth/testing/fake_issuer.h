// SPDX-License-Identifier: Apache-2.0
//
// An identity provider for tests, which serves whatever documents a test gives it.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <string>

#include "skerry/async/sleep.h"
#include "skerry/auth/jwt.h"
#include "skerry/http/message.h"

namespace skerry::auth {

/// Thread-safe. Its server must be registered with a resolver as "issuer".
class FakeIssuer {
 public:
  static constexpr const char* kUrl = "http://issuer";
  static constexpr const char* kDiscoveryPath = "/.well-known/openid-configuration";

  FakeIssuer() {
    set(kDiscoveryPath, R"({"issuer": "http://issuer", "jwks_uri": "http://issuer/jwks",
      "authorization_endpoint": "http://issuer/authorize", "token_endpoint": "http://issuer/token",
      "userinfo_endpoint": "http://issuer/userinfo"})");
    publish({key});
  }

  /// An empty document is served with status 500.
  void set(const std::string& path, std::string document) {
    const std::lock_guard lock(mutex_);
    documents_[path] = std::move(document);
  }
  void publish(const std::vector<Key>& keys) { set("/jwks", Key::to_jwks(keys)); }
  int calls(const std::string& path) {
    const std::lock_guard lock(mutex_);
    return calls_[path];
  }
  static std::string token(const Key& signer, const Identity& identity = {.subject = "user-1"}) {
    return *sign_jwt(signer, identity, {.issuer = kUrl, .audience = "shop"});
  }

  Task<http::Response> handle(http::Request request) {
    while (hangs) co_await sleep(std::chrono::milliseconds(5));
    const std::lock_guard lock(mutex_);
    ++calls_[request.target];
    const std::string& document = documents_[request.target];
    co_return http::json(document, document.empty() ? 500 : 200);
  }
  http::Handler handler() {
    return [this](http::Request request) { return handle(std::move(request)); };
  }

  const Key key = *Key::generate();
  std::atomic<bool> hangs = false;

 private:
  std::mutex mutex_;
  std::map<std::string, std::string> documents_;
  std::map<std::string, int> calls_;
};

}  // namespace skerry::auth
