# Makes programs that need only glibc, by pointing the targets of dependencies.cmake at static libraries. Those that
# Debian does not ship are in the folder SKERRY_STATIC_LIBRARIES (packaging/static_libraries.py). The installed package
# uses this file too. Compiler flags stay the same, so a static build shares its objects with the others.

# Returns the path of libNAME.a in `result`.
function(skerry_find_archive result name)
  find_file(archive lib${name}.a PATHS ${SKERRY_STATIC_LIBRARIES} ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES}
    NO_DEFAULT_PATH NO_CACHE NO_CMAKE_FIND_ROOT_PATH)
  if(NOT archive)
    message(FATAL_ERROR " lib${name}.a is neither in ${SKERRY_STATIC_LIBRARIES} nor among the system's libraries")
  endif()
  set(${result} ${archive} PARENT_SCOPE)
endfunction()

# skerry_use_archive(TARGET NAME [NEEDED...]): TARGET becomes libNAME.a. Each of NEEDED is a target or another NAME.
function(skerry_use_archive target name)
  if(NOT TARGET ${target})
    return()
  endif()
  skerry_find_archive(own ${name})
  get_target_property(type ${target} TYPE)
  if(type STREQUAL "INTERFACE_LIBRARY")
    set_property(TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES ${own})
  else()
    get_property(configurations TARGET ${target} PROPERTY IMPORTED_CONFIGURATIONS)
    list(TRANSFORM configurations PREPEND IMPORTED_LOCATION_)
    foreach(property IMPORTED_LOCATION ${configurations})
      set_property(TARGET ${target} PROPERTY ${property} ${own})
    endforeach()
  endif()
  foreach(needed IN LISTS ARGN)
    if(NOT TARGET ${needed})
      skerry_find_archive(needed ${needed})
    endif()
    set_property(TARGET ${target} APPEND PROPERTY INTERFACE_LINK_LIBRARIES $<LINK_ONLY:${needed}>)
  endforeach()
endfunction()

# No update of the system reaches a static program, and Skerry guards only its own connections. The headers may be
# older than the archive, so the version is read from the archive.
function(skerry_require_fixed_sqlite)
  skerry_find_archive(sqlite sqlite3)
  file(STRINGS ${sqlite} version REGEX "^3\\.[0-9]+\\.[0-9]+$" LIMIT_COUNT 1)
  if(NOT version VERSION_GREATER_EQUAL 3.51.3)
    message(FATAL_ERROR " ${sqlite} has SQLite '${version}', and versions before 3.51.3 can lose commits; "
      "run packaging/static_libraries.py ${SKERRY_STATIC_LIBRARIES}")
  endif()
endfunction()

if(TARGET skerry_libpq)
  return()
endif()
skerry_require_fixed_sqlite()
add_library(skerry_libpq INTERFACE IMPORTED GLOBAL)
list(GET SKERRY_STATIC_LIBRARIES 0 skerry_own_archives)

skerry_use_archive(Boost::container boost_container)
skerry_use_archive(Boost::json boost_json)
skerry_use_archive(OpenSSL::Crypto crypto ZLIB::ZLIB PkgConfig::zstd)
skerry_use_archive(OpenSSL::SSL ssl)
skerry_use_archive(PkgConfig::brotli brotlienc brotlidec brotlicommon)
skerry_use_archive(PkgConfig::jemalloc jemalloc_pic)
skerry_use_archive(PkgConfig::lz4 lz4)
skerry_use_archive(PkgConfig::rdkafka rdkafka OpenSSL::SSL PkgConfig::lz4)
skerry_use_archive(Snappy::snappy snappy)
skerry_use_archive(PkgConfig::zstd zstd)
skerry_use_archive(skerry_sqlite sqlite3)
# A service that links SQLite itself must get the same copy.
skerry_use_archive(SQLite3::SQLite3 sqlite3)
skerry_use_archive(ZLIB::ZLIB z)
skerry_use_archive(fmt::fmt fmt)
skerry_use_archive(prometheus-cpp::core prometheus-cpp-core)
skerry_use_archive(protobuf::libprotobuf protobuf ZLIB::ZLIB)
skerry_use_archive(protobuf::libprotoc protoc protobuf::libprotobuf)
skerry_use_archive(simdjson::simdjson simdjson)
skerry_use_archive(skerry_crypt crypt)
skerry_use_archive(skerry_libpq pq pgcommon_shlib pgport_shlib OpenSSL::SSL)
skerry_use_archive(skerry_re2 re2)
skerry_use_archive(yaml-cpp yaml-cpp)
# Every program links fmt. The two files let exceptions pass between it and shared libraries (packaging/runtime).
set_property(TARGET fmt::fmt APPEND PROPERTY INTERFACE_LINK_OPTIONS
  -static-libstdc++ -static-libgcc LINKER:--gc-sections ${skerry_own_archives}/unwinders.o
  LINKER:--export-dynamic-symbol-list=${skerry_own_archives}/exports.txt)
# A shared library such as libcurl must not get some functions from the program, and the rest from another version.
foreach(skerry_name brotlicommon brotlidec brotlienc crypto lz4 pq rdkafka ssl z zstd)
  set_property(TARGET fmt::fmt APPEND PROPERTY INTERFACE_LINK_OPTIONS LINKER:--exclude-libs=lib${skerry_name}.a)
endforeach()
