# `skerry mcp` against the Model Context Protocol's SDK for Python, which ./dev conformance fetches.
add_test(NAME conformance.mcp.python_sdk
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/mcp_sdk_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.mcp.python_sdk PROPERTIES TIMEOUT 300 SKERRY_NEEDS "skerry;hello"
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e:${PROJECT_SOURCE_DIR}/build/peers/mcp
  SKIP_REGULAR_EXPRESSION "No module named 'mcp'")
