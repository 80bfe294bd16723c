# Services in four languages behind the sidecar, and the CloudEvents SDKs. ./dev conformance sidecar fetches the SDKs.
foreach(test cloudevents_test.py languages_test.py)
  string(REPLACE "_test.py" "" name ${test})
  add_test(NAME conformance.sidecar.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test} $<TARGET_FILE_DIR:skerry>)
  set_tests_properties(conformance.sidecar.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 SKERRY_NEEDS skerry
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e)
  skerry_long_tests(conformance.sidecar.${name})
endforeach()
