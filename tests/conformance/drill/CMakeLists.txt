add_test(NAME conformance.drill.verdict COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/verdict_test.py)
set_tests_properties(conformance.drill.verdict PROPERTIES TIMEOUT 60)

# Many systems run side by side and are timed, for which sanitized programs are too slow.
if(NOT SKERRY_SANITIZE)
  add_test(NAME conformance.drill.incidents COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/drill_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --skip-unless SKERRY_DRILL)
  add_test(NAME conformance.drill.quiet COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/quiet_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --skip-unless SKERRY_DRILL)
  add_test(NAME conformance.drill.releases COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/releases_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --skip-unless SKERRY_DRILL)
  set_tests_properties(conformance.drill.incidents conformance.drill.quiet conformance.drill.releases
    PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77
    SKERRY_NEEDS "shop-payment-faulty;$<IF:$<TARGET_EXISTS:search_programs>,search_programs,skerry>")
  set_tests_properties(conformance.drill.incidents PROPERTIES RUN_SERIAL ON)
  skerry_long_tests(conformance.drill.quiet)
endif()
