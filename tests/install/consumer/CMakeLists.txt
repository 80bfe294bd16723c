# A project outside of Skerry's tree, which uses what was installed: a library on its own, and a whole service with a
# contract of its own.
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

find_package(skerry 0.1 CONFIG REQUIRED)

add_executable(consumer main.cc)
target_link_libraries(consumer PRIVATE skerry::sql skerry::base)
skerry_add_migrations(consumer FILES migrations/0001_greetings.sql)

skerry_proto_library(greeter_proto PROTOS greeter.proto GRPC CONTRACT greeter.protoset)
add_executable(greeter greeter.cc)
target_link_libraries(greeter PRIVATE greeter_proto skerry::service)
skerry_check_lifetimes(greeter)

# install_test.py adds the example's source.
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/own_gateway.cc)
  add_executable(own_gateway own_gateway.cc)
  target_link_libraries(own_gateway PRIVATE skerry::gateway)
endif()
