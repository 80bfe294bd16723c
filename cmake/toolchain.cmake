# The compiler, its flags, and where things are put.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
endif()

# One model for libraries and programs (CMake would give programs -fPIE), because they share the precompiled header.
add_compile_options(-fPIC)
# What belongs to a thread is reached without a call. Costs shared libraries with Skerry in them the right to be loaded
# by dlopen() where the room for such variables has run out.
add_compile_options(-ftls-model=initial-exec)
# A program then holds only the functions that it can reach, although a unity group is one object file.
add_compile_options(-ffunction-sections -fdata-sections)
add_link_options(LINKER:--gc-sections,--as-needed)
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Wno-missing-field-initializers)
if(SKERRY_WARNINGS_AS_ERRORS)
  add_compile_options(-Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wthread-safety -Wimplicit-fallthrough -Wno-missing-designated-field-initializers)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC reports a protected destructor if the class has a friend, the frame of any coroutine that holds a lambda, and
  # the error of a Result that an awaiter moves.
  add_compile_options(-Wno-non-virtual-dtor -Wno-subobject-linkage -Wno-maybe-uninitialized)
  # With -fPIC, GCC would not inline a function that another library might replace.
  add_compile_options(-fno-semantic-interposition)
  # Below a gigabyte, GCC does not collect its garbage, which is a fifteenth of its time.
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()

# Before glibc 2.34, libraries pass this option on to their users, and the precompiled headers must agree with them.
if(NOT CMAKE_HAVE_LIBC_PTHREAD)
  add_compile_options(-pthread)
  add_link_options(-pthread)
endif()

# Also for the precompiled headers; see skerry/base/CMakeLists.txt.
add_compile_definitions($<$<VERSION_GREATER_EQUAL:${fmt_VERSION},12.2>:FMT_DEPRECATED_HEAVY_CORE>)
add_compile_definitions($<$<CONFIG:Debug>:SKERRY_DEBUG=1>)

if(SKERRY_SANITIZE)
  add_compile_options(-fsanitize=${SKERRY_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${SKERRY_SANITIZE})
  add_compile_definitions(SKERRY_SANITIZED=1)
endif()
# With this macro, protobuf's headers lay out a map field differently than the system's library does.
if(SKERRY_SANITIZE STREQUAL "thread")
  add_compile_options(-U__SANITIZE_THREAD__)
endif()

find_program(SKERRY_CCACHE ccache)
if(SKERRY_CCACHE)
  # Paths below the sources count as relative ones, so that another clone finds what this one has compiled. A
  # precompiled header holds absolute paths: it counts by the sum that skerry_sum_pch() writes beside it. The
  # depend mode spares a run of the preprocessor, which would read all precompiled headers again.
  cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH repository)
  # The compiler needs an eighth less time with jemalloc and huge pages.
  find_library(SKERRY_COMPILER_ALLOCATOR libjemalloc.so.2)
  set(allocator "")
  if(SKERRY_COMPILER_ALLOCATOR AND PROJECT_IS_TOP_LEVEL AND NOT CMAKE_CROSSCOMPILING)
    set(allocator LD_PRELOAD=${SKERRY_COMPILER_ALLOCATOR} MALLOC_CONF=thp:always)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER
    ${CMAKE_COMMAND} -E env ${allocator} CCACHE_BASEDIR=${repository} CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1
    CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${SKERRY_CCACHE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # Without time stamps, so that a precompiled header from the cache is as good as a new one.
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
    # CMake would name the header itself as well, by an absolute path that ccache does not know for one.
    set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
  endif()
endif()

# mold links in a fraction of the default linker's time, and unlike lld it can run GCC's link-time optimisation.
find_program(SKERRY_MOLD ld.mold)
if(SKERRY_MOLD AND NOT CMAKE_CROSSCOMPILING)
  # Some versions cannot read the script with which GCC 16 links libatomic, which Skerry does not need.
  add_link_options(-fuse-ld=mold $<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
endif()
