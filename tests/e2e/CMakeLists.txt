# A service that makes dead letters and stuck sagas, for ctl_test.py.
add_executable(e2e-clinic clinic/main.cc)
target_include_directories(e2e-clinic PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-clinic PRIVATE skerry::events skerry::saga skerry::service skerry::service_queue skerry::sql
  protobuf::libprotobuf)
skerry_use_pch(e2e-clinic)

# A service that is started directly, as an orchestrator starts it.
add_executable(e2e-lazy lazy/main.cc)
target_link_libraries(e2e-lazy PRIVATE skerry::service skerry::grpc_testing)
skerry_use_pch(e2e-lazy)

# A service with a slow handler and a leak, for profiles_test.py; and the same with an allocator of its own.
add_executable(e2e-hungry hungry/main.cc)
target_link_libraries(e2e-hungry PRIVATE skerry::service)
skerry_use_pch(e2e-hungry)
skerry_keep_lines_for_tests(e2e-hungry)
if(NOT SKERRY_SANITIZE)
  add_executable(e2e-hungry-allocator hungry/main.cc hungry/own_allocator.cc)
  target_link_libraries(e2e-hungry-allocator PRIVATE skerry::service)
  skerry_share_headers(e2e-hungry-allocator)
  add_dependencies(e2e-hungry e2e-hungry-allocator)
endif()

# A service with routes in other frameworks' syntax, for project_file_test.py.
add_executable(e2e-patterns patterns_main.cc)
target_include_directories(e2e-patterns PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-patterns PRIVATE skerry::service)
skerry_use_pch(e2e-patterns)

# A service that calls itself by name, for calls_test.py.
add_executable(e2e-relay relay/main.cc)
target_include_directories(e2e-relay PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-relay PRIVATE skerry::service)
skerry_use_pch(e2e-relay)

# A service with recurring jobs, for jobs_test.py.
add_executable(e2e-jobs jobs/main.cc)
target_link_libraries(e2e-jobs PRIVATE skerry::service)
skerry_use_pch(e2e-jobs)

# A service whose events wait and fail on request, for waiting_test.py.
add_executable(e2e-courier courier/main.cc)
target_link_libraries(e2e-courier PRIVATE skerry::service_events)
skerry_use_pch(e2e-courier)

# A service with good and bad versions, for release_test.py and verdict_test.py.
add_executable(e2e-moody moody/main.cc)
target_link_libraries(e2e-moody PRIVATE skerry::service_events)
skerry_use_pch(e2e-moody)

# A service that burns processor time, leaks and crashes, for incidents_test.py.
add_executable(e2e-reviews reviews/main.cc)
target_link_libraries(e2e-reviews PRIVATE skerry::service)
skerry_use_pch(e2e-reviews)

# A service around a library with a thread and an index, for existing_code_test.py.
add_executable(e2e-engine engine/main.cc)
target_link_libraries(e2e-engine PRIVATE skerry::service)
skerry_use_pch(e2e-engine)
add_library(e2e-guest MODULE engine/guest.cc)
set_target_properties(e2e-guest PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_libraries(e2e-guest PRIVATE skerry::service)
skerry_use_pch(e2e-guest)

# A service with slots and a leader, for shards_test.py.
add_executable(e2e-shard shard/main.cc)
target_link_libraries(e2e-shard PRIVATE skerry::service grpc_echo_proto)
skerry_use_pch(e2e-shard)

# A service whose migrations a test edits, for db_test.py.
add_executable(e2e-notes notes/main.cc)
target_link_libraries(e2e-notes PRIVATE skerry::service_events skerry::sql_mysql)
skerry_use_pch(e2e-notes)

# What `./dev test NAME` builds for a test that is given the whole directory of programs.
add_custom_target(e2e_programs)
add_dependencies(e2e_programs programs e2e-clinic e2e-courier e2e-jobs e2e-lazy e2e-moody e2e-patterns e2e-relay
  e2e-reviews e2e-hungry e2e-engine e2e-guest e2e-shard e2e-notes)

# Real processes on free ports, seen from the outside.
set(tests
  backup_test.py restic_test.py identity_test.py migrate_test.py ssh_test.py db_test.py
  accepted_test.py access_test.py alerts_test.py analysis_test.py browser_test.py calls_test.py certificates_test.py
  collector_memory_test.py configuration_test.py crash_test.py ctl_test.py dashboard_test.py dashboards_test.py
  database_test.py dev_test.py disk_space_test.py errors_test.py events_crash_test.py events_faults_test.py
  events_test.py explore_scale_test.py explore_test.py faults_test.py first_page_test.py flow_test.py
  gateway_certificates_test.py pages_test.py last_good_test.py
  gateway_configuration_test.py gateway_memory_test.py gateway_protection_test.py gateway_test.py logs_test.py
  mails_test.py metrics_test.py mtls_test.py notifications_test.py operations_browser_test.py operations_test.py
  outcome_test.py overview_test.py path_test.py postgres_test.py project_file_test.py registry_test.py reports_test.py
  release_test.py run_test.py scrape_test.py upgrade_test.py ports_test.py verdict_test.py folders_test.py hosts_test.py
  risk_test.py scaling_test.py secured_etcd_test.py secured_shop_test.py service_test.py services_page_test.py
  sidecar_test.py soak_test.py stops_test.py supervisor_test.py telemetry_test.py triggers_test.py tutorial_test.py
  problems_test.py series_store_test.py waiting_test.py profiles_test.py due_work_test.py measured_test.py
  watch_test.py jobs_test.py limits_test.py incidents_test.py on_call_test.py existing_code_test.py shards_test.py)
foreach(test IN LISTS tests)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  skerry_long_tests(e2e.${name})
endforeach()
set_tests_properties(e2e.events_crash_test e2e.events_faults_test PROPERTIES LABELS long TIMEOUT 1200)
# Each of these takes over a processor minute, or nearly. tests/smoke keeps a case of each.
set_tests_properties(e2e.hosts_test e2e.postgres_test e2e.restic_test e2e.ssh_test PROPERTIES LABELS conformance)
set_tests_properties(e2e.postgres_test PROPERTIES ENVIRONMENT "SKERRY_CRASH_ORDERS=40;SKERRY_CRASH_ROUNDS=1")

add_subdirectory(ledger)
