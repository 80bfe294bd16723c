# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# The part of ./dev that provides compilers and libraries: the system's (cmake/packages.txt), or conda-forge's
# (packaging/toolchain/build.txt).

readonly TOOLCHAIN_CHOICE=build/toolchain.choice
# "system" or "conda", once it is known.
toolchain=${SKERRY_TOOLCHAIN:-}

# "debian 12", for example.
distribution() (
  # shellcheck source=/dev/null
  . "${SKERRY_OS_RELEASE:-/etc/os-release}" 2>/dev/null || true
  echo "${ID:-linux} ${VERSION_ID:-}"
)

# Ubuntu 22.04 has neither the compiler nor the libraries.
has_suitable_packages() { [[ $(distribution) =~ ^(debian\ 1[23]|ubuntu\ 2[4-9]\..*)$ ]]; }

packages_of() {
  local group renames=
  if [[ $(distribution) != "debian 12" ]]; then
    renames='s/1\.81//; s/^postgresql-15/postgresql/; s/^openjdk-17/default/; /^libspdlog/d'
  fi
  # Ubuntu has Chromium only as a snap, and no clang 22.
  [[ $(distribution) != ubuntu* ]] || renames+='; /^chromium/d; /-22\(-dev\)\?$/d'
  for group in "$@"; do
    sed -n "/^\[$group\]/,/^\[/{/^[a-z]/p}" cmake/packages.txt | sed "$renames"
  done
}

