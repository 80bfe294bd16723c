// SPDX-License-Identifier: Apache-2.0
//
// FollowingPoster holds the settings of a receiver with their JsonPoster, and renews both when a secret's file changes.
#pragma once

#include <boost/describe/members.hpp>
#include <boost/mp11/algorithm.hpp>

#include <concepts>
#include <functional>
#include <optional>
#include <utility>

#include "platform/collector/alerts/receivers/json_poster.h"
#include "skerry/async/blocking.h"

namespace skerry::platform::collector::alerts {

/// Calls Secret::reread() throughout a described struct, and returns whether any secret has changed. Blocks.
template <class T>
bool reread_secrets(T& settings) {
  bool changed = false;
  if constexpr (std::same_as<T, Secret>) {
    changed = settings.reread();
  } else if constexpr (boost::describe::has_describe_members<T>::value) {
    boost::mp11::mp_for_each<boost::describe::describe_members<T, boost::describe::mod_public>>(
        [&](auto member) { changed = reread_secrets(settings.*member.pointer) || changed; });
  }
  return changed;
}

/// For one task at a time.
template <class Settings>
class FollowingPoster {
 public:
  using Make = std::function<Result<JsonPoster>(const Settings&)>;

  /// Blocks.
  FollowingPoster(Settings settings, Make make)
      : settings_(std::move(settings)), make_(std::move(make)), poster_(make_(settings_)) {}

  const Settings& settings() const { return settings_; }
  const Result<JsonPoster>& poster() const { return poster_; }

  /// Reads the files again. Fails while they hold something invalid.
  Task<JsonPoster> current() {
    std::optional<Result<JsonPoster>> renewed;
    co_await blocking([&] {
      if (reread_secrets(settings_) || !poster_) renewed = renew();
    });
    if (renewed) poster_ = *std::move(renewed);
    if (!poster_) co_return Error::failed_precondition("a secret's file has changed: {}", poster_.error().message());
    co_return *poster_;
  }

 private:
  Result<JsonPoster> renew() const {
    Result<> valid = settings_.validate();
    if (valid) valid = settings_.http_config.validate();
    if (!valid) return fail(std::move(valid));
    return make_(settings_);
  }

  Settings settings_;
  Make make_;
  Result<JsonPoster> poster_;
};

}  // namespace skerry::platform::collector::alerts
