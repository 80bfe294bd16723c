// SPDX-License-Identifier: Apache-2.0
//
// What both services share: tokens, the error format, and the rules for text.
#pragma once

#include "skerry/auth/caller.h"
#include "skerry/auth/key.h"
#include "skerry/base/model.h"
#include "skerry/service/service.h"

namespace conduit {

using namespace skerry;

inline constexpr auto kIssuer = "conduit";

constexpr auto text_field(auto member, std::size_t min, std::size_t max) {
  return field(member).length(min, max).without_nul();
}

/// The rules for a user name or a slug, which appear in paths.
inline constexpr auto kNameRules = [](auto text) { return text.length(1, 100).pattern("[A-Za-z0-9_-]+"); };
constexpr auto name_field(auto member) { return kNameRules(field(member)); }

struct Profile {
  std::string username;
  std::optional<std::string> bio, image;
  bool following = false;
  static constexpr auto kJsonNulls = JsonNulls::kWrite;
};
BOOST_DESCRIBE_STRUCT(Profile, (), (username, bio, image, following))

/// The caller of a route that strangers may use too. A stranger's ID is empty, and matches no row.
using Viewer = std::optional<auth::Caller>;
inline std::string id_of(const Viewer& viewer) { return viewer ? viewer->subject() : ""; }

/// Call this before adding routes. Returns the key of the tokens; without one, the service does not start.
Result<auth::Key> set_up_api(Service& app);

}  // namespace conduit
