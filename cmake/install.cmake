# skerry_install(): installs the package, so that find_package(skerry CONFIG) provides skerry::base and the others.
#
# The package has the libraries below skerry/ except those in MODULE/testing/, skerry::gateway, skerry::simulator, the
# libraries that they link, the public and internal headers, the CMake functions for users, files for pkg-config, and
# the programs skerry and protoc-gen-skerry. The target skerry_installable builds all of it.

include(CMakePackageConfigHelpers)
include(${CMAKE_CURRENT_LIST_DIR}/pkg_config.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/standard_library.cmake)

# Adds to the list in `result` the libraries below the folder.
function(skerry_libraries_of folder result)
  set(found ${${result}})
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    if(type MATCHES "^(STATIC|INTERFACE)_LIBRARY$")
      list(APPEND found ${target})
    endif()
  endforeach()
  get_property(children DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(child IN LISTS children)
    if(NOT child MATCHES "/testing$" OR folder STREQUAL "${PROJECT_SOURCE_DIR}/skerry")
      skerry_libraries_of(${child} found)
    endif()
  endforeach()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# Adds to the list in `result` what its libraries are linked with, as far as it is built here.
function(skerry_add_linked result)
  set(waiting ${${result}})
  set(all ${waiting})
  while(waiting)
    list(POP_FRONT waiting target)
    set(linked)
    foreach(property LINK_LIBRARIES INTERFACE_LINK_LIBRARIES)
      get_target_property(names ${target} ${property})
      if(names)
        list(APPEND linked ${names})
      endif()
    endforeach()
    foreach(name IN LISTS linked)
      string(REGEX REPLACE "^\\$<LINK_ONLY:(.*)>$" "\\1" name "${name}")
      if(TARGET "${name}")
        get_target_property(original ${name} ALIASED_TARGET)
        if(original)
          set(name ${original})
        endif()
        get_target_property(imported ${name} IMPORTED)
        if(NOT imported AND NOT name IN_LIST all)
          list(APPEND all ${name})
          list(APPEND waiting ${name})
        endif()
      endif()
    endforeach()
  endwhile()
  set(${result} ${all} PARENT_SCOPE)
endfunction()

# The headers that protoc and the generator wrote stand beside the sources, under the path that is included; below a
# folder of the library's own where skerry_proto_library made them.
function(skerry_install_generated_headers target)
  get_target_property(sources ${target} SOURCES)
  # The platform's storage formats are private.
  list(FILTER sources EXCLUDE REGEX "^${PROJECT_BINARY_DIR}/platform/")
  foreach(source IN LISTS sources)
    if(source MATCHES "^${PROJECT_BINARY_DIR}/(.*/generated/${target}/)?(.*)\\.(pb|skerry)\\.cc$")
      get_filename_component(folder "${CMAKE_MATCH_2}" DIRECTORY)
      string(REGEX REPLACE "\\.cc$" ".h" header ${source})
      install(FILES ${header} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/${folder})
    endif()
  endforeach()
endfunction()

# Installs MODULE/*.h and MODULE/internal/*.h. Other subfolders are private.
function(skerry_install_headers)
  get_property(modules DIRECTORY ${PROJECT_SOURCE_DIR}/skerry PROPERTY SUBDIRECTORIES)
  list(TRANSFORM modules APPEND /internal OUTPUT_VARIABLE internals)
  foreach(folder IN LISTS modules internals)
    if(IS_DIRECTORY ${folder})
      cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE path)
      # The expression matches subfolders: names without an extension.
      install(DIRECTORY ${folder}/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/${path}
        FILES_MATCHING PATTERN "*.h" REGEX "/${path}/+[^./]+$" EXCLUDE)
    endif()
  endforeach()
endfunction()

function(skerry_install)
  set(libraries skerry_gateway skerry_simulator)
  skerry_libraries_of(${PROJECT_SOURCE_DIR}/skerry libraries)
  skerry_standard_library(skerry_built_on)
  skerry_install_pkg_config(${libraries})
  skerry_add_linked(libraries)
  foreach(target IN LISTS libraries)
    get_target_property(type ${target} TYPE)
    if(NOT type STREQUAL "INTERFACE_LIBRARY")
      skerry_install_generated_headers(${target})
    endif()
  endforeach()
  # In a folder of its own, where it cannot hide a project's copy.
  list(APPEND libraries skerry_protovalidate)
  install(FILES ${PROJECT_SOURCE_DIR}/proto/protovalidate/buf/validate/validate.proto
    ${PROJECT_BINARY_DIR}/proto/protovalidate/generated/skerry_protovalidate/buf/validate/validate.pb.h
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/skerry-protovalidate/buf/validate)

  # An installed library needs machine code, which any compiler can link, beside the intermediate code.
  if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
    set_property(TARGET ${libraries} APPEND PROPERTY COMPILE_OPTIONS -ffat-lto-objects)
  endif()

  set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/skerry)
  # The generator is part of the package: skerry_proto_library runs it in the project outside.
  install(TARGETS ${libraries} protoc-gen-skerry EXPORT skerryTargets)
  install(TARGETS skerry)
  add_custom_target(skerry_installable)
  add_dependencies(skerry_installable ${libraries} protoc-gen-skerry skerry)
  install(EXPORT skerryTargets NAMESPACE skerry:: DESTINATION ${package_folder})
  # What .proto files outside import.
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/proto/google DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
    FILES_MATCHING PATTERN "*.proto")
  skerry_install_headers()
  install(FILES ${PROJECT_SOURCE_DIR}/packaging/skerry_gdb.py DESTINATION ${CMAKE_INSTALL_DATADIR}/skerry)
  set(static_folder ${CMAKE_INSTALL_LIBDIR}/skerry)
  set(is_static FALSE)
  if(SKERRY_STATIC_LIBRARIES)
    set(is_static TRUE)
    install(DIRECTORY ${SKERRY_STATIC_LIBRARIES}/ DESTINATION ${static_folder} PATTERN include EXCLUDE)
  endif()
  configure_package_config_file(${PROJECT_SOURCE_DIR}/cmake/skerryConfig.cmake.in
    ${PROJECT_BINARY_DIR}/package/skerryConfig.cmake INSTALL_DESTINATION ${package_folder} PATH_VARS static_folder)
  write_basic_package_version_file(${PROJECT_BINARY_DIR}/package/skerryConfigVersion.cmake
    COMPATIBILITY AnyNewerVersion)
  install(FILES
    ${PROJECT_BINARY_DIR}/package/skerryConfig.cmake ${PROJECT_BINARY_DIR}/package/skerryConfigVersion.cmake
    ${PROJECT_SOURCE_DIR}/cmake/dependencies.cmake ${PROJECT_SOURCE_DIR}/cmake/skerry_protobuf.cmake
    ${PROJECT_SOURCE_DIR}/cmake/skerry_lifetimes.cmake ${PROJECT_SOURCE_DIR}/cmake/compiler_check.cmake
    ${PROJECT_SOURCE_DIR}/cmake/static_linking.cmake ${PROJECT_SOURCE_DIR}/cmake/skerry_migrations.cmake
    ${PROJECT_SOURCE_DIR}/cmake/skerry_service.cmake ${PROJECT_SOURCE_DIR}/cmake/standard_library.cmake
    ${PROJECT_SOURCE_DIR}/cmake/clang.cmake
    DESTINATION ${package_folder})
endfunction()
