add_executable(hello main.cc)
target_link_libraries(hello PRIVATE skerry::service)
skerry_use_pch(hello)

if(SKERRY_BUILD_TESTS)
  add_test(NAME hello.hello_test.py
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/hello_test.py $<TARGET_FILE:hello>)
  set_tests_properties(hello.hello_test.py PROPERTIES TIMEOUT 60)
endif()
