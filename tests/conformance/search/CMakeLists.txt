add_test(NAME conformance.search COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/search_test.py
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.search PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  SKERRY_NEEDS $<IF:$<TARGET_EXISTS:search_programs>,search_programs,skerry>)
