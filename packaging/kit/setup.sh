#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# The program skerry-toolchain of the archive.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
prefix=$(realpath "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/..")

if [[ $# -gt 0 ]]; then
  echo "usage: skerry-toolchain"
  echo "Installs GCC, clang, CMake and Ninja from conda-forge into $prefix/toolchain. It needs no root."
  [[ $1 == --help || $1 == -h ]] && exit 0
  exit 2
fi

if ! "$prefix/bin/skerry" --version >/dev/null 2>&1; then
  echo "toolchain: $prefix/bin/skerry does not run; unpack the whole kit on x86-64 Linux with glibc 2.28 or later" >&2
  exit 1
fi
# tar leaves empty files on a full disk, and an empty script succeeds. The second file is the archive's last.
if [[ ! -s $prefix/kit/install.sh || ! -s $prefix/share/skerry/skerry_gdb.py ]]; then
  echo "toolchain: the kit in $prefix is incomplete; check the free space and unpack the archive again" >&2
  exit 1
fi
SKERRY_TOOLCHAIN_GB=3 "$prefix/kit/install.sh" "$prefix/toolchain" "$prefix/kit/toolchain.txt"
"$prefix/kit/compilers.sh" "$prefix/toolchain"
quoted="'$prefix'"
cat >"$prefix/activate.new" <<END
# Source this file to build services with the kit in this folder.
test -f $quoted/toolchain/activate || echo "the kit has moved; run bin/skerry-toolchain in its new folder" >&2
. $quoted/toolchain/activate
export PATH=$quoted/bin:$quoted/kit/bin:"\$PATH"
export CMAKE_PREFIX_PATH=$quoted:$quoted/kit:"\$CMAKE_PREFIX_PATH"
export PKG_CONFIG_PATH=$quoted/kit/pkgconfig:"\$PKG_CONFIG_PATH"
printenv CMAKE_GENERATOR >/dev/null || export CMAKE_GENERATOR=Ninja
END
mv "$prefix/activate.new" "$prefix/activate"
echo "The kit is ready. In each terminal that builds services, run: source '$prefix/activate'"