packages_command() {
  local group
  [[ $# -gt 0 ]] || wrong_use "packages takes at least one GROUP"
  for group in "$@"; do
    grep -qxF "[$group]" cmake/packages.txt || wrong_use "packages: unknown group $group"
  done
  packages_of "$@"
}

is_installed() { [[ $(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]; }

# The packages of the groups that are not installed.
missing_packages() {
  local package
  for package in $(packages_of "$@"); do
    is_installed "$package" || printf '%s\n' "$package"
  done
}

may_install() {
  [[ $(id -u) -eq 0 ]] && return
  command -v sudo >/dev/null && { [[ " $(id -Gn) " =~ \ (sudo|admin|wheel)\  ]] || sudo -n true 2>/dev/null; }
}

default_toolchain() {
  if [[ -s $TOOLCHAIN_CHOICE ]]; then
    cat "$TOOLCHAIN_CHOICE"
  elif has_suitable_packages; then
    if [[ -z $(missing_packages build) ]] || may_install; then echo system; else echo conda; fi
  elif is_new_enough g++ 16 && type -P protoc cmake ninja >/dev/null; then
    echo system
  else
    echo conda
  fi
}

install_with_apt() {
  local missing=() as_root=()
  mapfile -t missing < <(missing_packages "$@")
  [[ ${#missing[@]} -eq 0 ]] && return
  if [[ $(id -u) -ne 0 ]]; then
    command -v sudo >/dev/null ||
      fail "without root or sudo, use ./dev --toolchain conda, or ask for: apt-get install ${missing[*]}"
    as_root=(sudo)
  fi
  say "installing on this system (--toolchain conda would stay inside the clone): ${missing[*]}"
  local apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300)
  "${apt[@]}" update -q || fail "apt-get update failed; check the network and apt's sources"
  "${apt[@]}" install -y -q --no-install-recommends "${missing[@]}" ||
    fail "apt-get install failed; if it cannot locate a package, add Debian's security repository to its sources," \
      "or Ubuntu's universe"
}

# is_new_enough PROGRAM MAJOR[.MINOR]
is_new_enough() {
  local option=--version major minor
  [[ $1 != go ]] || option=version
  IFS=. read -r major minor <<<"$2"
  [[ $("$1" "$option" 2>/dev/null </dev/null) =~ [\ vo]([0-9]+)\.?([0-9]*) ]] || return 1
  ((BASH_REMATCH[1] > major || (BASH_REMATCH[1] == major && ${BASH_REMATCH[2]:-0} >= ${minor:-0})))
}

# need_tool PACKAGE=VERSION PROGRAM...: only these programs go on PATH, or CMake would find the package's libraries.
need_tool() {
  local folder=build/tools/${1%=*} version=${1#*=} program
  is_new_enough "$2" "$version" && return
  [[ -s $folder/installed.txt ]] || say "there is no $2 $version or later on PATH, so it comes from conda-forge"
  SKERRY_TOOLCHAIN_GB=1 packaging/toolchain/install.sh "$folder" <(echo "$1") </dev/null || return
  mkdir -p "$folder/links"
  for program in "${@:2}"; do
    [[ -L $folder/links/$program ]] || ln -sf "../bin/$program" "$folder/links"
  done
  export PATH=$PWD/$folder/links:$PATH
}

need_tools() {
  local group words
  for group in "$@"; do
    while read -ra words; do
      # The platform works without its page.
      need_tool "${words[@]}" || [[ $group == page ]] ||
        fail "install ${words[1]} ${words[0]#*=} or later yourself, or follow the advice above"
    done < <(sed -n "/^\[$group\]/,/^\[/s/^@//p" cmake/packages.txt)
  done
}

# conda-forge's GCC has a C library of its own, so scripts point it at the system's, where the other libraries are.
need_gcc() {
  is_new_enough g++ 16 && return
  local folder=$PWD/build/tools/gcc triple name runtime
  [[ -s $folder/installed.txt ]] || say "there is no g++ 16 or later on PATH, so it comes from conda-forge"
  SKERRY_TOOLCHAIN_GB=2 packaging/toolchain/install.sh "$folder" packaging/toolchain/gcc.txt </dev/null ||
    fail "install GCC 16 or later yourself, or follow the advice above"
  # Programs look for GCC's libraries in a folder without others, such as conda-forge's zlib. Single files look nowhere.
  runtime=$(echo "$folder"/lib/gcc/*/*)
  if grep -q '%{!static:-rpath' "$runtime/specs"; then
    ln -sf "$folder"/lib/lib{{a,l,t,ub}san,atomic}.so.* "$runtime"
    sed -i "s|%{!static:-rpath [^}]*}|%{!static-libgcc:-rpath $runtime}|" "$runtime/specs"
  fi
  triple=$(uname -m)-linux-gnu
  mkdir -p "$folder/links"
  for name in gcc g++; do
    [[ ! -x $folder/links/$name ]] || continue
    printf '#!/bin/sh\nexec %s --sysroot=/ -B/usr/lib/%s -idirafter /usr/include/%s "$@"\n' \
      "$folder/bin/${triple/-/-conda-}-$name" "$triple" "$triple" >"$folder/links/$name"
    chmod +x "$folder/links/$name"
  done
  export PATH=$folder/links:$PATH
}

install_with_conda() {
  local group
  for group in "$@"; do
    [[ $group =~ ^(build|page|test)$ ]] ||
      fail "this command needs Debian's packages ($group); on Debian, run it with --toolchain system"
  done
  packaging/toolchain/install.sh build/toolchain packaging/toolchain/build.txt
  # shellcheck source=/dev/null
  . build/toolchain/activate
}

# conda-forge's Node.js knows only the public CAs, even with NODE_USE_SYSTEM_CA, so behind a company's proxy npm would
# fail with SELF_SIGNED_CERT_IN_CHAIN. Node.js itself warns of a file that it cannot read.
set_node_ca_bundle() {
  local bundle=${NODE_EXTRA_CA_CERTS:-${SSL_CERT_FILE:-}} file
  for file in /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem \
    /etc/ssl/ca-bundle.pem; do
    [[ -n $bundle || ! -r $file ]] || bundle=$file
  done
  [[ -z $bundle ]] || export NODE_EXTRA_CA_CERTS=$bundle
}

remember_toolchain() {
  mkdir -p build && echo "$toolchain" >"$TOOLCHAIN_CHOICE.$$" && mv -f "$TOOLCHAIN_CHOICE.$$" "$TOOLCHAIN_CHOICE"
}

# Makes sure that the packages of the groups are there. The toolchain that worked stays the choice of this clone.
need_packages() {
  toolchain=${toolchain:-$(default_toolchain)}
  case $toolchain in
    conda) install_with_conda "$@" ;;
    system)
      if has_suitable_packages; then
        install_with_apt "$@"
        need_tools "$@"
        [[ " $* " != *" build "* ]] || need_gcc
      fi
      ;;
    *) wrong_use "the toolchain must be system or conda, not $toolchain" ;;
  esac
  remember_toolchain 2>/dev/null || fail "cannot write to $PWD/build; check its owner and the free space"
  set_node_ca_bundle
  # ccache and npm fail unless they can write their caches.
  if [[ ! -w ~ ]]; then
    export XDG_CACHE_HOME=${XDG_CACHE_HOME:-$PWD/build/cache}
    export npm_config_cache=${npm_config_cache:-${NPM_CONFIG_CACHE:-$XDG_CACHE_HOME/npm}}
  fi
}

# compiler_option PRESET: tells CMake the compiler. What is shipped or measured is built by GCC. The other builds use
# clang on GCC's libstdc++ where it is installed, because GCC compiles more slowly (docs/adr/0007).
compiler_option() {
  local name=g++ path
  if [[ $toolchain != conda && $1 != lto ]] && type -P clang++-22 >/dev/null; then name=clang++-22; fi
  [[ $1 =~ ^(clang|fuzz)$ ]] && name=clang++-22 || name=${SKERRY_CXX:-$name}
  path=$(type -P "$name") || fail "the compiler $name is not on PATH; install it, or use ./dev --toolchain conda"
  if [[ $name == clang++-22 ]]; then
    echo "--toolchain=$PWD/cmake/clang.cmake"
  else
    echo "-DCMAKE_CXX_COMPILER=$path"
  fi
}

# The folder of the glibc that single-file programs are linked against, or nothing for the system's own.
old_glibc() {
  if [[ "$(distribution) $(uname -m)" != "debian 12 x86_64" ]]; then
    say "warning: the programs will need this system's glibc; for glibc 2.28 and the kit, build on Debian 12 for x86-64"
  elif SKERRY_TOOLCHAIN_GB=1 packaging/toolchain/install.sh build/glibc packaging/toolchain/glibc.txt; then
    realpath build/glibc/x86_64-conda-linux-gnu/sysroot
  else
    say "warning: without that, the programs will need glibc 2.36 instead of 2.28, and the archive will have no kit"
  fi
}
