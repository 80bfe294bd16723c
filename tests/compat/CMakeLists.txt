foreach(script IN ITEMS data_test.py desk_test.py json_test.py project_files_test.py)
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

# The released programs are built as an outside project, which cannot link sanitized libraries.
if(NOT SKERRY_SANITIZE)
  add_test(NAME compat.programs_test COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py
    ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  skerry_long_tests(compat.programs_test)
  set_tests_properties(compat.programs_test PROPERTIES ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e
    TIMEOUT 1800 SKERRY_NEEDS skerry_installable)
endif()
