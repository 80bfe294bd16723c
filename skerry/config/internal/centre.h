// SPDX-License-Identifier: Apache-2.0
//
// A configuration centre other than etcd, as the URL in SKERRY_CONFIG selects it. See
// docs/build/configuration-centres.md. A centre only reads and writes documents, and says when to read again;
// follow_in_centre() does the rest for all.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/config/config_key.h"
#include "skerry/config/document.h"
#include "skerry/config/internal/reader.h"

namespace skerry::config::internal {

inline constexpr const char* kCentreVariable = "SKERRY_CONFIG";

struct CentreDocument {
  /// In the centre's own terms, such as "config/order.yaml".
  std::string name;
  Document document;
  /// The condition for overwriting it; empty if it is new or the centre has no conditions.
  std::string revision = {};
  bool is_gray = false;
  friend bool operator==(const CentreDocument&, const CentreDocument&) = default;
};

/// What one key stands for: usually one document or none, but order.yaml and order.properties may both exist. The
/// weakest comes first.
using CentreLayer = std::vector<CentreDocument>;

/// Must outlive its tasks, which share a worker.
class Centre {
 public:
  virtual ~Centre() = default;
  Centre(const Centre&) = delete;
  Centre& operator=(const Centre&) = delete;

  /// For messages, such as "Nacos".
  std::string_view title() const { return title_; }
  std::chrono::milliseconds poll_interval() const { return poll_interval_; }
  /// How long a change must stay the same before it counts as complete.
  virtual std::chrono::milliseconds settle_delay() const { return {}; }
  virtual bool decrypts_secrets() const { return false; }

  /// The keys whose documents make up that of `key`, the weakest first. `has_fields` is false for a text.
  virtual std::vector<ConfigKey> layers_of(const ConfigKey& key, bool has_fields, const Reader& reader) const;
  virtual Task<CentreLayer> read(ConfigKey key) = 0;
  /// Reads for a service, while run() runs.
  virtual Task<std::vector<CentreLayer>> read_layers(std::vector<ConfigKey> keys, bool has_fields);
  /// Calls refresh() and note_gap() until cancelled, or returns if the centre is only polled.
  virtual Task<> run();

  /// These fail with UNIMPLEMENTED where the centre does not allow them.
  virtual Task<std::vector<ConfigKey>> list();
  /// A new document has no name yet. Returns the name. ABORTED if the revision is out of date.
  virtual Task<std::string> write(ConfigKey key, CentreDocument document);
  virtual Task<> remove(ConfigKey key, CentreDocument document);

  /// Makes the followers read again.
  void refresh() { refreshes_.set(true); }
  Live<bool>::Watcher watch() const { return refreshes_.watch(); }
  /// Grows whenever the centre may have lost its data unseen.
  std::uint64_t gaps() const { return gaps_; }

 protected:
  Centre(std::string_view title, std::chrono::milliseconds poll_interval)
      : title_(title), poll_interval_(poll_interval) {}
  void note_gap() { ++gaps_; }

 private:
  const std::string_view title_;
  const std::chrono::milliseconds poll_interval_;
  const Live<bool> refreshes_{false};
  std::uint64_t gaps_ = 0;
};

}  // namespace skerry::config::internal
