add_executable(own-gateway main.cc)
target_link_libraries(own-gateway PRIVATE skerry::gateway)
skerry_use_pch(own-gateway)

if(SKERRY_BUILD_TESTS)
  add_test(NAME own_gateway.gateway_test.py
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/gateway_test.py $<TARGET_FILE:own-gateway>
      $<TARGET_FILE:skerry>)
  set_tests_properties(own_gateway.gateway_test.py PROPERTIES TIMEOUT 120)
  add_custom_target(own_gateway_test_programs ALL)
  add_dependencies(own_gateway_test_programs skerry)
endif()
