# embed(TEMPLATE PATH): templates/FOLDER/FILE.in becomes PATH. Every project gets the folder "common", and every service
# gets "service" and the folder of its kind.
set(table "")
function(embed template path)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/templates/${template})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  cmake_path(GET template PARENT_PATH folder)
  set(table "${table}{\"${folder}\", \"${path}\", R\"template(${text})template\"},\n" PARENT_SCOPE)
endfunction()

embed(common/CMakeLists.txt.in CMakeLists.txt)
embed(common/CMakePresets.json.in CMakePresets.json)
embed(common/README.md.in README.md)
embed(common/clang-tidy.in .clang-tidy)
embed(common/clangd.in .clangd)
embed(common/gitignore.in .gitignore)
embed(common/workflow.yml.in .github/workflows/test.yml)
embed(common/skerry.yaml.in skerry.yaml)
embed(common/skerry.schema.json.in skerry.schema.json)
embed(service/main.cc.in @SOURCES@/main.cc)
embed(service/service.h.in @SOURCES@/service.h)
embed(service/sql_test.cc.in @TESTS@/sql_test.cc)
embed(events/events.h.in events/@ID@.h)
embed(grpc/api.proto.in proto/@PROTO@.proto)
foreach(kind http grpc events)
  embed(${kind}/service.cc.in @SOURCES@/service.cc)
  embed(${kind}/service_test.cc.in @TESTS@/service_test.cc)
  embed(${kind}/simulation_test.cc.in @TESTS@/simulation_test.cc)
endforeach()
file(CONFIGURE OUTPUT project_templates.inc CONTENT "@table@" @ONLY)

skerry_library(platform_scaffold
  SRCS add_service.cc file_changes.cc new_project.cc service_plan.cc templates.cc yaml_append.cc
  DEPS skerry::base
  PRIVATE_DEPS skerry::config skerry::platform_project skerry_re2 yaml-cpp
  TESTS add_service_test.cc new_project_test.cc yaml_append_test.cc
  TEST_DEPS skerry::disk skerry::platform_project)
target_include_directories(skerry_platform_scaffold PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
skerry_fuzzer(yaml_append SRC yaml_append_fuzzer.cc DEPS skerry::platform_scaffold
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/yaml_append)
