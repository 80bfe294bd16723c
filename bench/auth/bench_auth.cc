// SPDX-License-Identifier: Apache-2.0
//
// The cost of authenticating a repeated token and writing the identity headers, against verifying it each time.
#include <chrono>

#include "bench/support/report.h"

#include "skerry/async/runtime.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/auth/jwt_authenticator.h"

namespace skerry::bench {
namespace {

Task<double> nanoseconds_per_token(auth::JwtOptions options, int seconds) {
  constexpr int kBatch = 1000;
  const auth::Identity user{.subject = "user-1", .scopes = {"orders:read", "orders:write"}, .roles = {"buyer"}};
  http::Headers received;
  co_await received.add("authorization", "Bearer " + *auth::sign_jwt(options.keys.front(), user, {}));
  auth::JwtAuthenticator tokens(std::move(options));
  http::Headers forwarded;
  const auto start = std::chrono::steady_clock::now();
  for (std::int64_t count = kBatch;; count += kBatch) {
    for (int i = 0; i < kBatch; ++i) {
      const auth::IdentityPtr identity = co_await tokens.authenticate({&received});
      forwarded.clear();
      auth::add_identity_headers(forwarded, *identity);
    }
    const std::chrono::duration<double, std::nano> elapsed = std::chrono::steady_clock::now() - start;
    if (elapsed >= std::chrono::seconds(seconds)) co_return elapsed.count() / static_cast<double>(count);
  }
}

std::vector<Measurement> measure_tokens(int seconds, int repetitions) {
  const auto measure = [seconds](const auth::JwtOptions& options) {
    return Runtime({.workers = 1}).run([&] { return nanoseconds_per_token(options, seconds); }).value();
  };
  std::vector<Measurement> results;
  for (const std::string algorithm : {"RS256", "ES256"}) {
    const auth::Key key = *auth::Key::generate(algorithm);
    Measurement result{
        .name = "repeated " + algorithm + " token", .unit = "ns", .peer_name = "no cache", .lower_is_better = true};
    for (int i = 0; i < repetitions; ++i) {
      result.ours.push_back(measure({.keys = {key}}));
      result.peer.push_back(measure({.keys = {key}, .max_cache_bytes = 0}));
    }
    results.push_back(std::move(result));
  }
  return results;
}

}  // namespace

}  // namespace skerry::bench

int main(int argc, char** argv) {
  return skerry::bench::run_benchmark("auth", argc, argv, &skerry::bench::measure_tokens);
}
