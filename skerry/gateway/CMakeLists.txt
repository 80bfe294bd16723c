# The interface alone. Programs link skerry::gateway, which cmd/skerry assembles from the platform's private parts.
skerry_library(gateway_interface DEPS skerry::auth skerry::base skerry::http)
