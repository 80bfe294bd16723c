// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/internal/seed_range.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string_view>

#include "skerry/base/check.h"

namespace skerry::sim {
namespace {

// Sanitizers make each seed an order of magnitude slower.
#if defined(SKERRY_SANITIZED)
constexpr std::uint64_t kSeedsPerSanitized = 20;
#else
constexpr std::uint64_t kSeedsPerSanitized = 1;
#endif

constexpr std::array kFatalSignals{SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGTERM};

// Formatted in advance, because the signal handler may only write.
std::array<char, 80> notice{};
std::array<struct sigaction, kFatalSignals.size()> former_actions{};

std::optional<std::uint64_t> number_from_environment(const char* name) {
  const char* text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nobody changes the environment
  if (text == nullptr) return std::nullopt;
  const std::string_view digits = text;
  std::uint64_t number = 0;
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  SKERRY_CHECK(code == std::errc() && end == digits.data() + digits.size(),
               "SKERRY_SEED and SKERRY_SEED_FACTOR must be unsigned integers");
  return number;
}

void restore_actions() {
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i) ::sigaction(kFatalSignals[i], &former_actions[i], nullptr);
}

// Chains to the previous handler: the signal is delivered again when this returns.
void tell_seed(int signal) {
  [[maybe_unused]] const auto ignored = ::write(STDERR_FILENO, notice.data(), std::string_view(notice.data()).size());
  restore_actions();
  ::raise(signal);
}

}  // namespace

SeedRange seeds_to_run(std::uint64_t count) {
  if (const auto seed = number_from_environment("SKERRY_SEED")) return {*seed, *seed + 1};
  count = std::max<std::uint64_t>(count / kSeedsPerSanitized, 1);
  return {1, 1 + count * number_from_environment("SKERRY_SEED_FACTOR").value_or(1)};
}

SeedNotice::SeedNotice(std::uint64_t seed) {
  std::snprintf(notice.data(), notice.size(), "the simulation crashed: SKERRY_SEED=%llu\n",
                static_cast<unsigned long long>(seed));
  struct sigaction action{};
  action.sa_handler = &tell_seed;
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i) ::sigaction(kFatalSignals[i], &action, &former_actions[i]);
}

SeedNotice::~SeedNotice() { restore_actions(); }

}  // namespace skerry::sim
