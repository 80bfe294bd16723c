skerry_library(platform_watch DEPS skerry::base)
