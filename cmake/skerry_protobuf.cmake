# skerry_proto_library(NAME PROTOS file.proto ... [GRPC] [ROOT dir] [DEPS target ...] [IMPORT_DIRS dir ...]
#   [CONTRACT file])
#
# A static library of the C++ that protoc makes of the given files, and with GRPC also of what protoc-gen-skerry makes:
# for user.proto the headers "user.pb.h" and "user.skerry.h". Works inside Skerry's tree and, through
# find_package(skerry), in other projects.
#
#   skerry_proto_library(user_proto PROTOS user.proto GRPC)
#   target_link_libraries(user_service PRIVATE user_proto skerry::service)
#
# With GRPC the files can import google/api/annotations.proto and google/api/httpbody.proto, for REST routes.
# Any file can import buf/validate/validate.proto. Skerry supplies it unless ROOT, DEPS or IMPORT_DIRS have a copy.
#
# PROTOS       files, relative to the current source directory
# ROOT         where imports start, and names of generated headers; the current source directory unless given
# DEPS         other libraries made by this function, defined before, whose files these import
# IMPORT_DIRS  further directories in which imports are looked up, without generating code for what is found there
# CONTRACT     what callers were built on, as a descriptor set to be committed beside the files ("user.protoset"). A
#              change of the files that breaks those callers fails the build, which says how to make it otherwise. The
#              target NAME_contract writes the file: at first, when a version goes out, and when no old caller is left.

