// SPDX-License-Identifier: Apache-2.0
//
// The view of the registry for a gateway that runs on its own.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/discovery/directory.h"
#include "skerry/net/tls.h"

namespace skerry::platform {

/// Belongs to one worker.
class GatewayRegistry {
 public:
  struct Options {
    std::string url;
    /// Where the URL came from, for errors.
    std::string flag;
    std::string cache_file;
    std::shared_ptr<net::TlsClient> upstream_tls;
  };

  GatewayRegistry(std::shared_ptr<discovery::Registry> registry, Options options);

  const std::shared_ptr<discovery::Directory>& directory() const { return directory_; }
  /// True from the first listing on. During a later outage the last known instances are used.
  const Live<bool>& listed() const { return listed_; }
  /// Waits until the registry has been listed or found unreachable.
  auto first_contact() { return contacted_.wait(); }
  /// Follows the registry until cancelled or refused.
  Task<> run();

 private:
  void on_connection(const Result<>& state);

  const Options options_;
  const std::function<void(const Result<>&)> log_outages_;
  const std::shared_ptr<discovery::Directory> directory_;
  const Live<bool> listed_{false};
  Event contacted_;
};

}  // namespace skerry::platform
