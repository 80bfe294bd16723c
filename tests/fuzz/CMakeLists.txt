add_executable(fragile_fuzzer fragile_target.cc)
target_link_libraries(fragile_fuzzer PRIVATE skerry_fuzz_driver)
add_test(NAME fuzz.driver_test.py
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/driver_test.py $<TARGET_FILE:fragile_fuzzer>)
