if(SKERRY_BUILD_TESTS)
  skerry_test(mistakes_test SRCS desk.cc lab.cc partner.cc ward.cc system.cc mistakes_test.cc TIMEOUT 3600 LONG_FORM
    DEPS skerry::saga skerry::schedule skerry::service_events skerry::service_queue skerry::simulator)
  target_compile_definitions(mistakes_test PRIVATE SKERRY_PROJECT_FILE="${CMAKE_CURRENT_SOURCE_DIR}/skerry.yaml")
  add_test(NAME mistakes_test.killed
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/killed_test.py $<TARGET_FILE:mistakes_test>)
  set_tests_properties(mistakes_test.killed PROPERTIES TIMEOUT 600)
endif()
