// SPDX-License-Identifier: Apache-2.0
//
// Decides where each service keeps its data in the cluster, and refuses the places that a pod takes with it.
#pragma once

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

/// Whether the service may keep an SQLite file. Nothing tells whether a program uses its database, so each one
/// without a server is taken to keep an SQLite file.
bool keeps_files(const Plan& plan, const ServiceEntry& service);
/// Whether the service's pods have a persistent volume at /data.
bool has_volume(const Plan& plan, const ServiceEntry& service);

/// Fails with INVALID_ARGUMENT if data would be lost. Notes the Secret's keys that must hold a PostgreSQL URL.
Result<> check_storage(Plan& plan);

}  // namespace skerry::platform::deploy
