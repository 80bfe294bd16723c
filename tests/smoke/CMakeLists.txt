# What ./dev test keeps of tests/conformance: etcdctl, kcat, curl and openssl each talk to the real program once.
set(python ${Python3_EXECUTABLE} -B)
set(suites ${PROJECT_SOURCE_DIR}/tests/conformance)
add_test(NAME smoke.etcdctl COMMAND ${python} ${suites}/etcd/etcdctl_test.py $<TARGET_FILE:skerry> key_values)
add_test(NAME smoke.kcat COMMAND ${python} ${suites}/kafka/kcat_test.py $<TARGET_FILE:skerry> records)
add_test(NAME smoke.tls COMMAND ${python} ${suites}/tls/tls_test.py $<TARGET_FILE:skerry>)
set_tests_properties(smoke.etcdctl smoke.kcat smoke.tls PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)

# And of the slow suites of tests/e2e.
function(skerry_smoke_test name)
  add_test(NAME smoke.${name}
    COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/e2e/${name}_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${ARGN})
  set_tests_properties(smoke.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  skerry_long_tests(smoke.${name})
endfunction()
skerry_smoke_test(hosts Hosts.test_calls_stay_on_their_host_until_it_has_no_instance)
skerry_smoke_test(postgres Sync.test_instances_do_not_oversell)
skerry_smoke_test(restic Snapshots.test_a_backup_returns_whole_by_its_name_and_also_with_restic_alone)
skerry_smoke_test(ssh Pages OverSsh.test_the_first_host_runs_the_canary_and_the_others_follow)
