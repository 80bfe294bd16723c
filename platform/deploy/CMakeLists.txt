skerry_library(platform_deploy
  SRCS keda_manifests.cc knative_manifests.cc manifest_text.cc plan.cc platform_manifests.cc pod.cc pod_checks.cc
       secret_references.cc service_manifests.cc stop_times.cc storage.cc local_urls.cc access_manifests.cc
       env_secrets.cc helm_chart.cc job_wait.cc manifests.cc literal_secrets.cc
  DEPS skerry::platform_gateway skerry::platform_hosting skerry::platform_project skerry::platform_settings
       skerry::platform_check skerry::platform_sidecar skerry::platform_supervisor
  PRIVATE_DEPS skerry_re2 skerry::sql
  TESTS job_wait_test.cc manifest_text_test.cc literal_secrets_test.cc)
