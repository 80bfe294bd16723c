# examples/conduit with schemathesis and generated clients, which ./dev conformance conduit fetches.
add_test(NAME conformance.conduit
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/conduit_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.conduit PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  SKERRY_NEEDS "skerry;conduit-users;conduit-articles" ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e)
