// SPDX-License-Identifier: Apache-2.0
//
// `skerry deploy FILE` prints the Kubernetes manifests of a project. It contacts no cluster. See
// docs/operate/kubernetes.md.
#pragma once

#include "platform/deploy/deploy_options.h"

namespace skerry::cmd {

/// The end of the help.
inline constexpr const char* kDeployNotes = R"(
It contacts no cluster and reads no secret. The exit code is 2, and nothing is printed, if the manifests
would show a secret, lose a database, or have pods that cannot start. The message names the key.

Secrets:
- Each ${NAME} and file:PATH in platform, gateway, telemetry, env, config and command becomes a key of the
  Secret. Other references are expanded at once. A secret in config must not contain a quote or a backslash.
- In a command that is a string, the key of a ${NAME} is optional. Write $NAME for a variable of the image.
- With --env, NAME is the Secret's key of that name, and NAME=file:PATH is the path of that file, mounted
  from the Secret. A command gets these variables only if it has a sidecar.
- A database that is a reference counts as a server, so its pods get no volume.

Pods:
- They run as user 65532, meet the restricted Pod Security Standard, and have two workers unless
  SKERRY_WORKERS is set. They have the port admin and Prometheus's annotations. Programs and sidecars also
  send their logs to the collector, unless OTEL_LOGS_EXPORTER is none.
- The image of a command with a sidecar needs skerry. A command without one gets SIGTERM 5 s after it has
  left its Service, which needs Kubernetes 1.30. With unresponsive_timeout, its health_check is also a
  liveness probe.
- The grace period follows drain_timeout and the routes' deadlines. build, watch, working_directory and
  restart_order do not apply, and depends_on applies only to Jobs.
- A Job runs again when its image or settings change. Keep those of the current release, because new pods
  look them up. To retry a failed Job, delete it and deploy again.
- In gateway, triggers, telemetry and platform, a loopback address with a service's port leads to that
  service. References, and a service's env and config, stay as written.
- To grow a StatefulSet's volume, raise the size in its claim, delete the StatefulSet with --cascade=orphan,
  and deploy again. The dashboard's volume has 1 GiB.
- The dashboard shows one gateway pod, and sets its switches only if both get SKERRY_ADMIN_TOKEN.

A Helm chart takes the values image, images.NAME, imagePullSecrets, and pods.NAME with resources,
nodeSelector, tolerations and replicas. It has no Secrets, and helm uninstall keeps the volumes.

Knative:
- Other services call a Knative service as NAME.NAMESPACE. Routes to it need a path, and it finds the
  client's host in X-Forwarded-Host. Mutual TLS is not available.
- Events need Knative's Kafka components and a default Broker class that stores events. Those that cannot be
  delivered go to the topic knative.dlq. A trigger's headers, mode and reply have no counterpart.)";

/// Prints the manifests to standard output, and notes to standard error. Returns the exit code.
int run_deploy(const platform::DeployOptions& options);

}  // namespace skerry::cmd
