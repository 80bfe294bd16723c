// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/charts/board_routes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <functional>

#include "platform/dashboard/charts/panel.h"
#include "skerry/async/blocking.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::size_t kMaxBoardNameBytes = 64;

struct BoardFile {
  std::string title;
  std::vector<Panel> panels = {};

  Result<> validate() const {
    if (panels.size() <= kMaxPanelsPerBoard) return {};
    return fail(invalid_field("panels", fmt::format("a board has at most {} charts", kMaxPanelsPerBoard)));
  }
};
BOOST_DESCRIBE_STRUCT(BoardFile, (), (title, panels))

struct StoredBoard {
  std::string name;
  std::string title = {};
  std::vector<Panel> panels = {};
  /// Changes with the file's text. Empty for a board that does not exist.
  std::string revision = {};
  /// Why the file cannot be used.
  std::optional<std::string> error = {};
};
BOOST_DESCRIBE_STRUCT(StoredBoard, (), (name, title, panels, revision, error))

struct BoardList {
  std::string directory;
  std::vector<StoredBoard> boards = {};
};
BOOST_DESCRIBE_STRUCT(BoardList, (), (directory, boards))

struct BoardEdit {
  std::string title;
  std::vector<Panel> panels = {};
  std::string revision = {};
};
BOOST_DESCRIBE_STRUCT(BoardEdit, (), (title, panels, revision))

Result<> check_board_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (!name.empty() && name.size() <= kMaxBoardNameBytes && std::ranges::all_of(name, is_allowed)) return {};
  return fail(Error::invalid_argument("the name of a board is 1 to {} letters, digits, - and _", kMaxBoardNameBytes));
}

// The functions below block.

StoredBoard read_board(const std::filesystem::path& directory, const std::string& name) {
  StoredBoard board{.name = name, .title = name};
  const std::string path = (directory / (name + ".json")).string();
  const Result<std::string> text = http::internal::read_edited_file(path);
  if (!text && text.error().code() == Code::kNotFound) return board;
  board.revision = fmt::format("{:x}", std::hash<std::string>()(text.value_or("")));
  Result<BoardFile> file = text ? parse_json<BoardFile>(*text, {.unknown_fields = UnknownFields::kReject})
                                : Result<BoardFile>(fail(text.error()));
  if (const Result<> named = check_board_name(name); !named) file = fail(named.error());
  if (!file) {
    board.error = fmt::format("{}: {}", path, file.error().message());
    return board;
  }
  if (!file->title.empty()) board.title = file->title;
  board.panels = std::move(file->panels);
  return board;
}

Result<BoardList> list_boards(const std::filesystem::path& directory) {
  BoardList list{directory.string()};
  if (directory.empty()) return list;
  Result<std::vector<std::string>> files = disk::PosixDisk().list(directory.string());
  if (!files && files.error().code() == Code::kNotFound) return list;
  if (!files) return fail(std::move(files));
  std::ranges::sort(*files);
  for (const std::filesystem::path file : *files) {
    if (file.extension() != ".json" || file.string().starts_with('.')) continue;
    if (list.boards.size() == kMaxBoards) {
      return fail(Error::resource_exhausted("{} has more than {} boards; remove some", list.directory, kMaxBoards));
    }
    list.boards.push_back(read_board(directory, file.stem().string()));
  }
  return list;
}

// One chart on each line, for readable differences.
Result<> write_board(const std::filesystem::path& path, const BoardFile& file) {
  if (Result<> valid = file.validate(); !valid) return valid;
  std::vector<std::string> lines;
  lines.reserve(file.panels.size());
  for (const Panel& panel : file.panels) lines.push_back("\n    " + to_json(panel));
  return disk::internal::replace_file(path, fmt::format("{{\n  \"title\": {},\n  \"panels\": [{}\n  ]\n}}\n",
                                                        to_json(file.title), fmt::join(lines, ",")));
}

Result<StoredBoard> change_board(const std::filesystem::path& directory, const std::string& name, const BoardEdit& edit,
                                 bool removes) {
  const StoredBoard before = read_board(directory, name);
  if (before.revision != edit.revision) {
    if (edit.revision.empty())
      return fail(Error::already_exists("there is a board {} already; choose another name", name));
    return fail(Error::aborted("the board {} has changed meanwhile; look at it and try again", name));
  }
  if (before.error && !removes) return fail(Error::failed_precondition("correct the file first: {}", *before.error));
  const std::filesystem::path path = directory / (name + ".json");
  if (before.revision.empty() && !removes && list_boards(directory).value_or(BoardList()).boards.size() == kMaxBoards) {
    return fail(Error::resource_exhausted("there are {} boards; remove one", kMaxBoards));
  }
  Result<> done = removes ? disk::PosixDisk().remove(path.string()) : write_board(path, {edit.title, edit.panels});
  if (!done) return fail(std::move(done).error().annotate("cannot change the board"));
  return read_board(directory, name);
}

}  // namespace

void BoardRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/boards", [this](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(co_await blocking([this] { return list_boards(directory_); })));
  });
  routes.post("/api/boards/{name}", [this](http::Request request) { return change(std::move(request), false); });
  routes.post("/api/boards/{name}/delete", [this](http::Request request) { return change(std::move(request), true); });
}

Task<http::Response> BoardRoutes::change(http::Request request, bool removes) {
  const std::string name = request.param("name");
  co_await check_board_name(name);
  if (directory_.empty()) {
    co_await Error::failed_precondition("this dashboard has no directory for boards; give it a project file or --data");
  }
  const BoardEdit edit =
      co_await http::read_json<BoardEdit>(request, kMaxJsonBytes / 2, /*reject_unknown_fields=*/true);
  const Mutex::Guard guard = co_await changing_.lock();
  const StoredBoard after = co_await blocking([&] { return change_board(directory_, name, edit, removes); });
  co_return describe_change(http::json(to_json(after)),
                            fmt::format("{} the board {}", removes ? "deleted" : "saved", name));
}

}  // namespace skerry::platform::dashboard
