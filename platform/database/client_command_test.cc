// SPDX-License-Identifier: Apache-2.0
#include "platform/database/client_command.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::database {
namespace {

class ClientCommand : public testing::Test {
 protected:
  void install(const std::string& name) { std::filesystem::create_symlink("/bin/sh", programs_.path(name)); }

  /// The variables, the program's name and the arguments, or the error.
  std::string shell(const std::string& url) {
    Result<ProcessOptions> command = shell_command({.service = "todo",
                                                    .engine = sql::engine_of(url),
                                                    .url = url,
                                                    .schema = "to-do",
                                                    .variables = {{"PATH", programs_.path()}}});
    if (!command) return command.error().message();
    // The conformance tests try this one on servers.
    std::erase_if(command->arguments, [](const std::string& one) { return one.starts_with("--init-command="); });
    std::string text;
    for (const auto& [name, value] : command->environment) text += fmt::format("{}=[{}] ", name, value);
    return fmt::format("{}{} {}", text, std::filesystem::path(command->program).filename().string(),
                       fmt::join(command->arguments, " "));
  }

  disk::TemporaryDirectory programs_;
};

TEST_F(ClientCommand, psql_gets_the_password_and_the_schema_in_variables) {
  install("psql");
  EXPECT_EQ(shell("postgres://ada:a?b%40c@localhost:5433/shop"),
            "PGOPTIONS=[ -c search_path=\"to-do\"] PGPASSWORD=[a?b@c] "
            "psql --dbname=postgresql://ada@localhost:5433/shop");
  EXPECT_EQ(shell("postgresql:///shop?password=a&host=/run&sslpassword=b&options=-c%20search_path%3Dx&port=1"),
            "PGOPTIONS=[-c search_path=x] PGPASSWORD=[a] psql --dbname=postgresql:///shop?host=/run&port=1");
}

TEST_F(ClientCommand, mysql_gets_the_password_in_a_variable_and_may_be_mariadb) {
  install("mariadb");
  EXPECT_EQ(shell("mysql://ada:a%2Fb@[::1],127.0.0.1:1?database-prefix=x"),
            "MYSQL_PWD=[a/b] mariadb --no-defaults --default-character-set=utf8mb4 --user=ada --protocol=tcp "
            "--host=::1 --port=3306 --database=to-do");
  install("mysql");
  EXPECT_EQ(shell("mysql://?user=ada&password=a&socket=/run/db&sslCert=own.pem"),
            "MYSQL_PWD=[a] mysql --no-defaults --default-character-set=utf8mb4 --user=ada --ssl-cert=own.pem "
            "--protocol=socket --host=localhost --socket=/run/db --database=to-do");
}

TEST_F(ClientCommand, a_password_that_cannot_be_told_from_the_rest_is_refused) {
  for (const char* url : {"postgres://ada:a/b@localhost", "postgres://ada:a@b@localhost", "mysql://ada:a?b@localhost"})
    EXPECT_TRUE(shell(url).contains("percent-encode")) << url;
}

TEST_F(ClientCommand, a_missing_program_is_named) {
  EXPECT_EQ(shell(""), "sqlite3 is not in PATH; install it");
  EXPECT_EQ(shell("mysql://localhost"), "mysql or mariadb is not in PATH; install it");
}

}  // namespace
}  // namespace skerry::platform::database
