# A toolchain file for clang 22 with the libstdc++ of the g++ on PATH. By itself, clang would take the system's.

set(CMAKE_CXX_COMPILER clang++-22)
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE skerry_libgcc COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET skerry_libgcc PARENT_PATH skerry_gcc_folder)
cmake_path(NORMAL_PATH skerry_gcc_folder)
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${skerry_gcc_folder})
set(CMAKE_BUILD_RPATH ${skerry_gcc_folder})
# Clang then takes that GCC's linker too, and conda-forge's would look for the system's libraries in a root of its own.
foreach(skerry_kind EXE MODULE SHARED)
  set(CMAKE_${skerry_kind}_LINKER_FLAGS_INIT --sysroot=/)
endforeach()
