// SPDX-License-Identifier: Apache-2.0
//
// One entry of `relabel_configs` or `metric_relabel_configs`, with Prometheus's keys and defaults.
#pragma once

#include <boost/describe/enum.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace re2 {
class RE2;
}

namespace skerry::platform::collector {

enum class RelabelAction : std::uint8_t {
  kReplace,
  kKeep,
  kDrop,
  kKeepequal,
  kDropequal,
  kHashmod,
  kLabelmap,
  kLabeldrop,
  kLabelkeep,
  kLowercase,
  kUppercase,
};
BOOST_DESCRIBE_ENUM(RelabelAction, kReplace, kKeep, kDrop, kKeepequal, kDropequal, kHashmod, kLabelmap, kLabeldrop,
                    kLabelkeep, kLowercase, kUppercase)

struct RelabelRule {
  RelabelAction action = RelabelAction::kReplace;
  std::vector<std::string> source_labels = {};
  std::string separator = ";";
  std::string regex = "(.*)";
  std::string target_label = {};
  std::string replacement = "$1";
  std::uint64_t modulus = 0;

  Result<std::shared_ptr<const re2::RE2>> compile() const;
  void declare(Fields& fields);
  Result<> validate() const;
};

}  // namespace skerry::platform::collector
