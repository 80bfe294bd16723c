// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/stage/sqlite_disk.h"

#include <sqlite3.h>

#include <algorithm>

#include "platform/simulator_engine/stage/paged_file.h"
#include "skerry/base/ids.h"

namespace skerry::platform::simulator {

struct SqliteHandle : sqlite3_file {
  const Node* node = nullptr;
  std::shared_ptr<SqliteFile> file;
  int lock = SQLITE_LOCK_NONE;
  bool maps_memory = false;
  /// One bit for each lock of the shared memory.
  unsigned shared = 0;
  unsigned exclusive = 0;
};

struct SqliteFile {
  PagedFile content;
  std::vector<SqliteHandle*> handles;
  std::deque<std::vector<char>> shared_memory;
};

namespace {

constexpr int kMaxSqlitePathBytes = 1024;
constexpr sqlite3_int64 kUnixEpochInJulianMs = 210'866'760'000'000;

SqliteHandle& handle_of(sqlite3_file* file) { return *static_cast<SqliteHandle*>(file); }
PagedFile& content_of(sqlite3_file* file) { return handle_of(file).file->content; }

template <class F>
bool any_other(const SqliteHandle& own, F matches) {
  return std::ranges::any_of(own.file->handles, [&](const auto* other) { return other != &own && matches(*other); });
}

// The next connection then rebuilds it from the log.
void drop_unused_memory(SqliteFile& file) {
  if (std::ranges::none_of(file.handles, &SqliteHandle::maps_memory)) file.shared_memory.clear();
}

int lock_file(sqlite3_file* file, int level) {
  SqliteHandle& own = handle_of(file);
  if (own.lock >= level) return SQLITE_OK;
  int obstacle = SQLITE_LOCK_SHARED;
  if (level == SQLITE_LOCK_SHARED) obstacle = SQLITE_LOCK_PENDING;
  if (level == SQLITE_LOCK_RESERVED) obstacle = SQLITE_LOCK_RESERVED;
  if (any_other(own, [&](const SqliteHandle& other) { return other.lock >= obstacle; })) return SQLITE_BUSY;
  own.lock = level;
  return SQLITE_OK;
}

int lock_memory(sqlite3_file* file, int first, int count, int flags) {
  SqliteHandle& own = handle_of(file);
  const unsigned mask = ((1U << count) - 1) << first;
  if ((flags & SQLITE_SHM_UNLOCK) != 0) {
    own.shared &= ~mask;
    own.exclusive &= ~mask;
    return SQLITE_OK;
  }
  const bool alone = (flags & SQLITE_SHM_EXCLUSIVE) != 0;
  if (any_other(own, [&](const auto& other) { return ((other.exclusive | (alone ? other.shared : 0)) & mask) != 0; }))
    return SQLITE_BUSY;
  (alone ? own.exclusive : own.shared) |= mask;
  return SQLITE_OK;
}

int map_memory(sqlite3_file* file, int region, int bytes, int may_extend, void volatile** out) {
  handle_of(file).maps_memory = true;
  auto& regions = handle_of(file).file->shared_memory;
  while (may_extend != 0 && std::ssize(regions) <= region) regions.emplace_back(static_cast<std::size_t>(bytes));
  *out = region < std::ssize(regions) ? regions[static_cast<std::size_t>(region)].data() : nullptr;
  return SQLITE_OK;
}

int unmap_memory(sqlite3_file* file, int) {
  SqliteHandle& own = handle_of(file);
  own.maps_memory = false;
  own.shared = own.exclusive = 0;
  drop_unused_memory(*own.file);
  return SQLITE_OK;
}

constexpr sqlite3_io_methods kFileMethods{
    .iVersion = 2,
    .xClose =
        [](sqlite3_file* file) {
          std::erase(handle_of(file).file->handles, &handle_of(file));
          handle_of(file).file.reset();
          return SQLITE_OK;
        },
    .xRead =
        [](sqlite3_file* file, void* out, int bytes, sqlite3_int64 offset) {
          content_of(file).read(static_cast<std::size_t>(offset),
                                {static_cast<char*>(out), static_cast<std::size_t>(bytes)});
          return std::cmp_greater(offset + bytes, content_of(file).size()) ? SQLITE_IOERR_SHORT_READ : SQLITE_OK;
        },
    .xWrite =
        [](sqlite3_file* file, const void* in, int bytes, sqlite3_int64 offset) {
          content_of(file).write(static_cast<std::size_t>(offset),
                                 {static_cast<const char*>(in), static_cast<std::size_t>(bytes)});
          return SQLITE_OK;
        },
    .xTruncate =
        [](sqlite3_file* file, sqlite3_int64 size) {
          content_of(file).truncate(static_cast<std::size_t>(size));
          return SQLITE_OK;
        },
    .xSync =
        [](sqlite3_file* file, int) {
          if (handle_of(file).node->is_doomed) return SQLITE_IOERR_FSYNC;
          content_of(file).sync();
          return SQLITE_OK;
        },
    .xFileSize =
        [](sqlite3_file* file, sqlite3_int64* size) {
          *size = static_cast<sqlite3_int64>(content_of(file).size());
          return SQLITE_OK;
        },
    .xLock = lock_file,
    .xUnlock =
        [](sqlite3_file* file, int level) {
          handle_of(file).lock = std::min(handle_of(file).lock, level);
          return SQLITE_OK;
        },
    .xCheckReservedLock =
        [](sqlite3_file* file, int* is_held) {
          const auto writes = [](const SqliteHandle* handle) { return handle->lock >= SQLITE_LOCK_RESERVED; };
          *is_held = std::ranges::any_of(handle_of(file).file->handles, writes) ? 1 : 0;
          return SQLITE_OK;
        },
    .xFileControl = [](sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; },
    .xSectorSize = [](sqlite3_file*) { return static_cast<int>(PagedFile::kSectorBytes); },
    .xDeviceCharacteristics = [](sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; },
    .xShmMap = map_memory,
    .xShmLock = lock_memory,
    .xShmBarrier = [](sqlite3_file*) {},
    .xShmUnmap = unmap_memory,
};

int open_file(sqlite3_vfs*, const char* path, sqlite3_file* file, int flags, int* out_flags) {
  file->pMethods = nullptr;
  const Node* node = Stage::current_node();
  if (node == nullptr) return SQLITE_CANTOPEN;
  auto opened = std::make_shared<SqliteFile>();
  if (path != nullptr) {
    auto& files = node->machine->sqlite_files;
    if ((flags & SQLITE_OPEN_CREATE) == 0 && !files.contains(path)) return SQLITE_CANTOPEN;
    opened = files.try_emplace(path, opened).first->second;
  }
  opened->handles.push_back(std::construct_at(&handle_of(file), SqliteHandle{{&kFileMethods}, node, opened}));
  if (out_flags != nullptr) *out_flags = flags;
  return SQLITE_OK;
}

constinit sqlite3_vfs simulated_vfs{
    .iVersion = 2,
    .szOsFile = sizeof(SqliteHandle),
    .mxPathname = kMaxSqlitePathBytes,
    .zName = "skerry-simulator",
    .xOpen = open_file,
    .xDelete =
        [](sqlite3_vfs*, const char* path, int) {
          Stage::current_node()->machine->sqlite_files.erase(path);
          return SQLITE_OK;
        },
    .xAccess =
        [](sqlite3_vfs*, const char* path, int, int* exists) {
          const auto& files = Stage::current_node()->machine->sqlite_files;
          const auto found = files.find(path);
          *exists = found != files.end() && found->second->content.size() > 0 ? 1 : 0;
          return SQLITE_OK;
        },
    .xFullPathname =
        [](sqlite3_vfs*, const char* path, int bytes, char* out) {
          sqlite3_snprintf(bytes, out, "%s", path);
          return SQLITE_OK;
        },
    .xRandomness =
        [](sqlite3_vfs*, int bytes, char* out) {
          // One draw, because the number of bytes depends on SQLite's version.
          std::mt19937_64 random(random_u64());
          std::generate_n(out, bytes, [&] { return static_cast<char>(random()); });
          return bytes;
        },
    .xSleep = [](sqlite3_vfs*, int microseconds) { return microseconds; },
    .xGetLastError = [](sqlite3_vfs*, int, char*) { return 0; },
    .xCurrentTimeInt64 =
        [](sqlite3_vfs*, sqlite3_int64* now) {
          const Node* node = Stage::current_node();
          const bool is_server = node != nullptr && node->machine->store == Store::kStandIn;
          const auto time = is_server ? Stage::current()->true_time() : system_now();
          *now = kUnixEpochInJulianMs + std::chrono::floor<Millis>(time.time_since_epoch()).count();
          return SQLITE_OK;
        },
};

}  // namespace

void use_simulated_sqlite_disk() {
  // It costs a lock for each allocation. SQLite refuses the change if the test has used it already.
  sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  sqlite3_vfs_register(&simulated_vfs, 1);
  sqlite3_randomness(0, nullptr);
  char first = 0;
  sqlite3_randomness(1, &first);
}

void release_sqlite_locks(const Node& node) {
  for (const auto& [path, file] : node.machine->sqlite_files) {
    std::erase_if(file->handles, [&](const SqliteHandle* handle) { return handle->node == &node; });
    drop_unused_memory(*file);
  }
}

void copy_sqlite_database(Machine& machine, const std::string& from, const std::string& to) {
  for (const char* ending : {"", "-wal"}) {
    const auto found = machine.sqlite_files.find(from + ending);
    if (found == machine.sqlite_files.end()) continue;
    std::string bytes(found->second->content.size(), '\0');
    found->second->content.read(0, bytes);
    const auto copy = std::make_shared<SqliteFile>();
    copy->content.write(0, bytes);
    copy->content.sync();
    machine.sqlite_files[to + ending] = copy;
  }
}

void sync_sqlite_files(Machine& machine) {
  for (const auto& [path, file] : machine.sqlite_files) file->content.sync();
}

void cut_power_of_disk(Machine& machine) {
  for (const auto& [path, file] : machine.sqlite_files) file->content.lose_power();
  machine.disk.restart(static_cast<std::uint32_t>(random_u64()));
}

}  // namespace skerry::platform::simulator
