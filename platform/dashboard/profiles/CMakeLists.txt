skerry_library(dashboard_profiles SRCS profile_routes.cc DEPS skerry::platform_dashboard_api skerry::profile)
