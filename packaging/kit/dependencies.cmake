# The targets of cmake/dependencies.cmake, made of the headers and archives in this folder. static_linking.cmake then
# gives each one its archive.

list(APPEND SKERRY_STATIC_LIBRARIES ${CMAKE_CURRENT_LIST_DIR}/lib)
# The project's own find_package() calls must not find other versions, such as those of a conda environment on PATH.
list(PREPEND CMAKE_PREFIX_PATH ${CMAKE_CURRENT_LIST_DIR}/packages ${CMAKE_CURRENT_LIST_DIR})
# They find the glibc that the compiler uses before the system's, and none of the libraries of the toolchain's programs.
list(PREPEND CMAKE_SYSTEM_PREFIX_PATH ${skerry_kit_toolchain}/x86_64-conda-linux-gnu/sysroot/usr)
list(APPEND CMAKE_IGNORE_PATH ${skerry_kit_toolchain}/lib)
if(TARGET skerry_kit)
  return()
endif()
find_package(Threads QUIET GLOBAL)
add_library(skerry_kit INTERFACE IMPORTED GLOBAL)
target_include_directories(skerry_kit INTERFACE ${CMAKE_CURRENT_LIST_DIR}/include)
target_link_libraries(skerry_kit INTERFACE ${CMAKE_CURRENT_LIST_DIR}/lib/libskerry_old_glibc.a pthread dl rt)

set(skerry_header_only Boost::boost Boost::headers CLI11::CLI11)
foreach(skerry_name ${skerry_header_only} Boost::container Boost::json OpenSSL::Crypto OpenSSL::SSL PkgConfig::brotli
    PkgConfig::lz4 PkgConfig::rdkafka Snappy::snappy PkgConfig::zstd ZLIB::ZLIB fmt::fmt prometheus-cpp::core
    protobuf::libprotobuf simdjson::simdjson skerry_crypt skerry_re2 skerry_sqlite yaml-cpp)
  if(TARGET ${skerry_name})
    get_target_property(skerry_headers ${skerry_name} INTERFACE_INCLUDE_DIRECTORIES)
    if(skerry_headers AND NOT EXISTS "${skerry_headers}/../lib/libskerry_old_glibc.a")
      message(FATAL_ERROR " ${skerry_name} is from ${skerry_headers}, and Skerry needs the kit's; "
        "call find_package(skerry) first, and delete the build directory")
    endif()
  elseif(skerry_name IN_LIST skerry_header_only)
    add_library(${skerry_name} INTERFACE IMPORTED GLOBAL)
  else()
    add_library(${skerry_name} UNKNOWN IMPORTED GLOBAL)
  endif()
  target_link_libraries(${skerry_name} INTERFACE skerry_kit)
endforeach()
target_include_directories(Boost::headers INTERFACE ${CMAKE_CURRENT_LIST_DIR}/include)
target_link_libraries(Boost::json INTERFACE Boost::container)
target_link_libraries(OpenSSL::SSL INTERFACE OpenSSL::Crypto)
if(NOT TARGET protobuf::protoc)
  add_executable(protobuf::protoc IMPORTED GLOBAL)
endif()
set_target_properties(protobuf::protoc PROPERTIES IMPORTED_LOCATION ${CMAKE_CURRENT_LIST_DIR}/bin/protoc)
