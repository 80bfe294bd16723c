# embed(TEMPLATE PATH): templates/KIND/FILE.in becomes PATH in a new project of that kind, or of any kind for "common".
set(table "")
function(embed template path)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/templates/${template})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  cmake_path(GET template PARENT_PATH kind)
  set(table "${table}{\"${kind}\", \"${path}\", R\"template(${text})template\"},\n" PARENT_SCOPE)
endfunction()

embed(common/CMakeLists.txt.in CMakeLists.txt)
embed(common/CMakePresets.json.in CMakePresets.json)
embed(common/README.md.in README.md)
embed(common/clang-tidy.in .clang-tidy)
embed(common/clangd.in .clangd)
embed(common/gitignore.in .gitignore)
embed(common/skerry.yaml.in skerry.yaml)
embed(common/skerry.schema.json.in skerry.schema.json)
embed(common/main.cc.in src/main.cc)
embed(common/service.h.in src/service.h)
embed(events/events.h.in src/events.h)
embed(grpc/api.proto.in proto/api.proto)
foreach(kind http grpc events)
  embed(${kind}/service.cc.in src/service.cc)
  embed(${kind}/service_test.cc.in tests/service_test.cc)
endforeach()
file(CONFIGURE OUTPUT project_templates.inc CONTENT "@table@" @ONLY)

skerry_library(cmd_new
  SRCS new_command.cc
  DEPS skerry::base
  PRIVATE_DEPS skerry::platform_project
  TESTS new_command_test.cc
  TEST_DEPS skerry::disk)
target_include_directories(skerry_cmd_new PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
