#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
#   install.sh FOLDER LIST...
#
# Installs the conda-forge packages that the lists name into FOLDER, unless it has them already, and writes
# FOLDER/activate for a shell to source. It needs no root, and keeps its downloads in FOLDER.downloads until it is done.
set -euo pipefail

# The room that the packages' programs have for the folder's path. micromamba writes beyond it without a word.
readonly LONGEST_PATH_BYTES=255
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
packages=$(LC_ALL=C sed -e 's/#.*//' -e 's/[^[:graph:]]//g' -e '/^$/d' -e "s/linux-64/$platform/" "$@")
# The packages have the folder's path written into them, so a folder that was moved is installed again.
wanted=$folder$'\n'$packages
is_complete() { [[ -f $folder/installed.txt && $(<"$folder/installed.txt") == "$wanted" ]]; }
is_complete && exit 0

[[ $folder != *[[:space:]:,\;\'\"\$\\]* && $folder != *[][\{\}]* ]] ||
  fail "the tools do not work in a path with a space, a quote or one of :,;\$\\[]{}; move $folder to one without"
(LC_ALL=C && ((${#folder} <= LONGEST_PATH_BYTES))) ||
  fail "the tools do not work in a path of more than $LONGEST_PATH_BYTES bytes; move $folder to a shorter one"
# conda is often a shell function, which leaves only these variables.
installer=()
for name in micromamba mamba conda "${MAMBA_EXE:-}" "${CONDA_EXE:-}" pixi; do
  [[ ${#installer[@]} -eq 0 ]] && type -P "$name" >/dev/null && installer=("$name")
done
[[ ${#installer[@]} -gt 0 ]] || fail "put micromamba, mamba, conda or pixi on PATH; micromamba is one file and needs" \
  "no root: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
[[ ${installer[0]} != pixi ]] || installer=(pixi exec --channel "$CHANNEL" -- micromamba)

{ mkdir -p "${folder%/*}/" && : >>"$log"; } 2>/dev/null ||
  fail "cannot write to ${folder%/*}; use a folder of your own with free space"
exec 9>>"$log"
status=0
flock -n 9 2>/dev/null || status=$?
# Any other status means that there is no flock, or that the file system has no locks.
if ((status == 1)); then
  echo "toolchain: waiting for another installation into $folder" >&2
  flock 9
fi

# Puts back what was there before an installation that did not finish. Programs load their libraries from it.
roll_back() {
  [[ -d $downloads/unfinished ]] || return 0
  if [[ ! -s $folder/installed.txt ]]; then
    rm -rf "$folder"
    [[ ! -d $downloads/unfinished/previous ]] || mv "$downloads/unfinished/previous" "$folder"
  fi
  rm -rf "$downloads/unfinished"
}
roll_back
is_complete && exit 0
[[ ! -e $folder || -s $folder/installed.txt ]] || rmdir "$folder" 2>/dev/null ||
  fail "$folder is not a toolchain that Skerry installed; move it away"
free_mb() { df -Pk "${folder%/*}" | tail -n 1 | { read -r _ _ _ kb _ && echo $((kb >> 10)); }; }
(($(free_mb) >= NEEDED_GB << 10)) || fail "it needs $NEEDED_GB GB, and ${folder%/*} has $(free_mb) MB; free some space"

echo "toolchain: installing from conda-forge into $folder with ${installer[0]}; the progress is in $log" >&2
trap roll_back EXIT
# With a trap, the shell lets the installer end first.
trap 'fail "interrupted; run the command again"' HUP INT TERM
# After a failure the caches stay, and that of pixi has the mirror's password.
(umask 077 && mkdir -p "$downloads/unfinished")
[[ ! -e $folder ]] || mv "$folder" "$downloads/unfinished/previous"
mapfile -t specs <<<"$packages"
export CONDA_PKGS_DIRS=$downloads/pkgs MAMBA_ROOT_PREFIX=$downloads XDG_CACHE_HOME=$downloads/cache
export PIXI_CACHE_DIR=$downloads/pixi CONDA_REGISTER_ENVS=false MAMBA_REGISTER_ENVS=false
# A .condarc may ask for links into the downloads, which are deleted at the end.
export {CONDA,MAMBA}_{ALWAYS_SOFTLINK,ALLOW_SOFTLINKS}=false
# micromamba fails unless it can write to the home folder.
if [[ ! -w ~ ]]; then
  for name in .condarc .config .mambarc .netrc; do
    [[ ! -e ~/$name ]] || ln -s ~/"$name" "$downloads/unfinished"
  done
  export HOME=$downloads/unfinished
fi
if ! "${installer[@]}" create --yes --override-channels --channel "$CHANNEL" --prefix "$folder" "${specs[@]}" \
  >"$log" 2>&1 </dev/null; then
  # A full disk may have no room for the installer's message.
  if grep -qiE 'no space left|quota exceeded|failed writing' "$log" || (($(free_mb) < 10)); then
    fail "the disk is full; free $NEEDED_GB GB and try again"
  fi
  grep -qiE 'peer certificate|certificate.verify' "$log" &&
    fail "the server's certificate is not trusted; set SSL_CERT_FILE and CONDA_SSL_VERIFY to the CA file of your" \
      "proxy or mirror (details: $log)"
  grep -qiE 'download error|resolve host|connect|timed? ?out|HTTP ?Error|not loaded' "$log" &&
    fail "cannot reach conda-forge; check the network and any password, or set HTTPS_PROXY or SKERRY_CONDA_CHANNEL" \
      "(details: $log)"
  fail "${installer[0]} could not install the packages; $log says why"
fi

# The command line may have the mirror's password, and other users can read this file.
[[ ! -f $folder/conda-meta/history ]] || sed -i '/^# cmd:/d' "$folder/conda-meta/history"
# The installers ignore the umask, and many packages let the group write. Some file systems have no modes.
chmod -Rf =rwX "$folder" || echo "warning: cannot set the modes in $folder; check that nobody else can write there" >&2
# Only syntax that sh and fish share.
cat >"$folder/activate" <<END
# Source this file to build with the toolchain in this folder.
export SKERRY_TOOLCHAIN_DIR='$folder'
export PATH='$folder/bin':"\$PATH"
export CC='$folder/bin/gcc' CXX='$folder/bin/g++'
printenv CMAKE_PREFIX_PATH >/dev/null && export CMAKE_PREFIX_PATH='$folder':"\$CMAKE_PREFIX_PATH"
printenv CMAKE_PREFIX_PATH >/dev/null || export CMAKE_PREFIX_PATH='$folder'
[ -d /usr/share/zoneinfo ] || printenv TZDIR >/dev/null || export TZDIR='$folder/share/zoneinfo'
END
printf '%s\n' "$wanted" >"$folder/installed.txt"
rm -rf "$downloads"
