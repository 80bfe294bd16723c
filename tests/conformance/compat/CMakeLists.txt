# The part of tests/compat that takes minutes to build. An outside project cannot link sanitized libraries.
if(NOT SKERRY_SANITIZE)
  set(tests ${PROJECT_SOURCE_DIR}/tests)
  foreach(suite IN ITEMS ThirdProject FourthProject)
    add_test(NAME conformance.compat.${suite}
      COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/builds_test.py
        ${PROJECT_BINARY_DIR} g++ ${suite})
    skerry_long_tests(conformance.compat.${suite})
    set_tests_properties(conformance.compat.${suite} PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77
      ENVIRONMENT PYTHONPATH=${tests}/compat:${tests}/e2e:${tests}/install SKERRY_NEEDS skerry_installable)
  endforeach()
  foreach(script IN ITEMS side_by_side_test.py upgrade_test.py)
    string(REPLACE _test.py "" suite ${script})
    add_test(NAME conformance.compat.${suite}
      COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
    set_tests_properties(conformance.compat.${suite} PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77
      ENVIRONMENT PYTHONPATH=${tests}/compat:${tests}/e2e SKERRY_NEEDS programs RESOURCE_LOCK older_shop)
  endforeach()
endif()
