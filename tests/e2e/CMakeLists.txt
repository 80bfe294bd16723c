# A service that makes dead letters and stuck sagas, for ctl_test.py.
add_executable(e2e-clinic clinic/main.cc)
target_include_directories(e2e-clinic PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-clinic PRIVATE skerry::events skerry::saga skerry::service skerry::service_queue skerry::sql
  protobuf::libprotobuf)
skerry_use_pch(e2e-clinic)

# Services and servers started directly, as an orchestrator starts them.
add_executable(e2e-lazy lazy/main.cc)
target_link_libraries(e2e-lazy PRIVATE skerry::service skerry::grpc_testing)
skerry_use_pch(e2e-lazy)
foreach(test database_test.py gateway_protection_test.py secured_etcd_test.py service_test.py telemetry_test.py
    logs_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

add_test(NAME e2e.metrics_test COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/metrics_test.py
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(e2e.metrics_test PROPERTIES TIMEOUT 600)

# A service with routes in other frameworks' syntax, for project_file_test.py.
add_executable(e2e-patterns patterns_main.cc)
target_include_directories(e2e-patterns PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-patterns PRIVATE skerry::service)
skerry_use_pch(e2e-patterns)

foreach(test gateway_configuration_test.py gateway_test.py project_file_test.py secured_shop_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600)
endforeach()

foreach(test mtls_test.py tutorial_test.py watch_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600)
endforeach()

foreach(test alerts_test.py notifications_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600)
endforeach()

# A service that calls itself by name, for calls_test.py.
add_executable(e2e-relay relay/main.cc)
target_include_directories(e2e-relay PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-relay PRIVATE skerry::service)
skerry_use_pch(e2e-relay)

# Real processes on free ports: `skerry dev` with the shop, from the outside.
foreach(test dev_test.py accepted_test.py browser_test.py calls_test.py crash_test.py ctl_test.py errors_test.py
    events_crash_test.py events_faults_test.py events_test.py faults_test.py flow_test.py mails_test.py path_test.py
    registry_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  # They look at times and at processes: one after the other, and with the machine for themselves.
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL ON)
endforeach()

add_test(NAME e2e.postgres_test COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/postgres_test.py
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(e2e.postgres_test PROPERTIES TIMEOUT 600 RUN_SERIAL ON
  ENVIRONMENT "SKERRY_POSTGRES_BIN=${SKERRY_POSTGRES_BIN};SKERRY_CRASH_ORDERS=40;SKERRY_CRASH_ROUNDS=1")

# The analyses of traces, and the Grafana dashboards on the shop.
foreach(test analysis_test.py dashboards_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600)
endforeach()

# The dashboard's pages, and who may use them.
foreach(test access_test.py dashboard_test.py overview_test.py explore_test.py explore_scale_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

# CloudEvents over HTTP and the sidecar.
foreach(test reports_test.py sidecar_test.py triggers_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600)
endforeach()

# The supervisor: programs in other languages, commands, scaling on demand, and their page.
foreach(test scaling_test.py services_page_test.py supervisor_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

# The dashboard's routes and pages for events, queues, sagas, configuration and the gateway.
foreach(test operations_test.py operations_browser_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

# What `./dev test NAME` builds for a test that is given the whole directory of programs.
add_custom_target(e2e_programs)
add_dependencies(e2e_programs programs e2e-clinic e2e-lazy e2e-patterns e2e-relay)

# The outcome of an order in its traces, and the service that stops risky orders.
foreach(test outcome_test.py risk_test.py)
  cmake_path(GET test STEM name)
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(e2e.${name} PROPERTIES TIMEOUT 600)
endforeach()

add_subdirectory(ledger)
