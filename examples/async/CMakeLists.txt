# The samples of docs/learn/async.md: the same programs in Skerry and in Go, each with its tests.
if(NOT SKERRY_BUILD_TESTS)
  return()
endif()

skerry_test(async_guide_test SRCS basics_test.cc patterns_test.cc mistakes_test.cc DEPS skerry::resilience)
# The check wraps the sources, but clang-tidy needs a compile command for each in the debug build.
if(SKERRY_UNITY_BUILD)
  skerry_check_lifetimes(async_guide_test)
endif()

find_program(SKERRY_GO go)
if(SKERRY_GO)
  add_test(NAME async_guide.go
    COMMAND ${SKERRY_GO} test -count=1 ./... WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/go)
  # With an empty cache, Go first compiles its own library, which takes a minute. `./dev conformance long` runs it.
  set_tests_properties(async_guide.go PROPERTIES TIMEOUT 300 LABELS "conformance;long"
    ENVIRONMENT "GOPROXY=off;GOTOOLCHAIN=local")
else()
  message(STATUS "go is missing: the Go samples of docs/learn/async.md are not run")
endif()