function(skerry_proto_library name)
  cmake_parse_arguments(arg "GRPC" "ROOT;CONTRACT" "PROTOS;DEPS;IMPORT_DIRS" ${ARGN})
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_PROTOS)
    message(FATAL_ERROR "skerry_proto_library(${name}): needs PROTOS, and does not know '${arg_UNPARSED_ARGUMENTS}'")
  endif()
  if(NOT arg_ROOT)
    set(arg_ROOT ${CMAKE_CURRENT_SOURCE_DIR})
  endif()
  get_filename_component(root ${arg_ROOT} ABSOLUTE)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/generated/${name})

  if(arg_GRPC AND TARGET skerry::google_api)
    list(APPEND arg_DEPS skerry::google_api)
  endif()
  set(import_dirs ${root})
  foreach(dependency IN LISTS arg_DEPS)
    get_target_property(directories ${dependency} SKERRY_PROTO_DIRS)
    if(directories)
      list(APPEND import_dirs ${directories})
    endif()
  endforeach()
  foreach(directory IN LISTS arg_IMPORT_DIRS)
    get_filename_component(directory ${directory} ABSOLUTE)
    list(APPEND import_dirs ${directory})
  endforeach()
  skerry_lacks_protovalidate(lacks_rules "${arg_PROTOS}" "${import_dirs}")
  if(lacks_rules)
    list(APPEND arg_DEPS skerry::protovalidate)
    get_target_property(directories skerry::protovalidate SKERRY_PROTO_DIRS)
    list(APPEND import_dirs ${directories})
  endif()
  list(REMOVE_DUPLICATES import_dirs)
  set(paths "")
  foreach(directory IN LISTS import_dirs)
    list(APPEND paths --proto_path=${directory})
  endforeach()
  set(options ${paths} --cpp_out=${out})
  set(plugin $<TARGET_FILE:skerry::protoc-gen-skerry>)
  if(CMAKE_CROSSCOMPILING AND CMAKE_CROSSCOMPILING_EMULATOR)
    # protoc starts a plugin by its path, so a script adds the emulator.
    list(JOIN CMAKE_CROSSCOMPILING_EMULATOR " " emulator)
    file(GENERATE OUTPUT ${out}.sh CONTENT "#!/bin/sh\nexec ${emulator} '${plugin}'\n"
      FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
    set(plugin ${out}.sh)
  endif()
  if(arg_GRPC)
    list(APPEND options --plugin=protoc-gen-skerry=${plugin} --skerry_out=${out})
  endif()

  set(sources "")
  set(protos "")
  foreach(path IN LISTS arg_PROTOS)
    get_filename_component(path ${path} ABSOLUTE)
    file(RELATIVE_PATH proto ${root} ${path})
    string(REGEX REPLACE "\\.proto$" "" stem ${proto})
    set(outputs ${out}/${stem}.pb.cc ${out}/${stem}.pb.h)
    if(arg_GRPC)
      list(APPEND outputs ${out}/${stem}.skerry.cc ${out}/${stem}.skerry.h)
    endif()
    get_filename_component(folder ${out}/${stem} DIRECTORY)
    file(MAKE_DIRECTORY ${folder})
    # protoc does not escape the spaces of paths in its dependency file, so the code would never count as up to date.
    set(escape_spaces "")
    if("${out};${import_dirs}" MATCHES " ")
      set(escape_spaces COMMAND sed -i -E -e [[s/ /\\ /g]] -e [[s/(^|:)\\ /\1 /]] -e [[s/\\( \\)$/\1/]]
        ${out}/${stem}.d)
    endif()
    # The dependency file makes a change of an imported file generate again.
    add_custom_command(
      OUTPUT ${outputs}
      COMMAND protobuf::protoc ${options} --dependency_out=${out}/${stem}.d ${proto}
      ${escape_spaces}
      DEPENDS ${path} $<$<BOOL:${arg_GRPC}>:skerry::protoc-gen-skerry>
      DEPFILE ${out}/${stem}.d
      WORKING_DIRECTORY ${root}
      COMMENT "Generating C++ from ${proto}"
      VERBATIM)
    list(APPEND sources ${outputs})
    list(APPEND protos ${proto})
  endforeach()
  if(arg_CONTRACT)
    get_filename_component(contract ${arg_CONTRACT} ABSOLUTE)
    add_custom_target(${name}_contract
      COMMAND protobuf::protoc ${paths} --descriptor_set_out=${contract} ${protos}
      WORKING_DIRECTORY ${root} VERBATIM)
    # Without the file the check says how it is made, which a dependency on it would not.
    set(written ${contract})
    if(NOT EXISTS ${contract})
      set(written "")
    endif()
    add_custom_command(
      OUTPUT ${out}/contract.kept
      COMMAND protobuf::protoc ${paths} --plugin=protoc-gen-skerry=${plugin}
              --skerry_opt=contract=${contract},target=${name}_contract --skerry_out=${out} ${protos}
      COMMAND ${CMAKE_COMMAND} -E touch ${out}/contract.kept
      DEPENDS ${arg_PROTOS} ${written} skerry::protoc-gen-skerry
      WORKING_DIRECTORY ${root}
      COMMENT "Comparing ${name} with its contract"
      VERBATIM)
    list(APPEND sources ${out}/contract.kept)
  endif()

  add_library(${name} STATIC ${sources})
  # Generated code is not held to the warnings of the project that uses it.
  target_compile_options(${name} PRIVATE -w)
  target_compile_features(${name} PUBLIC cxx_std_23)
  target_include_directories(${name} SYSTEM PUBLIC $<BUILD_INTERFACE:${out}>)
  target_link_libraries(${name} PUBLIC ${arg_DEPS} protobuf::libprotobuf)
  if(arg_GRPC)
    target_link_libraries(${name} PUBLIC skerry::grpc)
  endif()
  set_target_properties(${name} PROPERTIES SKERRY_PROTO_DIRS "${import_dirs}")
endfunction()

# Whether a file imports buf/validate/validate.proto and no directory has it. Others must not get Skerry's copy,
# because it could hide the project's own from the targets that link them.
function(skerry_lacks_protovalidate result protos import_dirs)
  set(${result} FALSE PARENT_SCOPE)
  foreach(directory IN LISTS import_dirs)
    if(EXISTS ${directory}/buf/validate/validate.proto)
      return()
    endif()
  endforeach()
  foreach(path IN LISTS protos)
    get_filename_component(path ${path} ABSOLUTE)
    get_source_file_property(is_generated ${path} GENERATED)
    if(EXISTS ${path} AND NOT is_generated)
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
      file(STRINGS ${path} imports REGEX "^[^/]*[\"']buf/validate/validate\\.proto[\"']")
      if(imports)
        set(${result} TRUE PARENT_SCOPE)
      endif()
    endif()
  endforeach()
endfunction()

# skerry_event_contract(NAME CONTRACT file.json HEADERS header ... TYPES type ... [DEPS target ...])
#
# Fails the build when an event type, a described struct or a protobuf message, changes in a way that breaks its
# subscribers or the events that are already published. The target NAME runs the check and is built by default. The
# target NAME_contract writes the file, which is to be committed.
#
#   skerry_event_contract(payment_events CONTRACT payment_events.json HEADERS events.h TYPES shop::Paid shop::Refunded)
#
# HEADERS  what declares the types, found in the current source directory or in the include directories of DEPS
# DEPS     the libraries that the headers need

function(skerry_event_contract name)
  cmake_parse_arguments(arg "" "CONTRACT" "HEADERS;TYPES;DEPS" ${ARGN})
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_CONTRACT OR NOT arg_HEADERS OR NOT arg_TYPES)
    message(FATAL_ERROR "skerry_event_contract(${name}): expected CONTRACT, HEADERS, TYPES and optionally DEPS")
  endif()
  get_filename_component(contract ${arg_CONTRACT} ABSOLUTE)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/generated/${name})
  set(source "#include \"skerry/events/internal/contract.h\"\n#include \"skerry/events/publish.h\"\n")
  foreach(header IN LISTS arg_HEADERS)
    string(APPEND source "#include \"${header}\"\n")
  endforeach()
  string(APPEND source "int main(int argc, char** argv) {\n")
  string(APPEND source "  return skerry::events::internal::contract_main(argc, argv, {\n")
  foreach(type IN LISTS arg_TYPES)
    string(APPEND source "    skerry::events::schema_of<${type}>(),\n")
  endforeach()
  string(APPEND source "  });\n}\n")
  file(GENERATE OUTPUT ${out}/main.cc CONTENT "${source}")
  add_executable(${name}_schemas EXCLUDE_FROM_ALL ${out}/main.cc)
  target_include_directories(${name}_schemas PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(${name}_schemas PRIVATE skerry::events ${arg_DEPS})
  set_target_properties(${name}_schemas PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${out})
  # The check takes milliseconds, so it always runs and needs no dependency on a file that may not exist yet.
  add_custom_target(${name} ALL COMMAND ${name}_schemas check ${contract} ${name}_contract
    COMMENT "Comparing ${name} with its contract" VERBATIM)
  add_custom_target(${name}_contract COMMAND ${name}_schemas write ${contract} VERBATIM)
endfunction()
