# The broker against clients that other people wrote, and what is written on Kafka against Apache Kafka itself. And the
# broker as a process that is killed, which needs none of them.

# Each of these has a broker of its own. It ends with 77 and is reported as skipped where its client is not there: kcat
# is a package, Apache Kafka's tools and kafkajs are fetched by ./dev conformance kafka.
function(kafka_client_tests client script)
  foreach(scenario IN LISTS ARGN)
    set(name conformance.kafka.${client}.${scenario})
    add_test(NAME ${name}
      COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE:skerry> ${scenario})
    set_tests_properties(${name} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
  endforeach()
endfunction()

kafka_client_tests(kcat kcat_test.py
  metadata records compression idempotence offsets groups large_messages restart page_cache compaction logins
  connection_limit)
kafka_client_tests(console console_tools_test.py
  topics records compression groups members configs offsets performance restart topic_ids compaction users)
kafka_client_tests(kafkajs kafkajs_test.py
  admin records idempotence compression groups offsets errors)

# The same tests that run against librdkafka's mock brokers and our broker, against Apache Kafka.
function(apache_kafka_test name)
  add_test(NAME conformance.kafka.apache.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/with_apache_kafka.py ${ARGN})
  set_tests_properties(conformance.kafka.apache.${name} PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77 RUN_SERIAL ON)
endfunction()

apache_kafka_test(client $<TARGET_FILE:kafka_test>)
apache_kafka_test(events $<TARGET_FILE:events_test> --gtest_filter=BusTest.*)
# Of events_test each class has a shop of its own, and so a Kafka of its own.
foreach(test path_test flow_test "events_test Events" "events_test Switch")
  separate_arguments(words UNIX_COMMAND "${test}")
  list(POP_FRONT words script)
  string(REPLACE " " "_" name "shop_${test}")
  apache_kafka_test(${name}
    ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/e2e/${script}.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${words})
endforeach()

# The dashboard's view of topics, groups, dead letters and queues.
foreach(class Routes Groups)
  apache_kafka_test(operations_${class} ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/e2e/operations_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${class})
endforeach()

# Pauses, filters of dead letters, and catching up after a restore.
apache_kafka_test(waiting ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/e2e/waiting_test.py
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

# A service and `skerry ctl` with TLS, SASL, ACLs, deleted topics and refused dead letters.
foreach(broker skerry apache)
  set(name conformance.kafka.${broker}.service)
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/service_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
      ${broker})
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

set_tests_properties(conformance.kafka.apache.service PROPERTIES RUN_SERIAL ON)

# Redrives, replays, scheduled events and schema checks in a running service.
foreach(broker skerry apache)
  set(name conformance.kafka.${broker}.delivery)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/delivery_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${broker})
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 SKERRY_NEEDS e2e_programs)
endforeach()

add_test(NAME conformance.kafka.connect.debezium
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/connect_test.py $<TARGET_FILE:skerry>)
set_tests_properties(conformance.kafka.connect.debezium PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77)

# The suites of events, sagas and the shop with TLS and SCRAM: on our broker, and on 1 and 3 nodes of Apache Kafka.
set(suites e2e_programs events_test saga_test)
foreach(service order participant user inventory payment points logistics risk)
  list(APPEND suites shop_${service}_test)
endforeach()
foreach(brokers embedded one three)
  set(name conformance.kafka.suites.${brokers})
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/suites_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
      ${brokers})
  set_tests_properties(${name} PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77 RUN_SERIAL ON SKERRY_NEEDS "${suites}")
endforeach()

skerry_test(kafka_crash_test
  SRCS crash_test.cc ../server_process.cc
  DEPS skerry::disk skerry::platform_kafka skerry::test_support
  TIMEOUT 180)
target_compile_definitions(kafka_crash_test PRIVATE
  SKERRY_PROGRAM="$<TARGET_FILE:skerry>")
add_dependencies(kafka_crash_test skerry)

skerry_test(kafka_assignment_check_test
  SRCS assignment_check_test.cc
  DEPS skerry::kafka skerry::platform_kafka skerry::test_support)

# The shop while its processes are killed and frozen. ./dev conformance raises the number of orders.
foreach(engine Sqlite Postgres)
  string(TOLOWER conformance.kafka.shop_faults.${engine} name)
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/e2e/fault_schedule_test.py
      ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} On${engine})
  set_tests_properties(${name} PROPERTIES TIMEOUT 3600)
  if(SKERRY_SANITIZE)
    # A sanitized shop on two machines keeps two processors busy while it starts.
    set_tests_properties(${name} PROPERTIES PROCESSORS 2)
  endif()
endforeach()
