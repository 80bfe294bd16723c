// SPDX-License-Identifier: Apache-2.0
//
// DocumentState is what all values of one document share while it is read.
#pragma once

#include <boost/json/value.hpp>

#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform {

struct DeferredValue {
  std::string path;
  bool is_secret = false;
};

struct DocumentState {
  boost::json::value root;
  /// The source, if it is YAML.
  std::string yaml;
  /// See SettingValue::holding().
  std::deque<boost::json::value> derived;
  /// A value is expanded only once, because it may refer to a pipe.
  std::map<const boost::json::value*, Result<std::string>> expansions;
  std::vector<Error> mistakes;
  std::vector<std::string> warnings;
  std::set<std::string> warned;
  /// The paths of the values that were refused or deferred.
  std::set<std::string> unsound;
  std::size_t refusals = 0;
  std::vector<DeferredValue> deferrals;
};

}  // namespace skerry::platform
