foreach(script IN ITEMS clinic_test.py data_test.py desk_test.py json_test.py)
  cmake_path(GET script STEM name)
  add_test(NAME compat.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(compat.${name} PROPERTIES TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e)
endforeach()

add_subdirectory(2f632e69/desk)
skerry_share_headers(compat-desk)
# Its source is frozen, so clang-tidy does not get it.
set_target_properties(compat-desk PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
set_tests_properties(compat.desk_test PROPERTIES SKERRY_NEEDS compat-desk)
