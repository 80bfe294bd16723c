// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/storage.h"

#include <fmt/format.h>

#include <filesystem>
#include <optional>
#include <string>

#include "platform/deploy/secret_references.h"
#include "skerry/sql/options.h"

namespace skerry::platform::deploy {
namespace {

constexpr std::string_view kMemoryDatabase = ":memory:";

std::string database_of(const Plan& plan, const ServiceEntry& service) {
  return plan.variable_of(service, "SKERRY_DATABASE", "database").value_or("");
}

bool is_database_server_url(std::string_view text) { return sql::engine_of(text) != sql::Engine::kSqlite; }

// The reference that decides the engine, if there is one.
std::optional<SecretReference> leading_reference(std::string_view database) {
  std::optional<SecretReference> reference = find_reference(database);
  return reference && reference->begin == 0 ? reference : std::nullopt;
}

bool is_on_volume(const std::string& path) {
  return (std::filesystem::path(path).lexically_normal() / "").string().starts_with("/data/");
}

// The Secret is filled later, so its line must fail where the value would stand for SQLite.
Result<> require_database_server(Plan& plan, const ServiceEntry& service, const SecretReference& reference) {
  const std::string_view fallback = std::string_view(reference.fallback).substr(reference.fallback.empty() ? 0 : 2);
  if (!reference.fallback.starts_with(":-") || fallback.empty()) {
    if (!reference.variable.empty()) plan.database_keys.insert(reference.variable);
  } else if (!is_database_server_url(fallback)) {
    return fail(Error::invalid_argument(
        "the database of {} is SQLite unless {} is set, and the two need different manifests; remove the default, or "
        "the reference",
        service.name, reference.variable));
  }
  if (reference.fallback == ":-") {
    plan.warnings.insert(fmt::format(
        "{} must be a postgres:// URL, because the pods get no volume; for SQLite, remove the database from the file",
        reference.variable));
  }
  return {};
}

Result<> check_sqlite_file(const Plan& plan, const ServiceEntry& service) {
  const std::string database = database_of(plan, service);
  const std::string data = plan.variable_of(service, "SKERRY_DATA").value_or("/data");
  if (!is_on_volume(database.empty() ? data : database)) {
    return fail(Error::invalid_argument(
        "{} would lose its SQLite file with its pod; set {} to a path below /data, or use a postgres:// URL",
        service.name, database.empty() ? "SKERRY_DATA" : "SKERRY_DATABASE"));
  }
  if (!database.empty() && plan.is_knative(service)) {
    return fail(Error::invalid_argument(
        "{} would lose its SQLite file whenever Knative stops it; use a postgres:// URL, or remove its `scale`",
        service.name));
  }
  return {};
}

Result<> check_volume(const Plan& plan, const ServiceEntry& service) {
  if (!plan.pod_entry(service.name).volume || service.slots > 0) return {};
  const std::string key = "kubernetes.pods." + service.name + ".volume";
  if (plan.is_knative(service) || (service.scale ? service.scale->max : service.instances) > 1)
    return fail(
        invalid_field(key, "pods cannot share a volume; remove the service's `instances` or `scale`, or use `slots`"));
  if (!is_on_volume(plan.variable_of(service, "SKERRY_DATA").value_or("/data")))
    return fail(invalid_field(key, "the volume is at /data; set SKERRY_DATA to a path below that, or remove it"));
  return {};
}

}  // namespace

bool keeps_files(const Plan& plan, const ServiceEntry& service) {
  const std::string database = database_of(plan, service);
  return service.command.empty() && !is_database_server_url(database) && !leading_reference(database) &&
         database != kMemoryDatabase;
}

bool has_volume(const Plan& plan, const ServiceEntry& service) {
  if (plan.is_knative(service)) return false;
  return service.slots > 0 || keeps_files(plan, service) || plan.pod_entry(service.name).volume;
}

Result<> check_storage(Plan& plan) {
  const std::string shared = as_reference(plan.text_at("/platform/database"));
  if (!shared.empty() && !is_database_server_url(shared) && !leading_reference(shared)) {
    return fail(invalid_field("platform.database", "expected a URL such as postgres://user:password@host"));
  }
  for (const ServiceEntry& service : plan.project.services) {
    if (Result<> kept = check_volume(plan, service); !kept) return kept;
    if (!service.command.empty()) continue;
    Result<> checked;
    if (const std::optional<SecretReference> reference = leading_reference(database_of(plan, service))) {
      checked = require_database_server(plan, service, *reference);
    } else if (keeps_files(plan, service)) {
      checked = check_sqlite_file(plan, service);
    }
    if (!checked) return checked;
  }
  for (const ServiceEntry& release : plan.project.services) {
    for (const ServiceEntry& service : plan.project.services) {
      if (service.name != release.release_of || !(keeps_files(plan, service) || keeps_files(plan, release))) continue;
      return fail(Error::invalid_argument("{} and {} cannot share an SQLite file between pods; set platform.database",
                                          release.name, service.name));
    }
  }
  return {};
}

}  // namespace skerry::platform::deploy
