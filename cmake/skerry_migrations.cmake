# skerry_add_migrations(TARGET FILES file.sql ... [NAME name])
#
# Compiles migration files into a target that links skerry::sql or skerry::service. The target, and whatever links it,
# can then include "NAME.h" and call NAME(), which returns a skerry::sql::MigrationSet.
#
#   skerry_add_migrations(todo FILES migrations/0001_users.sql migrations/0002_add_email.sql)
#
# Each target gets its own set, also when one test links several services, as long as a source file of that target
# includes the header and makes the call.
#
# FILES  in any order; absolute, or relative to the current source directory
# NAME   "migrations" unless given; a source file that needs two sets needs different names for them

function(skerry_add_migrations target)
  cmake_parse_arguments(arg "" "NAME" "FILES" ${ARGN})
  if(NOT arg_NAME)
    set(arg_NAME migrations)
  endif()
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_FILES MATCHES "\\.[Ss][Qq][Ll](;|$)")
    message(FATAL_ERROR "skerry_add_migrations(${target}): expected FILES with a .sql file, and optionally NAME")
  endif()
  if(NOT arg_NAME MATCHES "^[A-Za-z_][A-Za-z0-9_]*$")
    message(FATAL_ERROR "skerry_add_migrations(${target}): NAME must be a C++ identifier, not '${arg_NAME}'")
  endif()

  # The library decides what each file is, so it gets all names, and the bytes as they are.
  set(files "")
  foreach(path IN LISTS arg_FILES)
    get_filename_component(path "${path}" ABSOLUTE)
    get_filename_component(name "${path}" NAME)
    if(name MATCHES "^\\.")
      continue()
    endif()
    if(NOT EXISTS "${path}" OR IS_DIRECTORY "${path}")
      message(FATAL_ERROR "skerry_add_migrations(${target}): ${path} is not a file")
    endif()
    set(bytes "")
    if(name MATCHES "\\.[Ss][Qq][Ll]$")
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${path}")
      file(READ "${path}" bytes HEX)
      string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
    endif()
    string(APPEND files "  files.push_back({R\"name(${name})name\", \"${bytes}\"s});\n")
  endforeach()

  # NAME() is inlined into a call of the target's own function, or the linker would give all services of a test the same
  # set. Unlike a namespace, this agrees with a declaration in the program, which alone gets the weak definition.
  string(MD5 own "${target} ${arg_NAME}")
  set(own skerry_migrations_${own})
  set(out "${CMAKE_CURRENT_BINARY_DIR}/generated/${target}_${arg_NAME}")
  file(CONFIGURE OUTPUT "${out}/${arg_NAME}.h" @ONLY CONTENT [[
#pragma once
#include "skerry/sql/migration_set.h"
skerry::sql::MigrationSet @own@();
extern inline __attribute__((gnu_inline, always_inline)) skerry::sql::MigrationSet @arg_NAME@() { return @own@(); }
]])
  file(CONFIGURE OUTPUT "${out}/${arg_NAME}.cc" @ONLY CONTENT [[
#include "skerry/sql/migration_set.h"
#pragma GCC diagnostic ignored "-Woverlength-strings"
skerry::sql::MigrationSet @own@();
skerry::sql::MigrationSet @own@() {
  using namespace std::string_literals;
  std::vector<skerry::sql::MigrationFile> files;
@files@  return skerry::sql::MigrationSet::from_files(std::move(files));
}
skerry::sql::MigrationSet @arg_NAME@();
__attribute__((weak)) skerry::sql::MigrationSet @arg_NAME@() { return @own@(); }
]])
  set_source_files_properties("${out}/${arg_NAME}.cc" TARGET_DIRECTORY ${target}
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_sources(${target} PRIVATE "${out}/${arg_NAME}.cc")
  target_include_directories(${target} PUBLIC "$<BUILD_INTERFACE:${out}>")
endfunction()
