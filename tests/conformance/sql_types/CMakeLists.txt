add_executable(sql_types_client client.cc)
target_link_libraries(sql_types_client PRIVATE skerry::sql_mysql)
target_compile_options(sql_types_client PRIVATE ${SKERRY_TEST_OPTIONS})

add_test(NAME conformance.sql_types COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/drivers_test.py
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
add_test(NAME conformance.sql_types.shared_database COMMAND ${Python3_EXECUTABLE} -B
  ${CMAKE_CURRENT_SOURCE_DIR}/shared_database_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.sql_types conformance.sql_types.shared_database PROPERTIES TIMEOUT 900
  SKIP_RETURN_CODE 77 SKERRY_NEEDS sql_types_client)
