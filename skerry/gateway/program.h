// SPDX-License-Identifier: Apache-2.0
//
// Program is `skerry gateway` with stages of your own. Link skerry::gateway; examples/gateway/README.md has an
// example. A stage is a described struct. Its members are its settings, which a route gives in `stages`, and its
// `Task<http::Response> handle(Exchange) const` passes the request on, responds or fails.
//
// Each route gets its own object, which survives a reload that leaves its settings alone. All workers call it
// concurrently. A `validate()` member can refuse the settings, and with them the configuration.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/gateway/exchange.h"
#include "skerry/gateway/internal/typed_settings.h"

namespace skerry::gateway {

/// Where in the chain a stage runs. Both places precede rewrites, the cache and forwarding.
enum class Place : std::uint8_t {
  kBeforeAuth,  ///< After the checks of address and size, and before the caller is identified.
  kAfterAuth,   ///< After `auth`, `allow` and `limits` have admitted the request.
};

template <class T>
concept Stage = requires(const T& stage, Exchange exchange) {
  { stage.handle(exchange) } -> std::same_as<Task<http::Response>>;
};

namespace internal {

using StageHandler = std::function<Task<http::Response>(Exchange)>;

struct StageType {
  std::string name;
  Place place;
  /// Every scalar of the settings is a string.
  std::function<Result<StageHandler>(boost::json::value settings)> make;
};

template <Stage T>
StageType stage_type(std::string name, Place place) {
  const auto make = [](boost::json::value settings) -> Result<StageHandler> {
    restore_types<T>(settings);
    Result<T> read = from_json<T>(settings, {.unknown_fields = UnknownFields::kReject});
    if (!read) return fail(std::move(read));
    return [stage = std::make_shared<const T>(*std::move(read))](Exchange exchange) { return stage->handle(exchange); };
  };
  return {std::move(name), place, make};
}

}  // namespace internal

class Program {
 public:
  /// Lets routes use T under this name, with its settings or `true` for the defaults.
  /// Stages in the same place run in the order in which they are added.
  template <Stage T>
  Program& add(std::string name, Place place = Place::kAfterAuth) {
    types_.push_back(internal::stage_type<T>(std::move(name), place));
    return *this;
  }

  /// Takes the arguments of `skerry gateway`, including `check` and `explain`, and returns the exit code.
  int run(int argc, char** argv) const;

 private:
  std::vector<internal::StageType> types_;
};

}  // namespace skerry::gateway
