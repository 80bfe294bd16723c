# skerry_install_pkg_config(TARGET...): installs a file for pkg-config for each target that is one of Skerry's modules,
# for other build systems. That of skerry::service is skerry.pc, and that of skerry::NAME is skerry-NAME.pc.
#
# Each file lists all that its library needs, and not other files: some versions of pkg-config take exponential time
# for a dense graph.

# The flags that link the library at `path`.
function(skerry_file_flags result path)
  cmake_path(GET path PARENT_PATH folder)
  cmake_path(GET path FILENAME file)
  # An archive by its file name, because a shared library may be beside it.
  string(REGEX REPLACE "^:lib(.+)\\.so[.0-9]*$" "\\1" name ":${file}")
  if(folder IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
    set(${result} -l${name} PARENT_SCOPE)
  else()
    set(${result} -L${folder} -l${name} PARENT_SCOPE)
  endif()
endfunction()

# The flags of the target itself, without those of what it links.
function(skerry_own_flags result target)
  get_target_property(type ${target} TYPE)
  get_target_property(is_imported ${target} IMPORTED)
  set(flags "")
  if(is_imported AND NOT type STREQUAL "INTERFACE_LIBRARY")
    get_target_property(path ${target} LOCATION)
    skerry_file_flags(flags ${path})
  elseif(NOT type STREQUAL "INTERFACE_LIBRARY")
    get_target_property(name ${target} NAME)
    set(flags -l${name})
  endif()
  get_property(options TARGET ${target} PROPERTY INTERFACE_LINK_OPTIONS)
  list(TRANSFORM options REPLACE "^LINKER:" "-Wl,")
  list(APPEND flags ${options})
  if(is_imported)
    get_property(folders TARGET ${target} PROPERTY INTERFACE_INCLUDE_DIRECTORIES)
    list(REMOVE_ITEM folders ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
    list(TRANSFORM folders PREPEND -I)
    list(APPEND flags ${folders})
  endif()
  set(${result} ${flags} PARENT_SCOPE)
endfunction()

# The flags of the target and of all that it links. Each library comes before those that it needs.
function(skerry_all_flags result target)
  get_property(flags GLOBAL PROPERTY SKERRY_FLAGS_${target})
  if(NOT flags)
    skerry_own_flags(flags ${target})
    get_property(items TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES)
    list(TRANSFORM items REPLACE "^\\$<LINK_ONLY:(.*)>$" "\\1")
    # What is left of generator expressions is for other systems, or for Skerry's own build.
    list(FILTER items EXCLUDE REGEX "[<>]|^::@|^$")
    foreach(item IN LISTS items)
      if(TARGET ${item})
        skerry_all_flags(item ${item})
      elseif(IS_ABSOLUTE ${item})
        skerry_file_flags(item ${item})
      elseif(NOT item MATCHES "^-")
        set(item -l${item})
      endif()
      list(REMOVE_ITEM flags ${item})
      list(APPEND flags ${item})
    endforeach()
    list(FILTER flags EXCLUDE REGEX "\\$<")
    set_property(GLOBAL PROPERTY SKERRY_FLAGS_${target} ${flags})
  endif()
  set(${result} ${flags} PARENT_SCOPE)
endfunction()

function(skerry_install_pkg_config)
  cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR} OUTPUT_VARIABLE to_prefix)
  foreach(target IN LISTS ARGN)
    get_target_property(module ${target} EXPORT_NAME)
    if(NOT module)
      continue()
    endif()
    string(REGEX REPLACE "-service$" "" name skerry-${module})
    skerry_all_flags(libraries ${target})
    if(SKERRY_STATIC_LIBRARIES)
      string(REPLACE ${SKERRY_STATIC_LIBRARIES} "\${libdir}/skerry" libraries "${libraries}")
    endif()
    set(includes ${libraries})
    list(FILTER includes INCLUDE REGEX "^-I")
    list(FILTER libraries EXCLUDE REGEX "^-I")
    list(JOIN includes " " includes)
    list(JOIN libraries " " libraries)
    set(macros "$<JOIN:$<REMOVE_DUPLICATES:$<TARGET_PROPERTY:${target},INTERFACE_COMPILE_DEFINITIONS>>, -D>")
    set(file ${PROJECT_BINARY_DIR}/package/pkgconfig/${name}.pc)
    file(GENERATE OUTPUT ${file} CONTENT "\
libdir=\${pcfiledir}/..
prefix=\${libdir}/${to_prefix}
includedir=\${prefix}/${CMAKE_INSTALL_INCLUDEDIR}

Name: ${name}
Description: Skerry's library ${module}, for C++23 with ${skerry_built_on}
Version: ${PROJECT_VERSION}
Cflags: -I\${includedir} ${includes} $<$<BOOL:${macros}>:-D${macros}>
Libs: -L\${libdir} ${libraries}
")
    install(FILES ${file} DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
  endforeach()
endfunction()
