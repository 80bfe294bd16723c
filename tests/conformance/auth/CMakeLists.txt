# The gateway's authentication with PyJWT, oidc-provider and Chromium. ./dev conformance auth fetches oidc-provider.
add_executable(auth_signer signer.cc)
target_link_libraries(auth_signer PRIVATE skerry::auth)
skerry_use_pch(auth_signer)

# Debian installs PyJWT for its own interpreter only.
find_program(SKERRY_SYSTEM_PYTHON python3 HINTS /usr/bin)
foreach(test oidc_test.py pyjwt_test.py)
  string(REPLACE "_test.py" "" name ${test})
  add_test(NAME conformance.auth.${name}
    COMMAND ${SKERRY_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test} $<TARGET_FILE_DIR:skerry>)
  set_tests_properties(conformance.auth.${name} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77
    SKERRY_NEEDS "skerry;auth_signer"
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e:${PROJECT_SOURCE_DIR}/tests/conformance/gateway)
endforeach()
