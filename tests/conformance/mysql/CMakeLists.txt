# suites_test.py starts the servers and runs this program, so its cases are not tests of their own.
add_executable(mysql_conformance engine_test.cc fault_test.cc migration_test.cc settings_test.cc)
target_link_libraries(mysql_conformance PRIVATE skerry::disk skerry::sql_testing skerry::telemetry GTest::gtest
  GTest::gtest_main)
target_compile_options(mysql_conformance PRIVATE ${SKERRY_TEST_OPTIONS})
skerry_join_sources(mysql_conformance 8)
skerry_share_headers(mysql_conformance TEST)

set(suites mysql_conformance sql_test sql_models_test events_test saga_test schedule_test queue_test idempotency_test
  cmd_ctl_test durable_test sql_check_test)
foreach(server Mysql Mariadb)
  string(TOLOWER conformance.mysql.${server} name)
  foreach(script suites_test.py shop_test.py reset_test.py)
    string(REPLACE _test.py "" test ${script})
    add_test(NAME ${name}_${test} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}
      ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} -k On${server})
    set_tests_properties(${name}_${test} PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77)
    skerry_long_tests(${name}_${test})
  endforeach()
  set_tests_properties(${name}_suites PROPERTIES SKERRY_NEEDS "${suites}")
  set_tests_properties(${name}_shop PROPERTIES SKERRY_NEEDS programs)
  set_tests_properties(${name}_reset PROPERTIES SKERRY_NEEDS "skerry;e2e-notes")
endforeach()
