# What `skerry deploy` writes, and a service under Knative's runtime contract.
# Debian's Python has the yaml module.
find_program(SKERRY_SYSTEM_PYTHON python3 HINTS /usr/bin)
function(skerry_kubernetes_test name script)
  add_test(NAME conformance.kubernetes.${name}
    COMMAND ${SKERRY_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${ARGN})
  set_tests_properties(conformance.kubernetes.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
    SKERRY_NEEDS "skerry;e2e-jobs;e2e-lazy;todo")
endfunction()

skerry_kubernetes_test(manifests manifests_test.py Manifests)
skerry_kubernetes_test(api_server manifests_test.py ApiServer)
skerry_kubernetes_test(knative_runtime knative_runtime_test.py)
skerry_kubernetes_test(settings settings_test.py Settings)
skerry_kubernetes_test(chart settings_test.py Chart)
skerry_kubernetes_test(image image_test.py)
# The embedded registry and kubernetes:// each find their addresses in their own way, so both run on both families.
foreach(family 4 6)
  foreach(form manifests chart)
    skerry_kubernetes_test(cluster.${form}_on_ipv${family} cluster_test.py Ipv${family}.test_${form})
    set_tests_properties(conformance.kubernetes.cluster.${form}_on_ipv${family} PROPERTIES TIMEOUT 900
      SKERRY_NEEDS "skerry;shop-user;shop-inventory;shop-payment;shop-points;shop-logistics;shop-order")
  endforeach()
endforeach()
