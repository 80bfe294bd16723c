# Absolute paths keep a file out of the unity groups. This one gives its functions the C library's names.
set(escapes ${CMAKE_CURRENT_SOURCE_DIR}/stage/escapes.cc)

# What the real servers of a simulation preload. The library carries its bytes.
add_library(simulator_shim MODULE servers/shim.cc)
target_include_directories(simulator_shim PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_features(simulator_shim PRIVATE cxx_std_23)
target_compile_options(simulator_shim PRIVATE -O2 -fno-sanitize=all -fno-exceptions -fno-stack-protector)
target_link_options(simulator_shim PRIVATE -s -nostdlib -fno-sanitize=all)
set(shim ${CMAKE_CURRENT_BINARY_DIR}/shim_library.cc)
add_custom_command(OUTPUT ${shim} DEPENDS simulator_shim servers/embed_shim.cmake
  COMMAND ${CMAKE_COMMAND} -DSHIM=$<TARGET_FILE:simulator_shim> -DOUTPUT=${shim}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/servers/embed_shim.cmake)

skerry_library(simulator
  SRCS faults/explorer.cc faults/schedule.cc faults/shrink.cc
       stage/database_reader.cc stage/paged_file.cc stage/sqlite_disk.cc stage/stage.cc ${escapes}
       broker/admin.cc broker/broker.cc broker/consumer.cc broker/producer.cc
       watch/event_audit.cc watch/sql_watch.cc watch/telemetry_watch.cc
       watch/evidence.cc watch/globals_watch.cc watch/transaction_watch.cc
       servers/databases.cc servers/postgres_cluster.cc servers/postgres_link.cc servers/postgres_process.cc
       servers/postgres_relay.cc servers/postgres_request.cc servers/private_server.cc servers/redis_relay.cc
       servers/hidden_writes.cc servers/stand_in.cc ${shim}
       run/blueprint.cc run/cluster.cc run/fault_injector.cc run/open_work.cc run/programs.cc run/running_system.cc
       run/call_faults.cc run/identity_provider.cc run/rule_looks.cc run/users_world.cc
       search/fork.cc search/regressions.cc search/search.cc search/story.cc entry.cc
  DEPS skerry::simulator_interface
  PRIVATE_DEPS skerry::platform_child
               skerry::platform_etcd skerry::platform_gateway skerry::platform_hosting skerry::platform_project
               skerry::sim skerry_events_storage skerry_sqlite OpenSSL::Crypto ${CMAKE_DL_LIBS})
target_include_directories(skerry_simulator SYSTEM PRIVATE ${libpq_INCLUDE_DIRS})
set_source_files_properties(${shim} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings SKIP_PRECOMPILE_HEADERS ON)
target_link_options(skerry_simulator INTERFACE LINKER:--wrap=_ZNSt13random_device9_M_getvalEv)

skerry_library(platform_simulation_launcher
  SRCS launcher.cc
  DEPS skerry::disk skerry::platform_child skerry::platform_hosting)

skerry_fuzzer(schedule SRC faults/schedule_fuzzer.cc DEPS skerry::simulator
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/schedule)
if(SKERRY_BUILD_TESTS)
  skerry_test(simulator_test TIMEOUT 600 LONG_FORM
    SRCS checks_test.cc services_test.cc broker/contract_test.cc faults/schedule_test.cc search/search_test.cc
         stage/paged_file_test.cc faults/explorer_test.cc evidence_test.cc finer_faults_test.cc
         servers/server_habits_test.cc servers/servers_test.cc guide_test.cc
    DEPS skerry::cache skerry::platform_kafka skerry::saga skerry::service_queue skerry::sim skerry::simulator
         skerry_grpc_testing)
  skerry_keep_lines_for_tests(simulator_test)
endif()
