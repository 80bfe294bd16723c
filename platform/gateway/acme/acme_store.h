// SPDX-License-Identifier: Apache-2.0
//
// An AcmeStore holds what the gateways of one site share: the account's key, the certificates, the latest failures and
// the challenge in progress. Each ACME server has its own part, so that a staging certificate is not kept for real use.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/gateway/acme/acme_settings.h"
#include "skerry/async/task.h"

namespace skerry::etcd {
class Client;
}

namespace skerry::platform::gateway {

class AcmeStore {
 public:
  virtual ~AcmeStore() = default;

  /// Empty if there is no such entry.
  virtual Task<std::string> get(std::string name) = 0;
  virtual Task<> put(std::string name, std::string value) = 0;
  /// Waits until no other gateway is within this call. The lock ends with its holder's process.
  virtual Task<> exclusively(std::function<Task<>()> work) = 0;
};

/// In `storage`.
std::shared_ptr<AcmeStore> make_folder_store(const AcmeSettings& settings);
/// Like that store's get(), but blocks.
Result<std::string> read_stored_file(const AcmeSettings& settings, const std::string& name);
/// The readable entries of that name from every ACME server in `storage`, except staging servers. Blocks.
std::vector<std::string> read_files_of_all_servers(const AcmeSettings& settings, const std::string& name);

/// Encrypts its entries with `shared_secret`, because services can read the registry.
std::shared_ptr<AcmeStore> make_registry_store(const AcmeSettings& settings,
                                               std::shared_ptr<skerry::etcd::Client> registry);

}  // namespace skerry::platform::gateway
