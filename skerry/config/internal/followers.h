// SPDX-License-Identifier: Apache-2.0
//
// Lists the running instances of all documents with one request, including documents that do not exist yet. Link
// skerry::config_store.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/config/gray_release.h"
#include "skerry/etcd/client.h"

namespace skerry::config::internal {

/// By document name, such as "public/shop/order".
using Followers = std::map<std::string, std::vector<InstanceStatus>>;

Task<Followers> read_followers(std::shared_ptr<etcd::Client> client);

}  // namespace skerry::config::internal
