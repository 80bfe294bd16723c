# skerry_add_service(NAME MAIN file SOURCES file ... [TESTS file ...] [SQL_TEST file] [DIRECTORY dir]
#   [DEPS target ...] [TEST_DEPS target ...] [NO_PRECOMPILED_HEADER])
#
# One service of a project: the library NAME_lib and the program NAME. With BUILD_TESTING, also the tests NAME_test,
# NAME_sql and NAME_lifetimes. With CHECK_LIFETIMES, the library itself is compiled with
# skerry_check_lifetimes(). All targets get skerry_add_checks().
#
# The files are in DIRECTORY, or else in the current source directory. The folder of MAIN and the project's root are on
# the include path. DEPS and TEST_DEPS are libraries besides skerry::service and skerry::testing_service. In debug
# builds, all services share a precompiled header, which can hide a missing include from all but the lifetime test and
# the release build.
#
#   skerry_add_service(mailer DIRECTORY services/mailer MAIN main.cc SOURCES service.cc DEPS greeter_api)

function(skerry_add_service name)
  cmake_parse_arguments(arg "NO_PRECOMPILED_HEADER" "MAIN;DIRECTORY;EDITION;SQL_TEST" "SOURCES;TESTS;DEPS;TEST_DEPS"
    ${ARGN})
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_MAIN OR NOT arg_SOURCES)
    message(FATAL_ERROR "skerry_add_service(${name}): expected MAIN with one file, SOURCES, and optionally TESTS, "
      "SQL_TEST, DIRECTORY, DEPS, TEST_DEPS and NO_PRECOMPILED_HEADER")
  endif()
  if(DEFINED arg_DIRECTORY)
    foreach(files arg_MAIN arg_SOURCES arg_TESTS arg_SQL_TEST)
      list(TRANSFORM ${files} PREPEND "${arg_DIRECTORY}/" REGEX "^[^/]")
    endforeach()
  endif()
  cmake_path(ABSOLUTE_PATH arg_MAIN)
  cmake_path(GET arg_MAIN PARENT_PATH own_headers)

  add_library(${name}_lib STATIC ${arg_SOURCES})
  target_include_directories(${name}_lib PUBLIC ${own_headers} ${PROJECT_SOURCE_DIR})
  target_compile_options(${name}_lib PRIVATE -Wall -Wextra -Wno-missing-field-initializers
    # GCC reports the frame of any coroutine that holds a lambda, and the error of a Result that an awaiter moves.
    "$<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage;-Wno-maybe-uninitialized>")
  target_link_libraries(${name}_lib PUBLIC ${arg_DEPS} skerry::service)
  add_executable(${name} ${arg_MAIN})
  target_link_libraries(${name} PRIVATE ${name}_lib)
  set(targets ${name})
  if(CHECK_LIFETIMES AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    skerry_check_lifetimes(${name}_lib)
  else()
    list(APPEND targets ${name}_lib)
  endif()

  if(BUILD_TESTING AND arg_TESTS)
    _skerry_find_gtest()
    add_executable(${name}_test ${arg_TESTS})
    target_link_libraries(${name}_test PRIVATE ${name}_lib ${arg_TEST_DEPS} skerry::testing_service GTest::gtest_main)
    add_test(NAME ${name}_test COMMAND ${name}_test)
    list(APPEND targets ${name}_test)
  endif()

  if(BUILD_TESTING AND arg_SQL_TEST)
    _skerry_find_gtest()
    # Only the test builds it, because it compiles the service once more.
    add_executable(${name}_sql_check EXCLUDE_FROM_ALL ${arg_SQL_TEST})
    target_link_libraries(${name}_sql_check PRIVATE ${name}_lib ${arg_TEST_DEPS} skerry::testing_sql GTest::gtest_main)
    add_custom_target(${name}_sql COMMAND ${name}_sql_check)
    add_test(NAME ${name}_sql COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target ${name}_sql)
    set_tests_properties(${name}_sql PROPERTIES RESOURCE_LOCK skerry_build_folder)
    cmake_language(EVAL CODE "cmake_language(DEFER CALL _skerry_fill_sql_check ${name} [[${arg_MAIN}]])")
    list(APPEND targets ${name}_sql_check)
  endif()

  foreach(target ${name}_lib ${targets})
    skerry_add_checks(${target})
  endforeach()

  # These calls wait for the end of the directory, so that they see what the project adds to the targets.
  if(BUILD_TESTING)
    cmake_language(EVAL CODE "cmake_language(DEFER CALL skerry_add_lifetimes_test ${name}_lifetimes ${name}_lib)")
  endif()
  if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT arg_NO_PRECOMPILED_HEADER)
    foreach(target IN LISTS targets)
      cmake_language(EVAL CODE "cmake_language(DEFER CALL _skerry_share_precompiled_header ${target})")
    endforeach()
  endif()
