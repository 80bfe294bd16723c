if(SKERRY_BUILD_TESTS)
  skerry_test(tickets_test SRCS board.cc order.cc payment.cc stock.cc simulation_test.cc TIMEOUT 900 LONG_FORM
    DEPS skerry::cache skerry::saga skerry::simulator)
  add_test(NAME tickets_test.simulate_command COMMAND ${Python3_EXECUTABLE} -B
    ${CMAKE_CURRENT_SOURCE_DIR}/simulate_command_test.py $<TARGET_FILE:skerry> $<TARGET_FILE:tickets_test>)
  set_tests_properties(tickets_test.simulate_command PROPERTIES TIMEOUT 900)
  add_dependencies(tickets_test skerry)
endif()
