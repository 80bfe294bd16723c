skerry_library(testing DEPS skerry::async)
