# It is timed, for which sanitized programs are too slow.
if(NOT SKERRY_SANITIZE)
  add_test(NAME conformance.hosts.cuts COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/cuts_test.py
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --skip-unless SKERRY_DRILL)
  set_tests_properties(conformance.hosts.cuts PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77 RUN_SERIAL ON
    SKERRY_NEEDS programs)
endif()

# The end-to-end tests again, with OpenSSH in the place of their stand-in.
add_test(NAME conformance.hosts.sshd COMMAND sh -c [[test -n "$SKERRY_SSHD" || exit 77; exec "$@"]] sh
  ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/e2e/ssh_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.hosts.sshd PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77 SKERRY_NEEDS programs)
