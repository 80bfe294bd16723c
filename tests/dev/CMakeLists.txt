foreach(test check_test.py dev_test.py needs_test.py package_test.py progress_test.py static_libraries_test.py
    toolchain_test.py)
  add_test(NAME dev.${test} COMMAND ${SKERRY_IN_BACKGROUND} ${Python3_EXECUTABLE} -B
    ${CMAKE_CURRENT_SOURCE_DIR}/${test} ${PROJECT_SOURCE_DIR})
endforeach()
skerry_long_tests(dev.check_test.py dev.needs_test.py)
