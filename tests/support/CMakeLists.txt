# Child processes, ports and a fault proxy for the tests and benchmarks that run real servers.
skerry_library(test_support
  SRCS child_process.cc fault_proxy.cc ports.cc
  DEPS skerry::base skerry::disk
  TESTS support_test.cc)

if(SKERRY_BUILD_TESTS)
  add_executable(old_kernel old_kernel.cc)
  add_test(NAME support.processes_test COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/processes_test.py)
  set_tests_properties(support.processes_test PROPERTIES TIMEOUT 180)
endif()
