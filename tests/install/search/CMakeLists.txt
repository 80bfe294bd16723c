# A service around a shared C++ library of the system, which reports a bad query with an exception.
cmake_minimum_required(VERSION 4.4)
project(search LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(skerry 0.4 CONFIG REQUIRED)
find_package(Xapian REQUIRED)

add_executable(search main.cc)
target_include_directories(search PRIVATE ${XAPIAN_INCLUDE_DIR})
target_link_libraries(search PRIVATE skerry::service ${XAPIAN_LIBRARIES})
