# `go tool pprof` reads the profiles of a service and of the collector.
add_test(NAME conformance.pprof.go_tool
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/go_tool_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.pprof.go_tool PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e)
