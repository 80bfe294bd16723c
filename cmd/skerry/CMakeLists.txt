# Everything but main, so that tests can drive it.
skerry_library(cmd
  SRCS dev_command.cc dev_session.cc endpoints_file.cc platform.cc process.cc project_file.cc project_routes.cc
       server_commands.cc server_process.cc supervised_instance.cc terminal.cc dev_finder.cc dev_settings.cc
       project_file_reader.cc project_file_values.cc
  DEPS skerry::platform_collector skerry::platform_dashboard skerry::platform_etcd skerry::platform_gateway
       skerry::platform_kafka skerry::config skerry::discovery skerry::disk skerry::kafka_properties skerry::otlp
       skerry::process
  TESTS endpoints_file_test.cc process_test.cc project_file_test.cc project_routes_test.cc
        supervised_instance_test.cc terminal_test.cc dev_finder_test.cc)

add_subdirectory(ctl)

add_executable(skerry main.cc)
target_link_libraries(skerry PRIVATE skerry::cmd skerry::cmd_ctl CLI11::CLI11)
if(NOT SKERRY_SANITIZE)
  # Requests are often freed on another thread than the one that allocated them, so a registry write costs a third more
  # CPU with the C library's allocator. Sanitizers bring their own allocator.
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(skerry PRIVATE PkgConfig::jemalloc)
endif()
skerry_use_pch(skerry)
