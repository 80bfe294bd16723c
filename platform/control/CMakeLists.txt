skerry_library(platform_control
  SRCS broker_access.cc change_note.cc dashboard_client.cc host_receiver.cc project_client.cc release_client.cc
       targets.cc
  DEPS skerry::platform_dev skerry::discovery skerry::etcd skerry::kafka
  PRIVATE_DEPS skerry::auth
  TESTS targets_test.cc
  TEST_DEPS skerry::disk)
