# What only building Skerry needs, in addition to dependencies.cmake.

set(skerry_missing "")
skerry_find_module(libpq-dev libpq libpq>=15)
skerry_find_module(libjemalloc-dev jemalloc jemalloc)
find_path(SKERRY_TOML_HEADERS toml++/toml.h)
if(NOT SKERRY_TOML_HEADERS)
  list(APPEND skerry_missing libtomlplusplus-dev)
endif()
if(NOT TARGET protobuf::libprotoc)
  list(APPEND skerry_missing libprotoc-dev)
endif()
if(SKERRY_BUILD_TESTS)
  skerry_find(libgmock-dev GTest)
  # The reference that our HTTP/2 is tested against.
  skerry_find_module(libnghttp2-dev nghttp2 libnghttp2)
  include(GoogleTest)
endif()
if(skerry_missing)
  list(JOIN skerry_missing " " skerry_missing)
  message(FATAL_ERROR " Skerry needs packages that are missing: apt-get install ${skerry_missing}")
endif()

# libbacktrace's header is among GCC's own, which are not for clang, so that folder is searched last.
cmake_path(GET SKERRY_backtrace_LIBRARY PARENT_PATH backtrace_folder)
find_path(SKERRY_BACKTRACE_HEADERS backtrace.h PATHS ${backtrace_folder}/include REQUIRED)
set_target_properties(skerry_backtrace PROPERTIES INTERFACE_COMPILE_OPTIONS -idirafter${SKERRY_BACKTRACE_HEADERS})