endfunction()

# skerry_add_simulation(SOURCES file ... [DEPS target ...])
#
# With BUILD_TESTING, adds to the test program system_simulation, which `skerry simulate` runs. Call it once or several
# times. docs/build/simulation.md explains such tests.
function(skerry_add_simulation)
  cmake_parse_arguments(arg "" "EDITION" "SOURCES;DEPS" ${ARGN})
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR "skerry_add_simulation: expected SOURCES, and optionally DEPS")
  endif()
  if(NOT BUILD_TESTING)
    return()
  endif()
  if(NOT TARGET system_simulation)
    _skerry_find_gtest()
    add_executable(system_simulation)
    set_target_properties(system_simulation PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
    target_link_libraries(system_simulation PRIVATE skerry::simulator GTest::gtest_main)
    target_compile_definitions(system_simulation PRIVATE SKERRY_PROJECT_FILE="${PROJECT_SOURCE_DIR}/skerry.yaml"
      SKERRY_REGRESSIONS_FILE="${PROJECT_SOURCE_DIR}/simulation.seeds")
    skerry_add_checks(system_simulation)
    add_test(NAME simulation COMMAND system_simulation)
    if(CMAKE_BUILD_TYPE STREQUAL "Debug")
      cmake_language(DEFER CALL _skerry_share_precompiled_header system_simulation)
    endif()
  endif()
  target_sources(system_simulation PRIVATE ${arg_SOURCES})
  target_link_libraries(system_simulation PRIVATE ${arg_DEPS})
endfunction()

# skerry_add_checks(TARGET)
#
# Makes a dropped Result and a forgotten co_await or co_return errors in the target's own sources. Programs that link
# the target lose the code, data and shared libraries that nothing refers to.
function(skerry_add_checks target)
  target_link_options(${target} PUBLIC LINKER:--gc-sections,--as-needed)
  target_compile_options(${target} PRIVATE
    "$<$<COMPILE_LANGUAGE:CXX>:-Werror=return-type;-Werror=unused-result;-Werror=unused-value>"
    # For a stored Task. With NDEBUG, this would also refuse a variable that only an assert() reads.
    "$<$<AND:$<COMPILE_LANGUAGE:CXX>,$<CONFIG:Debug>>:-Werror=unused-variable;-Wno-error=unused-const-variable>")
endfunction()

# Projects of release 0.3 write this, and EDITION in the functions above.
function(skerry_set_edition target year)
  skerry_add_checks(${target})
endfunction()

# skerry_add_checked_sql(TARGET SOURCES file ... [LISTED file ...])
#
# Compiles copies of the sources into a test program, in which skerry::testing::check_sql then finds their statements.
# The program may also link the originals, from a static library. The calls in LISTED files are reported as unchecked.
function(skerry_add_checked_sql target)
  cmake_parse_arguments(arg "" "" "SOURCES;LISTED" ${ARGN})
  if(NOT TARGET skerry_sql_scan)
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/skerry_sql_scan.cc CONTENT "")
    add_executable(skerry_sql_scan EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/generated/skerry_sql_scan.cc)
    target_link_libraries(skerry_sql_scan PRIVATE skerry::testing_sql_scan_main)
    set_target_properties(skerry_sql_scan PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  endif()
  set(number 0)
  foreach(source IN LISTS arg_SOURCES arg_LISTED)
    set(is_compiled 0)
    if(source IN_LIST arg_SOURCES)
      set(is_compiled 1)
    endif()
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(GET source PARENT_PATH folder)
    math(EXPR number "${number} + 1")
    set(copy ${CMAKE_CURRENT_BINARY_DIR}/generated/${target}_${number}.cc)
    file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/generated)
    add_custom_command(OUTPUT ${copy} COMMAND skerry_sql_scan ${copy} ${source} ${is_compiled}
      DEPENDS skerry_sql_scan ${source} DEPFILE ${copy}.d VERBATIM)
    foreach(property COMPILE_DEFINITIONS COMPILE_FLAGS COMPILE_OPTIONS INCLUDE_DIRECTORIES)
      get_property(value SOURCE ${source} PROPERTY ${property})
      set_property(SOURCE ${copy} PROPERTY ${property} ${value})
    endforeach()
    set_property(SOURCE ${copy} APPEND PROPERTY COMPILE_OPTIONS "-iquote${folder}")
    target_sources(${target} PRIVATE ${copy})
  endforeach()
