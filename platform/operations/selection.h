// SPDX-License-Identifier: Apache-2.0
//
// The body of a request that changes dead letters, failed tasks or sagas. It names them, or says explicitly that it
// means all, so that an empty list changes nothing.
#pragma once

#include <string>
#include <vector>

#include "platform/operations/listing.h"
#include "skerry/base/json.h"

namespace skerry::platform {

struct Selection {
  std::vector<std::string> ids = {};
  bool all = false;

  Result<> validate() const {
    if (ids.empty() != all) return fail(invalid_field("ids", "expected either a list of IDs or \"all\": true"));
    if (ids.size() > kMaxListed) return fail(invalid_field("ids", fmt::format("expected at most {}", kMaxListed)));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(Selection, (), (ids, all))

}  // namespace skerry::platform
