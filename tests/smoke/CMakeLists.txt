# What ./dev test keeps of tests/conformance: etcdctl, kcat, curl and openssl each talk to the real program once.
set(python ${Python3_EXECUTABLE} -B)
set(suites ${PROJECT_SOURCE_DIR}/tests/conformance)
add_test(NAME smoke.etcdctl COMMAND ${python} ${suites}/etcd/etcdctl_test.py $<TARGET_FILE:skerry> key_values)
add_test(NAME smoke.kcat COMMAND ${python} ${suites}/kafka/kcat_test.py $<TARGET_FILE:skerry> records)
add_test(NAME smoke.tls COMMAND ${python} ${suites}/tls/tls_test.py $<TARGET_FILE:skerry>)
set_tests_properties(smoke.etcdctl smoke.kcat smoke.tls PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
