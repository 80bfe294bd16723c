// SPDX-License-Identifier: Apache-2.0
//
// The parts of a project's manifests. Each function adds to the plan.
#pragma once

#include "platform/deploy/plan.h"
#include "platform/deploy/pod.h"

namespace skerry::platform::deploy {

/// Reads the project and adds all parts. Fails like Plan::read.
Result<Plan> plan_manifests(const DeployOptions& options);

/// The `gateway` section as its pods get it. Adds only warnings.
json::value gateway_section(Plan& plan);
/// The gateway, and the embedded servers that the project file does not replace.
void add_platform(Plan& plan);
/// The cert-manager objects for mutual TLS.
void add_certificates(Plan& plan);
/// For each service a Deployment with its Service, a Knative Service or a Job. A Job precedes the pods that wait for
/// it.
void add_services(Plan& plan);
/// The service accounts, roles and network policies of the pods that the plan has so far.
void add_access_rules(Plan& plan);
/// The KEDA objects for a service with `scale`, and the variables that they read from `pod`. Returns false, after a
/// warning, if KEDA cannot scale the service.
bool add_keda_scaling(Plan& plan, const ServiceEntry& service, std::uint32_t max, Pod& pod);
void add_knative_service(Plan& plan, const ServiceEntry& service, Pod& pod);
/// The Knative Brokers, KafkaSources and Triggers that deliver events.
void add_knative_events(Plan& plan);

}  // namespace skerry::platform::deploy
