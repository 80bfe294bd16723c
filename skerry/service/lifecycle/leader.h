// SPDX-License-Identifier: Apache-2.0
//
// The election behind Service::lead.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "skerry/etcd/client.h"

namespace skerry::internal {

struct Candidacy {
  std::shared_ptr<etcd::Client> client;
  std::string service;
  std::string role;
  std::string instance;
  std::function<Task<>(std::int64_t token)> task;
};

/// Runs the task in each term, until cancelled. Outlasts an outage of etcd, but fails if the task does or etcd refuses.
Task<> campaign(Candidacy candidacy);

}  // namespace skerry::internal
