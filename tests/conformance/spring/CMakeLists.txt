# Skerry beside Spring Boot and Spring Cloud, which `./dev conformance spring` fetches.
add_executable(spring-probe probe_main.cc)
target_link_libraries(spring-probe PRIVATE skerry::service skerry::config_kafka_bus)
skerry_use_pch(spring-probe)

add_executable(test-rabbitmq rabbitmq_main.cc)
target_link_libraries(test-rabbitmq PRIVATE skerry::amqp_testing)
skerry_use_pch(test-rabbitmq)

function(skerry_spring_test name script)
  add_test(NAME conformance.spring.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE_DIR:spring-probe>)
  set_tests_properties(conformance.spring.${name} PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77 SKERRY_NEEDS "${ARGN}"
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e:${PROJECT_SOURCE_DIR}/tests/conformance/config)
  skerry_long_tests(conformance.spring.${name})
endfunction()

skerry_spring_test(reading reading_test.py spring-probe)
skerry_spring_test(bus bus_test.py skerry spring-probe test-rabbitmq)
skerry_spring_test(example example_test.py skerry spring-pricing)
