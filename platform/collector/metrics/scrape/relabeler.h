// SPDX-License-Identifier: Apache-2.0
//
// Relabeler applies a list of Prometheus's relabelling rules to a target or a series.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "platform/collector/metrics/labels.h"
#include "platform/collector/relabel_settings.h"

namespace skerry::platform::collector {

/// Thread-safe.
class Relabeler {
 public:
  /// Fails with INVALID_ARGUMENT for a rule that the project file would refuse.
  static Result<Relabeler> make(std::span<const RelabelRule> rules);

  /// Returns false if a rule drops the labels, or none is left.
  bool apply(Labels& labels) const;

 private:
  struct Step {
    RelabelRule rule;
    std::shared_ptr<const re2::RE2> regex;

    bool apply(Labels& labels) const;
    void apply_to_names(Labels& labels) const;
  };

  std::vector<Step> steps_;
};

}  // namespace skerry::platform::collector
