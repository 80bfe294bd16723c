# Absolute paths keep a file out of the unity groups. This one gives its functions the C library's names.
set(escapes ${CMAKE_CURRENT_SOURCE_DIR}/stage/escapes.cc)

skerry_library(simulator
  SRCS schedule/schedule.cc schedule/shrink.cc
       stage/database_reader.cc stage/paged_file.cc stage/sqlite_disk.cc stage/stage.cc ${escapes}
       broker/admin.cc broker/broker.cc broker/consumer.cc broker/producer.cc
       watch/event_audit.cc watch/sql_watch.cc watch/telemetry_watch.cc
       run/blueprint.cc run/cluster.cc run/fault_injector.cc run/open_work.cc run/programs.cc run/running_system.cc
       run/users_world.cc
       search/fork.cc search/regressions.cc search/search.cc search/story.cc entry.cc
  DEPS skerry::simulator_interface
  PRIVATE_DEPS skerry::platform_etcd skerry::platform_gateway skerry::platform_hosting skerry::platform_project
               skerry::sim skerry_events_storage skerry_sqlite OpenSSL::Crypto ${CMAKE_DL_LIBS})
target_link_options(skerry_simulator INTERFACE LINKER:--wrap=_ZNSt13random_device9_M_getvalEv)

skerry_library(platform_simulation_launcher
  SRCS launcher.cc
  DEPS skerry::disk skerry::platform_hosting skerry::platform_supervisor)

skerry_fuzzer(schedule SRC schedule/schedule_fuzzer.cc DEPS skerry::simulator
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/schedule)
if(SKERRY_BUILD_TESTS)
  skerry_test(simulator_test TIMEOUT 600
    SRCS checks_test.cc services_test.cc broker/contract_test.cc schedule/schedule_test.cc search/search_test.cc
         stage/paged_file_test.cc
    DEPS skerry::platform_kafka skerry::saga skerry::service_queue skerry::sim skerry::simulator skerry_grpc_testing)
  skerry_keep_lines_for_tests(simulator_test)
endif()
