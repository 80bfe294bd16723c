// SPDX-License-Identifier: Apache-2.0
//
// Turns the collector's symptoms into problems. One fault makes all callers above it suffer too, so operations with the
// same cause become one problem, named after the outermost. The servers' own counters add the services that fail
// without sending spans.
#pragma once

#include <map>
#include <string>

#include "platform/dashboard/api/query_proxy.h"
#include "platform/dashboard/overview/overview.h"
#include "platform/watch/symptom_report.h"

namespace skerry::platform::dashboard {

struct CountedFailures {
  double share = 0;
  bool lasts = false;
};

struct Symptoms {
  SymptomReport traced = {};
  /// By service, from its metrics.
  std::map<std::string, CountedFailures> counted = {};
};

/// A server without the collector's analyses has only counted failures.
Task<Symptoms> read_symptoms(QueryProxy* query);
/// Adds problems, their evidence, and the services that only their spans show. The services of `facts` tell a peer of
/// the system from an outside one. Pure.
void add_symptoms(Symptoms symptoms, OverviewFacts& facts);

}  // namespace skerry::platform::dashboard
