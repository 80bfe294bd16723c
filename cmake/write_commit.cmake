# cmake -DSOURCE=FOLDER -DOUTPUT=FILE -P write_commit.cmake: writes the definition for cmd/skerry/commit.h.
#
# The file is touched only when the commit has changed, and nothing else depends on the commit.
cmake_minimum_required(VERSION 4.4)

# git archive replaces this placeholder (.gitattributes).
set(commit "$Format:%H$")
# Without this check, a copy of the sources inside another repository would report that repository's commit.
if(EXISTS ${SOURCE}/.git)
  execute_process(COMMAND git -C ${SOURCE} rev-parse HEAD OUTPUT_VARIABLE commit ERROR_QUIET)
endif()
string(REGEX MATCH "^[0-9a-f]+" commit "${commit}")
string(SUBSTRING "${commit}" 0 12 commit)
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
#include "cmd/skerry/commit.h"

const char* skerry::cmd::source_commit() { return "@commit@"; }
]] @ONLY)
