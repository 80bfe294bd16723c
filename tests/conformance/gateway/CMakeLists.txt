# `skerry gateway` with third-party clients, load balancers and services. A test is skipped if its peers are missing.
function(gateway_conformance_test script)
  string(REPLACE "_test.py" "" name ${script})
  add_test(NAME conformance.gateway.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE_DIR:skerry>)
  set_tests_properties(conformance.gateway.${name} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 SKERRY_NEEDS skerry
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e)
endfunction()

gateway_conformance_test(nginx_test.py)
gateway_conformance_test(sites_test.py)
gateway_conformance_test(reflection_test.py)
gateway_conformance_test(edge_test.py)
gateway_conformance_test(frameworks_test.py)
gateway_conformance_test(acme_test.py)
set_tests_properties(conformance.gateway.frameworks PROPERTIES TIMEOUT 900)
