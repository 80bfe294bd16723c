// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/service_plan.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "platform/scaffold/templates.h"
#include "platform/scaffold/yaml_append.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::scaffold {
namespace {

constexpr std::size_t kMaxNameBytes = 63;
/// Targets of CMake, Ninja and Skerry, directories of the build, and the platform's own name in the registry.
constexpr std::array<std::string_view, 11> kReservedNames{
    "all",     "clean",    "gateway",           "generated", "help", "install",
    "package", "programs", "protoc-gen-skerry", "skerry",    "test"};

bool is_lower(char c) { return c >= 'a' && c <= 'z'; }

Result<> check_name(std::string_view name) {
  const auto allowed = [](char c) { return is_lower(c) || (c >= '0' && c <= '9') || c == '-'; };
  if (name.empty() || name.size() > kMaxNameBytes || !is_lower(name.front()) || name.ends_with('-') ||
      name.contains("--") || !std::ranges::all_of(name, allowed)) {
    return fail(Error::invalid_argument(
        "invalid name '{}': use up to {} lower-case letters, digits and single hyphens, starting with a letter, as in "
        "order-history",
        name, kMaxNameBytes));
  }
  if (std::ranges::find(kReservedNames, name) != kReservedNames.end()) {
    return fail(Error::invalid_argument("the name '{0}' is reserved; choose another, such as my-{0}", name));
  }
  return {};
}

/// "OrderHistoryService" for "order-history", the name under which Service::client looks that interface up.
std::string interface_name(std::string_view name) {
  std::string words;
  for (bool starts_word = true; const char c : name) {
    if (c != '-') words += starts_word ? to_upper(c) : c;
    starts_word = c == '-';
  }
  return words + "Service";
}

Placeholders placeholders_of(const std::string& name, bool is_at_root) {
  std::string id = name;
  std::ranges::replace(id, '-', '_');
  const std::string folder = "services/" + name;
  return {{"NAME", name},
          {"ID", id},
          // The suffix keeps a name such as "new" from becoming a C++ namespace.
          {"PACKAGE", id + "_api"},
          {"INTERFACE", interface_name(name)},
          {"SOURCES", is_at_root ? "src" : folder},
          {"TESTS", is_at_root ? "tests" : folder},
          {"PROTO", is_at_root ? "api" : id},
          {"PREFIX", is_at_root ? "" : "/api/" + name},
          // With different names, one test can run several services.
          {"SET_UP", is_at_root ? "set_up" : "set_up_" + id}};
}

}  // namespace

Result<ServicePlan> plan_service(const std::string& name, const std::string& kind, ServicePlace place) {
  if (Result<> named = check_name(name); !named) return fail(std::move(named));
  if (kind != "http" && kind != "grpc" && kind != "events") {
    return fail(Error::invalid_argument("--kind: expected http, grpc or events, got '{}'", kind));
  }
  const bool is_at_root = place == ServicePlace::kRoot;
  const Placeholders values = placeholders_of(name, is_at_root);
  const auto filled = [&](std::string_view text) { return fill_in(text, values); };
  ServicePlan plan{.name = name,
                   .targets = {name, name + "_lib", name + "_test"},
                   .route_prefixes = {"/hello"},
                   .trial = filled("curl http://127.0.0.1:8080@PREFIX@/hello/world"),
                   .typescript_call = filled(R"("@PREFIX@/hello/{name}", { params: { path: { name: "world" } } })")};
  add_templates(plan.files, "service", values);
  add_templates(plan.files, kind, values);
  std::string dependency = "skerry::service";
  if (kind == "grpc") {
    dependency = values.at("PACKAGE");
    plan.cmake_lines = filled("skerry_proto_library(@PACKAGE@ ROOT proto PROTOS proto/@PROTO@.proto GRPC)\n");
    plan.targets.push_back(dependency);
    plan.route_prefixes.push_back(filled("/@PACKAGE@.@INTERFACE@"));
  } else if (kind == "events") {
    dependency = "skerry::service_events";
    plan.route_prefixes = {"/notes"};
    plan.typescript_call = filled(R"("@PREFIX@/notes")");
    plan.trial = filled(R"(curl --json '{"text":"buy milk"}' http://127.0.0.1:8080@PREFIX@/notes)"
                        "\ncurl http://127.0.0.1:8080@PREFIX@/notes");
  }
  if (!is_at_root) plan.route_prefixes.front() = values.at("PREFIX");
  const std::string sources = filled(
      is_at_root
          ? "\n  MAIN src/main.cc SOURCES src/service.cc TESTS tests/service_test.cc SQL_TEST tests/sql_test.cc"
          : " DIRECTORY @SOURCES@\n  MAIN main.cc SOURCES service.cc TESTS service_test.cc SQL_TEST sql_test.cc");
  plan.cmake_lines += fmt::format("skerry_add_service({}{}\n  DEPS {})\n", name, sources, dependency);
  plan.cmake_lines += filled("skerry_add_simulation(SOURCES @TESTS@/simulation_test.cc DEPS @NAME@_lib)\n");
  return plan;
}

Result<std::string> project_file_with(const std::string& text, const ServicePlan& plan) {
  // The only name that the project file would not read as text.
  const std::string name = plan.name == "null" ? "'null'" : plan.name;
  Result<std::string> edited = text;
  for (const std::string& prefix : plan.route_prefixes) {
    edited = append_to_yaml(*edited, {{"gateway", "routes"}, {"path_prefix: " + prefix, "service: " + name}, true});
    if (!edited) return edited;
  }
  const std::string build =
      "(test -f build/debug/build.ninja || cmake --preset debug) && cmake --build --preset debug --target " + plan.name;
  std::vector<std::string> fields{"name: " + name, "program: build/debug/" + plan.name, "build: " + build};
  return append_to_yaml(*edited, {.path = {"services"}, .fields = std::move(fields)});
}

}  // namespace skerry::platform::scaffold