endfunction()

function(_skerry_fill_sql_check name main)
  foreach(property INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_FEATURES COMPILE_OPTIONS LINK_LIBRARIES)
    get_property(value TARGET ${name}_lib PROPERTY ${property})
    set_property(TARGET ${name}_sql_check APPEND PROPERTY ${property} ${value})
  endforeach()
  get_target_property(all ${name}_lib SOURCES)
  set(sources "")
  foreach(source IN LISTS all)
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(IS_PREFIX CMAKE_CURRENT_BINARY_DIR ${source} is_generated)
    if(source MATCHES "\\.(cc|cpp|cxx)$" AND NOT is_generated AND EXISTS ${source})
      list(APPEND sources ${source})
    endif()
  endforeach()
  skerry_add_checked_sql(${name}_sql_check SOURCES ${sources} LISTED ${main})
endfunction()

function(_skerry_find_gtest)
  find_package(GTest QUIET)
  if(NOT GTest_FOUND)
    message(FATAL_ERROR "The tests need GoogleTest: install libgtest-dev, or configure with -DBUILD_TESTING=OFF.")
  endif()
endfunction()

# A target that compiles the sources of another one in the same way, and only on request.
function(_skerry_copy_target copy original)
  add_library(${copy} OBJECT EXCLUDE_FROM_ALL)
  foreach(property SOURCES INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_FEATURES COMPILE_OPTIONS CXX_STANDARD
      LINK_LIBRARIES)
    get_property(value TARGET ${original} PROPERTY ${property})
    set_property(TARGET ${copy} PROPERTY ${property} ${value})
  endforeach()
  # The original's build generates the headers.
  add_dependencies(${copy} ${original})
endfunction()

function(_skerry_share_precompiled_header target)
  # Compilers refuse a header that was precompiled for another language or kind of code.
  foreach(property DISABLE_PRECOMPILE_HEADERS PRECOMPILE_HEADERS PRECOMPILE_HEADERS_REUSE_FROM
      POSITION_INDEPENDENT_CODE)
    get_target_property(value ${target} ${property})
    if(value)
      return()
    endif()
  endforeach()
  get_target_property(sources ${target} SOURCES)
  if(CMAKE_DISABLE_PRECOMPILE_HEADERS OR sources MATCHES "\\.c(;|$)")
    return()
  endif()

  set(shared skerry_service_headers)
  if(NOT TARGET ${shared})
    set(source ${CMAKE_CURRENT_BINARY_DIR}/generated/${shared}.cc)
    file(CONFIGURE OUTPUT ${source} CONTENT "")
    add_library(${shared} OBJECT EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${shared} PRIVATE skerry::service)
    skerry_add_checks(${shared})
    # Not skerry/base/model.h, whose short names a program gets only by asking for them.
    target_precompile_headers(${shared} PRIVATE
      <skerry/service/service.h> <skerry/sql/database.h> <skerry/events/service_bus.h> <google/protobuf/message.h>)
    set_target_properties(${shared} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
    # Many libraries pass this option on to their users, and the header must agree with them.
    target_compile_options(${shared} PRIVATE -pthread)
  endif()
  # clang-tidy cannot read the precompiled header of another compiler, so tools get the commands of a copy.
  if(CMAKE_EXPORT_COMPILE_COMMANDS)
    _skerry_copy_target(${target}_for_tools ${target})
    set_target_properties(${target} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  endif()
  target_compile_options(${target} PRIVATE -pthread)
  target_precompile_headers(${target} REUSE_FROM ${shared})
endfunction()
