// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/inventory.h"

#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "platform/backup/data_identity.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/saved_releases.h"
#include "skerry/base/internal/text.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {
namespace {

constexpr std::string_view kSqliteHeader("SQLite format 3\0", 16);
constexpr std::size_t kMaxSearchedFiles = 10'000;

// Telemetry, and what describes the processes of one run or is left of a restore. With its registry cache, a restored
// service would call the instances of the original system.
bool is_left_out(const Path& name) {
  const std::string& text = name.native();
  return text == "traces" || text == kResetsFolder || text == "lock" || is_note(text) || text == kElsewhereFolder ||
         text.starts_with("restore.") || text == "kafka/lock" || text.starts_with("endpoints.") ||
         text.starts_with("incoming.") || (name.parent_path() == "mtls" && text != "mtls/authority") ||
         name.filename() == "lost+found" || name.filename() == "registry-cache.json" || text == "gateway.keys" ||
         text.starts_with(kLastGoodFile) || is_part_of_releases(name, kUnpackedFolder);
}

/// "a.db" for "a.db-wal"; empty for a name that SQLite gives to none of its journals.
std::string owner_of_journal(const std::string& name) {
  for (const std::string_view suffix : {"-wal", "-shm", "-journal"}) {
    if (name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
  }
  return {};
}

// The stores of the platform cannot be excluded. A database takes its journals along.
bool is_excluded(const Sources& sources, const Path& source, const Path& name) {
  if (!name.native().starts_with("services/") && !lies_within(name, kElsewhereFolder)) return false;
  return std::ranges::any_of(sources.excluded, [&](const std::string& pattern) {
    const std::string& path = pattern.starts_with('/') ? source.native() : name.native();
    const std::string whole(trim_end(pattern, "/"));
    return ::fnmatch(whole.c_str(), path.c_str(), FNM_PATHNAME | FNM_LEADING_DIR) == 0 ||
           ::fnmatch(whole.c_str(), owner_of_journal(path).c_str(), FNM_PATHNAME) == 0;
  });
}

class Walk {
 public:
  Walk(const Sources& sources, const Databases& in_use) : sources_(sources), in_use_(in_use) {}

  Result<Inventory> run() && {
    Result<> done = add_children(sources_.data, {});
    for (const Path& path : sources_.elsewhere) {
      if (done && !is_covered(path)) done = add_elsewhere(path);
    }
    if (!done) return fail(std::move(done));
    return std::move(found_);
  }

 private:
  bool is_covered(const Path& path) const {
    return std::ranges::any_of(roots_, [&](const Path& root) { return lies_within(path, root); });
  }

  Result<> add_elsewhere(const Path& path) {
    std::error_code failed;
    if (!std::filesystem::exists(path, failed) && !failed) {
      found_.warnings.push_back(path.string() + " does not exist, so it is not in the backup");
      return {};
    }
    Path name = kElsewhereFolder;
    for (const Path& part : path.relative_path()) {
      if (parents_.insert(name).second) found_.items.push_back({{}, {name, Kind::kFolder, S_IRWXU}});
      name /= part;
    }
    roots_.insert(path);
    return add(path, name);
  }

  Result<> add_children(const Path& folder, const Path& name) {
    Result<std::vector<std::string>> children = names_in(folder);
    if (!children) return fail(std::move(children));
    for (const std::string& child : *children) {
      const Path source = folder / child;
      if (is_left_out(name / child) || source == sources_.destination || roots_.contains(source)) continue;
      // A running service may delete its files at any time.
      if (Result<> added = add(source, name / child); !added && added.error().code() != Code::kNotFound) return added;
    }
    return {};
  }

  Result<> add(const Path& source, const Path& name) {
    if (is_excluded(sources_, source, name)) return {};
    struct stat status{};
    if (::lstat(source.c_str(), &status) != 0) return fail(system_error(errno, "cannot read " + source.string()));
    if (found_.items.size() >= kMaxEntries) {
      return fail(
          Error::resource_exhausted("there are more than {} files, such as {}; move some out of the data directory",
                                    kMaxEntries, source.string()));
    }
    if (S_ISLNK(status.st_mode)) return add_link(source, name);
    Entry entry{name, Kind::kFolder, static_cast<std::uint16_t>(status.st_mode & ACCESSPERMS), status.st_mtime};
    if (S_ISDIR(status.st_mode)) {
      found_.items.push_back({source, std::move(entry)});
      return name == kRegistryFolder || name == kBrokerLogFolder ? Result<>() : add_children(source, name);
    }
    // Sockets and pipes hold no data.
    if (!S_ISREG(status.st_mode) || with_journals_.contains(owner_of_journal(source))) return {};
    Result<bool> database = is_released_object(name) ? Result<bool>(false) : is_database(source, status);
    if (!database) return fail(std::move(database));
    entry.kind = *database ? Kind::kDatabase : Kind::kFile;
    entry.bytes = static_cast<std::uint64_t>(status.st_size);
    // A database is also empty while it is created, but SQLite discards the journals of an empty one.
    if (*database) with_journals_.insert(source);
    if (!*database && entry.bytes == 0 && name.extension() == ".db")
      found_.warnings.push_back(name.string() + " is empty; if it had data, keep the earlier backups");
    if (*database && !found_.databases.emplace(FileId(status.st_dev, status.st_ino), name).second) {
      return fail(Error::failed_precondition(
          "{} is a second hard link to a database, which SQLite does not support; remove one", source.string()));
    }
    const bool is_essential = sources_.elsewhere.contains(source) || (name.parent_path().parent_path() == "services" &&
                                                                      name.stem() == name.parent_path().filename());
    found_.items.push_back({source, std::move(entry), *database && is_essential});
    return {};
  }

  // Operators move a store or a service's folder to another disk, and leave a link.
  Result<> add_link(const Path& source, const Path& name) {
    std::error_code failed;
    const Path text = std::filesystem::read_symlink(source, failed);
    if (failed) return fail(system_error(failed.value(), "cannot read " + source.string()));
    const Path target = resolved(source);
    const bool is_store = !name.has_parent_path() || name.parent_path() == "services" || name == kBrokerLogFolder;
    struct stat status{};
    const bool exists = ::stat(target.c_str(), &status) == 0;
    if (!exists && is_store) {
      return fail(
          Error::failed_precondition("the link {} leads to {}, which cannot be read; mount its disk or remove the link",
                                     source.string(), text.string()));
    }
    if (exists && !is_covered(target) && target != sources_.destination) {
      if (is_store || is_database(target, status).value_or(false)) {
        roots_.insert(target);
        return add(target, name);
      }
    }
    if (text.is_absolute() || !is_covered(target)) {
      found_.warnings.push_back(fmt::format("{} is saved only as a link to {}", name.string(), text.string()));
    }
    found_.items.push_back({source, {.path = name, .kind = Kind::kLink, .target = text}});
    return {};
  }

  Result<bool> is_database(const Path& file, const struct stat& status) const {
    if (in_use_.contains({status.st_dev, status.st_ino})) return true;
    if (!S_ISREG(status.st_mode) || file.native().ends_with("-shm")) return false;
    return has_sqlite_header(file);
  }

  const Sources& sources_;
  const Databases& in_use_;
  Inventory found_;
  /// Everything below these is walked.
  std::set<Path> roots_{sources_.data};
  /// The folders that lead to a path of Sources::elsewhere.
  std::set<Path> parents_;
  std::set<std::string> with_journals_;
};

}  // namespace

Result<bool> has_sqlite_header(const Path& file) {
  Result<std::string> header = disk::PosixDisk().read(file, 0, kSqliteHeader.size());
  if (!header) return fail(std::move(header));
  return *header == kSqliteHeader;
}

std::set<Path> find_forgotten(const Sources& sources, const Stores& stores) {
  std::set<Path> found(stores.unsaved.begin(), stores.unsaved.end());
  for (const std::string& folder : stores.working_directories) {
    std::error_code failed;
    std::size_t count = 0;
    using Search = std::filesystem::recursive_directory_iterator;
    for (Search at(folder, std::filesystem::directory_options::skip_permission_denied, failed), end;
         !failed && at != end && ++count <= kMaxSearchedFiles; at.increment(failed)) {
      // Deep enough for Django's db.sqlite3 and Flask's instance/app.db.
      if (at.depth() > 0) at.disable_recursion_pending();
      const std::string ending = at->path().extension();
      std::error_code ignored;
      if ((ending == ".db" || ending.starts_with(".sqlite")) && at->is_regular_file(ignored) &&
          has_sqlite_header(at->path()).value_or(false))
        found.insert(resolved(at->path()));
    }
  }
  std::erase_if(found, [&sources](const Path& path) {
    const auto holds = [&path](const Path& root) { return lies_within(path, root); };
    return holds(sources.data) || std::ranges::any_of(sources.elsewhere, holds) ||
           is_excluded(sources, path, kElsewhereFolder);
  });
  return found;
}

Result<Inventory> take_inventory(const Sources& sources, const Databases& in_use) {
  return Walk(sources, in_use).run();
}

}  // namespace skerry::platform::backup
