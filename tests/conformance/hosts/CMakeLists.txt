# It is timed, for which sanitized programs are too slow.
if(NOT SKERRY_SANITIZE)
  add_test(NAME conformance.hosts.cuts COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/cuts_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --skip-unless SKERRY_DRILL)
  set_tests_properties(conformance.hosts.cuts PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77 RUN_SERIAL ON
    ENVIRONMENT SKERRY_POSTGRES_BIN=${SKERRY_POSTGRES_BIN} SKERRY_NEEDS programs)
endif()
