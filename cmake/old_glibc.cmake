# skerry_link_old_glibc(PROGRAM): with SKERRY_GLIBC_SYSROOT, links a single-file program against the glibc in that
# folder, so that it runs on older systems. Only the link changes, so the build shares its objects with the others.

function(skerry_link_old_glibc program)
  if(SKERRY_GLIBC_SYSROOT)
    set(folder ${SKERRY_GLIBC_SYSROOT}/usr/lib64)
    target_link_options(${program} PRIVATE -B${folder} -L${folder} LINKER:--sysroot=${SKERRY_GLIBC_SYSROOT})
    target_link_libraries(${program} PRIVATE skerry_old_glibc pthread dl rt)
  endif()
endfunction()

if(PROJECT_IS_TOP_LEVEL)
  add_library(skerry_old_glibc STATIC EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/packaging/old_glibc.cc)
  # For clang-tidy. Programs get the object that packaging/static_libraries.py compiles.
  add_library(skerry_unwinders OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/packaging/runtime/unwinders.cc)
  add_executable(kit-protoc EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/packaging/kit/protoc.cc)
  target_link_libraries(kit-protoc PRIVATE protobuf::libprotoc protobuf::libprotobuf fmt::fmt)
  skerry_link_old_glibc(kit-protoc)
endif()
