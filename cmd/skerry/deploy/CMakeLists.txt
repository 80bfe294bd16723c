skerry_library(cmd_deploy
  SRCS deploy_command.cc keda_manifests.cc knative_manifests.cc manifest_text.cc plan.cc platform_manifests.cc pod.cc
       secret_references.cc service_manifests.cc pod_checks.cc stop_times.cc storage.cc
  DEPS skerry::cmd skerry::cmd_sidecar
  TESTS manifest_text_test.cc)
