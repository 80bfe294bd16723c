# Everything but main, so that tests can drive it.
skerry_library(cmd
  SRCS dev/dev_command.cc dev/dev_finder.cc dev/dev_session.cc dev/dev_settings.cc dev/endpoints_file.cc
       dev/platform.cc dev/process.cc dev/supervised_instance.cc dev/terminal.cc project/project_file.cc
       servers/server_commands.cc servers/server_process.cc servers/collector_command.cc
       dev/rebuilder.cc dev/source_files.cc
       dev/output_exporter.cc dev/output_queue.cc dev/printed_log.cc
       servers/registry_access.cc
       dev/line_layout.cc project/scale_entry.cc supervisor/activator.cc supervisor/lag_watcher.cc
       supervisor/launch_plan.cc supervisor/listing.cc supervisor/monitored_instance.cc supervisor/prober.cc
       supervisor/project_routes.cc supervisor/service_problems.cc supervisor/supervised_service.cc
       supervisor/supervisor.cc servers/port_access.cc
       project/sidecar_entry.cc project/triggers.cc servers/gateway_events.cc dev/command_port.cc
       dev/disk_problems.cc project/supervision.cc servers/drain_timeout.cc supervisor/direct_calls.cc
  DEPS skerry::platform_collector skerry::platform_dashboard skerry::platform_etcd skerry::platform_gateway
       skerry::platform_kafka skerry::config skerry::discovery skerry::disk skerry::kafka_properties skerry::otlp
       skerry::process skerry::cmd_mtls skerry::cmd_operations skerry::cmd_scaling skerry::events
       skerry::events_triggers skerry::kafka
  TESTS dev/dev_finder_test.cc dev/endpoints_file_test.cc dev/process_test.cc dev/supervised_instance_test.cc
        dev/terminal_test.cc project/project_file_test.cc dev/source_files_test.cc servers/port_access_test.cc
        dev/output_queue_test.cc dev/printed_log_test.cc supervisor/service_problems_test.cc
        dev/disk_problems_test.cc supervisor/direct_calls_test.cc)
skerry_fuzzer(printed_log SRC dev/printed_log_fuzzer.cc DEPS skerry::cmd
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/printed_log)

add_subdirectory(alerts)
add_subdirectory(console)
add_subdirectory(control)
add_subdirectory(ctl)
add_subdirectory(deploy)
add_subdirectory(mtls)
add_subdirectory(new)
add_subdirectory(operations)
add_subdirectory(sidecar)
add_subdirectory(scaling)

set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
add_custom_target(skerry_commit BYPRODUCTS ${commit_source} COMMENT "Reading the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
          -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake)

add_executable(skerry main.cc ${commit_source})
add_dependencies(skerry skerry_commit)
target_link_libraries(skerry PRIVATE skerry::cmd skerry::cmd_alerts skerry::cmd_ctl skerry::cmd_new CLI11::CLI11)
target_link_libraries(skerry PRIVATE skerry::cmd_console skerry::cmd_control skerry::cmd_deploy skerry::cmd_sidecar)
if(NOT SKERRY_SANITIZE)
  # Requests are often freed on another thread than the one that allocated them, so a registry write costs a third more
  # CPU with the C library's allocator. Sanitizers bring their own allocator.
  target_link_libraries(skerry PRIVATE PkgConfig::jemalloc)
endif()
skerry_use_pch(skerry)
