# Sets skerry_problem to one line that says what to install if the compiler cannot build Skerry or its services.

set(skerry_problem "")
set(skerry_compiler "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  string(CONCAT skerry_problem " ${skerry_compiler} is too old; configure a new build directory with GCC 16 or "
    "clang 22. Skerry's kit has GCC 16, and so has conda-forge")
endif()
