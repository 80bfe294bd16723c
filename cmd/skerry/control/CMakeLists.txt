# `skerry ctl ps`, `restart`, `stop`, `start` and `scale`.
skerry_library(cmd_control
  SRCS control_commands.cc project_text.cc
  DEPS skerry::cmd_ctl)
