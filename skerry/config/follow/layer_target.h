// SPDX-License-Identifier: Apache-2.0
//
// Merges layers and hands the result to SubscriptionOptions::apply.
#pragma once

#include <boost/json/value.hpp>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "skerry/config/internal/reader.h"
#include "skerry/config/subscription.h"

namespace skerry::config::internal {

class LayerTarget {
 public:
  /// `reader` must outlive this object.
  LayerTarget(const Reader& reader, const SubscriptionOptions& options);

  const boost::json::value& schema() const { return schema_; }
  /// False for a text, such as a template.
  bool has_fields() const { return has_fields_; }
  /// Takes served forms, the weakest first. Does nothing if the result is in effect, unless
  /// SubscriptionOptions::is_layer is set. One call at a time.
  Task<> apply(std::vector<std::string> layers);

 private:
  const Reader& reader_;
  const std::string name_;
  const std::function<Task<>(std::optional<std::string>)> apply_;
  const boost::json::value schema_;
  const bool has_fields_;
  const bool is_layer_;
  bool has_applied_ = false;
  std::optional<std::string> applied_;
};

std::filesystem::path copy_path(const std::filesystem::path& folder, const ConfigKey& key);

}  // namespace skerry::config::internal
