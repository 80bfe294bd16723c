# Every compilation waits for this program (cmake/skerry_awaits.cmake), so it links none of Skerry,
# and is optimised just enough. Its tests are in tests/awaits.
add_executable(skerry-check-awaits flow.cc main.cc rules.cc syntax.cc)
add_executable(skerry::skerry-check-awaits ALIAS skerry-check-awaits)
target_include_directories(skerry-check-awaits PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(skerry-check-awaits PRIVATE -O1 -g0)
set_target_properties(skerry-check-awaits PROPERTIES INTERPROCEDURAL_OPTIMIZATION OFF)
if(SKERRY_STATIC_LIBRARIES)
  target_link_options(skerry-check-awaits PRIVATE -static-libstdc++ -static-libgcc)
endif()

add_dependencies(skerry_base skerry-check-awaits)
_skerry_check_awaits(skerry_base $<TARGET_FILE:skerry-check-awaits>)

if(SKERRY_INSTALL)
  install(TARGETS skerry-check-awaits EXPORT skerryTargets)
  install(FILES ${PROJECT_SOURCE_DIR}/cmake/skerry_awaits.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/skerry)
endif()
