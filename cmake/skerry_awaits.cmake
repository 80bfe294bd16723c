# With GCC, puts skerry-check-awaits before the compiler's command in every target that links Skerry, directly or not.
# It stops the build at a statement that GCC may compile wrongly. See docs/build/coroutine-mistakes.md.
#
# A library cannot pass a launcher on to its users. So it passes on a property, and once the project has made all its
# targets, each gets a launcher that depends on that property. The launcher is not in compile_commands.json, goes
# before ccache, and is no input of the object files.

# `base` is the library that all others link, and `program` is the path of skerry-check-awaits.
function(_skerry_check_awaits base program)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    return()
  endif()
  set_target_properties(${base} PROPERTIES
    TRANSITIVE_LINK_PROPERTIES SKERRY_CHECKS_AWAITS SKERRY_CHECKS_AWAITS ON INTERFACE_SKERRY_CHECKS_AWAITS ON)
  get_property(is_arranged GLOBAL PROPERTY SKERRY_AWAIT_CHECK SET)
  if(is_arranged)
    return()
  endif()
  set_property(GLOBAL PROPERTY SKERRY_AWAIT_CHECK ${CMAKE_CROSSCOMPILING_EMULATOR} ${program} --)
  # Deferred twice, so that it also follows the project's own deferred calls.
  cmake_language(DEFER DIRECTORY ${CMAKE_SOURCE_DIR}
    CALL cmake_language DEFER CALL _skerry_set_launchers_below ${CMAKE_SOURCE_DIR})
endfunction()

function(_skerry_set_launchers_below folder)
  get_property(check GLOBAL PROPERTY SKERRY_AWAIT_CHECK)
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_property(launcher TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER)
    set(checked ${check} ${launcher})
    set(links_skerry "$<BOOL:$<TARGET_PROPERTY:${target},SKERRY_CHECKS_AWAITS>>")
    set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER
      "$<${links_skerry}:${checked}>$<$<NOT:${links_skerry}>:${launcher}>")
  endforeach()
  get_property(children DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(child IN LISTS children)
    _skerry_set_launchers_below(${child})
  endforeach()
endfunction()
