skerry_library(platform_dev
  SRCS dev_finder.cc dev_session.cc disk_problems.cc platform.cc rebuilder.cc source_files.cc project_follower.cc
       service_manager.cc handover.cc platform_options.cc stand_in.cc upgrader.cc data_guard.cc last_good.cc
       dev_process.cc
  DEPS skerry::platform_collector skerry::platform_dashboard skerry::platform_etcd skerry::platform_gateway
       skerry::platform_hosting skerry::platform_identity skerry::platform_kafka skerry::platform_operations
       skerry::platform_project skerry::platform_supervisor skerry::platform_terminal skerry::disk skerry::otlp
       skerry::platform_backup skerry::platform_check skerry::platform_release skerry::platform_hosts
  TESTS dev_finder_test.cc disk_problems_test.cc source_files_test.cc)
skerry_header_samples(platform_dev SRC header_samples.cc)
