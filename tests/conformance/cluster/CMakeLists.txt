# The shop on three members of etcd and of Consul, which are killed and cut off while orders go on.
foreach(registry etcd consul)
  add_test(NAME conformance.cluster.${registry}
    COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/examples/cluster/run.py ${registry}
      --skerry $<TARGET_FILE:skerry>)
  # Members that wait a second for a processor lose their leader.
  set_tests_properties(conformance.cluster.${registry} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL ON
    SKERRY_NEEDS programs)
endforeach()
