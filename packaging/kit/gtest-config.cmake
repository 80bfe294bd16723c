# The kit's GoogleTest. It is not in dependencies.cmake, because a project may build its own.

if(TARGET GTest::gtest)
  return()
endif()
foreach(skerry_name gtest gtest_main gmock gmock_main)
  add_library(GTest::${skerry_name} STATIC IMPORTED)
  set_target_properties(GTest::${skerry_name} PROPERTIES
    IMPORTED_LOCATION ${CMAKE_CURRENT_LIST_DIR}/../lib/lib${skerry_name}.a)
endforeach()
target_link_libraries(GTest::gtest INTERFACE skerry_kit)
target_link_libraries(GTest::gtest_main INTERFACE GTest::gtest)
target_link_libraries(GTest::gmock INTERFACE GTest::gtest)
target_link_libraries(GTest::gmock_main INTERFACE GTest::gmock)
