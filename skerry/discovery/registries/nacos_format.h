// SPDX-License-Identifier: Apache-2.0
//
// Converts between instances and the hosts and documents of Nacos. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "skerry/discovery/registries/flat_metadata.h"
#include "skerry/nacos/internal/documents.h"
#include "skerry/nacos/internal/naming.h"

namespace skerry::discovery {

/// The document with the drains, weights, policies and heartbeats: a JSON object with the keys that etcd would hold.
nacos::DocumentName nacos_settings_name(const nacos::Settings& settings);
Result<TextMap> parse_nacos_settings(const nacos::Document& document);

struct NacosEntry {
  nacos::Host host;
  /// The metadata that Nacos has no room for, as a document; usually empty.
  std::string overflow = {};
};

/// `overrides` are the operators' settings, which the host's weight shows to callers that do not read them.
Result<NacosEntry> nacos_entry(const Instance& instance, const nacos::Settings& settings, const TextMap& overrides);
/// The document for NacosEntry::overflow. It is named after its content, so equal instances share it.
std::optional<nacos::DocumentName> nacos_overflow_name(const nacos::Host& host, const nacos::Settings& settings);

/// Nacos's console pins a copy of all metadata to an address, and Nacos lays it over that of each later process there.
/// Whether `listed` is such a copy from another process than that of `own`.
bool has_pinned_metadata(const nacos::Host& listed, const nacos::Host& own);
/// Repeats the values that `pinned` hides under a key of this process's own, as far as there is room.
void add_correction(nacos::Host& own, const TextMap& pinned);
/// The metadata as the newest process has registered it. The functions here apply it by themselves.
TextMap corrected_metadata(const nacos::Host& host);

/// The instance need not be valid. Its weight is that of the host times `scale`.
Instance nacos_instance(const std::string& service, const nacos::Host& host, const std::string& overflow, double scale);
/// The instances of the called clusters, with their weights scaled to whole numbers.
std::vector<Instance> nacos_instances(const nacos::ServiceHosts& service, const nacos::Settings& settings,
                                      const nacos::Documents& documents);

}  // namespace skerry::discovery
