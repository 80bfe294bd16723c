// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/routing/informants.h"

#include <algorithm>
#include <utility>

namespace skerry::redis::internal {

Informants::Informants(std::vector<net::HostPort> seeds)
    : seeds_(std::move(seeds)), order_(seeds_.begin(), seeds_.end()) {}

void Informants::learn(std::set<net::HostPort> servers) {
  servers.insert(seeds_.begin(), seeds_.end());
  order_.assign(servers.begin(), servers.end());
}

void Informants::prefer(const net::HostPort& server) {
  std::erase(order_, server);
  order_.push_front(server);
}

void Informants::begin_round(std::uint64_t random) {
  seeks_second_opinion_ = doubted_.has_value();
  if (const std::optional<net::HostPort> doubted = std::exchange(doubted_, std::nullopt)) {
    // More nodes may be cut off, so no fixed one comes first.
    std::ranges::rotate(order_, order_.begin() + static_cast<std::ptrdiff_t>(random % order_.size()));
    std::erase(order_, *doubted);
    order_.push_back(*doubted);
  }
  left_in_round_ = order_.size();
}

std::optional<Informants::Question> Informants::next() {
  if (left_in_round_ == 0) return std::nullopt;
  --left_in_round_;
  // Rotating first keeps a caller with a short deadline from asking the same silent server every time.
  std::ranges::rotate(order_, order_.begin() + 1);
  return Question{order_.back(), seeks_second_opinion_ && left_in_round_ > 0};
}

std::vector<Informants::CrossCheck> Informants::begin_cross_checks(const net::HostPort& answered) {
  std::vector<CrossCheck> checks;
  for (const net::HostPort& sentinel : seeds_) {
    if (sentinel == answered || !checking_.insert(sentinel).second) continue;
    checks.push_back({.sentinel = sentinel, .is_awaited = failing_.erase(sentinel) == 0});
  }
  return checks;
}

void Informants::end_cross_check(const net::HostPort& sentinel, bool failed) {
  checking_.erase(sentinel);
  if (failed) failing_.insert(sentinel);
}

}  // namespace skerry::redis::internal
