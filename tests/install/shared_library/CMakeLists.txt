# What a single-file program and a shared library have in common at run time, and what they keep apart.
cmake_minimum_required(VERSION 4.4)
project(shared_library LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
find_package(skerry CONFIG REQUIRED)

add_library(library SHARED library.cc)
add_executable(program main.cc)
target_link_libraries(program PRIVATE ZLIB::ZLIB skerry::base library)

enable_testing()
foreach(case library_throws program_throws library_ends_thread call_once_throws error_category own_zlib)
  add_test(NAME ${case} COMMAND program ${case})
endforeach()
