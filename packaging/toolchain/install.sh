#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
#   install.sh FOLDER LIST...
#
# Installs the conda-forge packages that the lists name into FOLDER, unless it has them already, and writes
# FOLDER/activate for a shell to source. It needs no root, and keeps its downloads in FOLDER.downloads until it is done.
set -euo pipefail

readonly NEEDED_GB=${SKERRY_TOOLCHAIN_GB:-4}
# The URL of a mirror of conda-forge may stand here.
readonly CHANNEL=${SKERRY_CONDA_CHANNEL:-conda-forge}

fail() {
  printf 'toolchain: %s\n' "$*" >&2
  exit 1
}

[[ $# -ge 2 ]] || fail "usage: install.sh FOLDER LIST..."
folder=$(realpath -m "$1")
shift
downloads=$folder.downloads
log=$folder.log
case $(uname -m) in
  x86_64) platform=linux-64 ;;
  *) platform=linux-$(uname -m) ;;
esac
packages=$(sed -e 's/#.*//' -e 's/[[:space:]]//g' -e '/^$/d' -e "s/linux-64/$platform/" "$@")
# The packages have the folder's path written into them, so a folder that was moved is installed again.
wanted=$folder$'\n'$packages
is_complete() { [[ -f $folder/installed.txt && $(<"$folder/installed.txt") == "$wanted" ]]; }
is_complete && exit 0

[[ $folder != *[[:space:]:,]* ]] ||
  fail "conda-forge's compilers do not work in a path with a space, colon or comma; move $folder to one without"
[[ ! -e $folder || -d $folder/conda-meta || -d $downloads ]] || fail "$folder is not a toolchain; move it away"
# conda is often a shell function, which leaves only these variables.
installer=()
for name in micromamba mamba conda "${MAMBA_EXE:-}" "${CONDA_EXE:-}" pixi; do
  [[ ${#installer[@]} -eq 0 ]] && type -P "$name" >/dev/null && installer=("$name")
done
[[ ${#installer[@]} -gt 0 ]] || fail "put micromamba, mamba, conda or pixi on PATH; micromamba is one file and needs" \
  "no root: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
[[ ${installer[0]} != pixi ]] || installer=(pixi exec --channel "$CHANNEL" -- micromamba)

mkdir -p "$downloads" 2>/dev/null || fail "cannot write to ${folder%/*}; use a folder of your own with free space"
exec 9>>"$log"
if command -v flock >/dev/null; then flock 9; fi
is_complete && exit 0
read -r _ _ _ free_kb _ < <(df -Pk "${folder%/*}" | tail -n 1)
((free_kb >= NEEDED_GB << 20)) ||
  fail "it needs $NEEDED_GB GB, and ${folder%/*} has $((free_kb >> 10)) MB; free some space"

echo "toolchain: installing from conda-forge into $folder with ${installer[0]}; the progress is in $log" >&2
rm -rf "$folder"
mapfile -t specs <<<"$packages"
export CONDA_PKGS_DIRS=$downloads/pkgs MAMBA_ROOT_PREFIX=$downloads XDG_CACHE_HOME=$downloads/cache
export PIXI_CACHE_DIR=$downloads/pixi CONDA_REGISTER_ENVS=false MAMBA_REGISTER_ENVS=false
if ! "${installer[@]}" create --yes --override-channels --channel "$CHANNEL" --prefix "$folder" "${specs[@]}" \
  >"$log" 2>&1 </dev/null; then
  grep -qiE 'no space left|quota exceeded' "$log" && fail "the disk is full; free $NEEDED_GB GB and try again"
  grep -qiE 'download error|resolve host|connect|timed? ?out|HTTP ?Error|not loaded' "$log" &&
    fail "cannot reach conda-forge; check the network, or set HTTPS_PROXY or SKERRY_CONDA_CHANNEL (details: $log)"
  fail "${installer[0]} could not install the packages; $log says why"
fi

{
  echo "# Source this file to build with the toolchain in this folder."
  printf 'export SKERRY_TOOLCHAIN_DIR=%q\n' "$folder"
  cat <<'END'
export PATH="$SKERRY_TOOLCHAIN_DIR/bin:$PATH"
export CC="$SKERRY_TOOLCHAIN_DIR/bin/clang" CXX="$SKERRY_TOOLCHAIN_DIR/bin/clang++"
export CMAKE_PREFIX_PATH="$SKERRY_TOOLCHAIN_DIR${CMAKE_PREFIX_PATH:+:$CMAKE_PREFIX_PATH}"
[ -d /usr/share/zoneinfo ] || export TZDIR="${TZDIR:-$SKERRY_TOOLCHAIN_DIR/share/zoneinfo}"
END
} >"$folder/activate"
printf '%s\n' "$wanted" >"$folder/installed.txt"
rm -rf "$downloads"
