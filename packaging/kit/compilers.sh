#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
#   compilers.sh TOOLCHAIN
#
# Sets up where the kit's GCC and clang look. The C library is the toolchain's glibc 2.28. The system's folders come
# after it, so that a service can use the system's other libraries.
set -euo pipefail
toolchain=$1
triple=x86_64-conda-linux-gnu
sysroot=$toolchain/$triple/sysroot
gcc=$(realpath "$toolchain/lib/gcc/$triple"/*)

# CMake and clang bring shared libraries for themselves, such as libcurl and another OpenSSL. No project may find them:
# its service would run only where this folder is. Programs get only the compilers' own, for the sanitizers and OpenMP.
for path in "$toolchain"/{include/*,lib/cmake,lib/pkgconfig}; do
  [[ ${path##*/} == omp*.h ]] || rm -rf "$path"
done
mkdir -p "$toolchain/runtime"
ln -sfr "$toolchain"/lib/lib{{a,l,t,ub}san,atomic,gcc_s,gomp,omp,stdc++}.so* "$toolchain/runtime"

# libstdc++ would find the system's file, whose variable glibc 2.28 lacks. Zero means that there may be other threads.
printf '#pragma once\nstatic const char __libc_single_threaded = 0;\n' >"$sysroot/usr/include/sys/single_threaded.h"

headers="-idirafter /usr/local/include -idirafter /usr/include/x86_64-linux-gnu -idirafter /usr/include"
first="-L$gcc -L$sysroot/usr/lib64"
last=(-L/usr/local/lib -L/usr/lib/x86_64-linux-gnu -L/usr/lib64)
# The system's libraries need functions of the system's glibc, which they get when the program starts.
options=(--allow-shlib-undefined --enable-new-dtags "-rpath=$toolchain/runtime")

# mold cannot read the linker script with which GCC adds libatomic.
cat "$gcc/builtin.specs" - >"$gcc/specs" <<END
*self_spec:
+ $headers -fno-link-libatomic

*link:
+ $first %{!static:${options[*]}}

*link_libgcc:
${last[*]} %D

END

# An option after $ applies only to linking, and goes last.
for name in clang clang++; do
  printf '%s\n' "--sysroot=$sysroot" "-isystem $toolchain/include" "$headers" "$first" \
    "${last[@]/#/\$-Wl,}" "${options[@]/#/\$-Wl,}" >"$toolchain/bin/$triple-$name.cfg"
done
