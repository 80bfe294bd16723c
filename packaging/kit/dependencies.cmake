# The targets of cmake/dependencies.cmake, made of the headers and archives in this folder. static_linking.cmake then
# gives each one its archive.

list(APPEND SKERRY_STATIC_LIBRARIES ${CMAKE_CURRENT_LIST_DIR}/lib)
if(TARGET skerry_kit)
  return()
endif()
find_package(Threads QUIET GLOBAL)
add_library(skerry_kit INTERFACE IMPORTED GLOBAL)
target_include_directories(skerry_kit INTERFACE ${CMAKE_CURRENT_LIST_DIR}/include)
target_link_libraries(skerry_kit INTERFACE ${CMAKE_CURRENT_LIST_DIR}/lib/libskerry_old_glibc.a pthread dl rt)

foreach(skerry_name Boost::container Boost::json CLI11::CLI11 OpenSSL::Crypto OpenSSL::SSL PkgConfig::brotli
    PkgConfig::lz4 PkgConfig::rdkafka PkgConfig::snappy PkgConfig::zstd ZLIB::ZLIB fmt::fmt prometheus-cpp::core
    protobuf::libprotobuf simdjson::simdjson skerry_backtrace skerry_crypt skerry_re2 skerry_sqlite spdlog::spdlog
    yaml-cpp)
  if(skerry_name STREQUAL "CLI11::CLI11" AND NOT TARGET ${skerry_name})
    add_library(${skerry_name} INTERFACE IMPORTED GLOBAL)
  elseif(NOT TARGET ${skerry_name})
    add_library(${skerry_name} UNKNOWN IMPORTED GLOBAL)
  endif()
  target_link_libraries(${skerry_name} INTERFACE skerry_kit)
endforeach()
set_target_properties(skerry_backtrace PROPERTIES IMPORTED_LOCATION ${CMAKE_CURRENT_LIST_DIR}/lib/libbacktrace.a)
target_link_libraries(Boost::json INTERFACE Boost::container)
target_link_libraries(OpenSSL::SSL INTERFACE OpenSSL::Crypto)
target_link_libraries(spdlog::spdlog INTERFACE fmt::fmt)
target_compile_definitions(spdlog::spdlog INTERFACE SPDLOG_COMPILED_LIB SPDLOG_FMT_EXTERNAL)
if(NOT TARGET protobuf::protoc)
  add_executable(protobuf::protoc IMPORTED GLOBAL)
endif()
set_target_properties(protobuf::protoc PROPERTIES IMPORTED_LOCATION ${CMAKE_CURRENT_LIST_DIR}/bin/protoc)
