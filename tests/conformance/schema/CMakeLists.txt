# `skerry schema` against Python's validator of JSON Schema, which ./dev conformance fetches.
add_test(NAME conformance.schema.project_files
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/project_schema_test.py $<TARGET_FILE:skerry>)
set_tests_properties(conformance.schema.project_files PROPERTIES TIMEOUT 300
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/build/peers/schema
  SKIP_REGULAR_EXPRESSION "No module named '(jsonschema|yaml)'")
