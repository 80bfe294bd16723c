# Sets skerry_problem to one line that says what to install if the compiler cannot build Skerry or its services.

set(skerry_problem "")
set(skerry_compiler "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
set(skerry_advice "apt-get install clang-19, and configure a new build directory with -DCMAKE_CXX_COMPILER=clang++-19")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  # GCC bug 99576 and others. Version 14 also ends the life of a range-for's temporaries too early.
  set(skerry_problem " ${skerry_compiler} is too old; use GCC 16, or ${skerry_advice}")
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  set(skerry_problem " ${skerry_compiler} is too old for std::expected; ${skerry_advice}")
endif()
