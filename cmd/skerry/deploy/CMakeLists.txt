skerry_library(cmd_deploy
  SRCS deploy_command.cc keda_manifests.cc knative_manifests.cc manifest_text.cc plan.cc platform_manifests.cc pod.cc
       secret_references.cc service_manifests.cc pod_checks.cc storage.cc
  DEPS skerry::cmd
  TESTS manifest_text_test.cc)
