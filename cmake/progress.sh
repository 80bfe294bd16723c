# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# The part of ./dev that turns Ninja's output into progress and the time left.

# work_of FOLDER LINE: sets `work` to the cost of the step, in sources. Steps differ too much to just count them.
work_of() {
  local sources=()
  work=0
  [[ $2 =~ Building\ CXX\ object\ (.*)CMakeFiles/[^/]+/(.*)$ ]] || return 0
  local unity=$1/${BASH_REMATCH[1]}${BASH_REMATCH[2]%.o}
  if [[ $unity == *.pch ]]; then
    work=12
    return
  fi
  if [[ $unity =~ _[0-9]+\.cc$ && -f $unity ]]; then mapfile sources <"$unity"; fi
  work=$((2 + ${#sources[@]}))
}

# planned_work FOLDER: the cost of all steps that `ninja -n` prints to standard input.
planned_work() {
  local line work total=0
  while IFS= read -r line; do
    work_of "$1" "$line"
    total=$((total + work))
  done
  echo "$total"
}

# progress_text DONE TOTAL SECONDS
progress_text() {
  if (($1 >= $2)); then
    echo "compiled in $(($3 / 60)) min $(($3 % 60)) s; linking"
  elif (($1 * 20 < $2)); then
    echo "compiling: $(($1 * 100 / $2)) %"
  else
    echo "compiling: $(($1 * 100 / $2)) %, about $(($3 * ($2 - $1) / $1 / 60 + 1)) min left"
  fi
}

# show_progress FOLDER TOTAL: one line that changes on a terminal, and a line for each tenth elsewhere. Warnings and
# errors pass through.
show_progress() {
  local line work finished=0 start=$SECONDS erase=''
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ ! $line =~ ^\[[0-9]+/[0-9]+\]\  ]]; then
      printf '%s%s\n' "$erase" "$line"
      continue
    fi
    work_of "$1" "$line"
    finished=$((finished + work))
    if [[ -t 1 && ${TERM:-dumb} != dumb ]]; then
      erase=$'\r\e[K'
      printf '%sdev: %s' "$erase" "$(progress_text "$finished" "$2" $((SECONDS - start)))"
    elif ((finished * 10 / $2 > (finished - work) * 10 / $2)); then
      echo "dev: $(progress_text "$finished" "$2" $((SECONDS - start)))"
    fi
  done
  printf '%s' "$erase"
}

# build_with_progress FOLDER [NINJA-ARGUMENT...]: a short build keeps Ninja's own lines.
build_with_progress() {
  local total
  total=$(ninja -n -C "$@" 2>/dev/null | planned_work "$1") || total=0
  if ((total < 50)); then
    ninja -C "$@"
  else
    NINJA_STATUS='[%f/%t] ' ninja -C "$@" | show_progress "$1" "$total"
  fi
}
