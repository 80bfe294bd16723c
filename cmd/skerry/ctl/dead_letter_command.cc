// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/dead_letter_command.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>

#include "cmd/skerry/ctl/dead_letter_text.h"

#include "platform/control/broker_access.h"
#include "platform/operations/dead_letter_admin.h"
#include "platform/operations/printable_text.h"
#include "skerry/base/json.h"

namespace skerry::cmd {
namespace {

/// One command with its connections.
class DeadLetterCommand {
 public:
  DeadLetterCommand(DeadLetterArguments arguments, platform::DeadLetterAdmin& letters, std::string& output)
      : arguments_(std::move(arguments)), letters_(letters), output_(output) {}

  Task<> run() {
    if (arguments_.action == DeadLetterAction::kShow) return show();
    if (arguments_.action == DeadLetterAction::kRelease) return release();
    if (arguments_.action != DeadLetterAction::kList) return settle();
    return arguments_.group.empty() ? list_queues() : list_letters();
  }

 private:
  void print(const boost::json::value& json, const std::string& text) {
    output_ += arguments_.json ? json_text(json) + '\n' : text;
  }

  static boost::json::array as_json(const std::vector<events::DeadLetter>& letters) {
    boost::json::array list;
    for (const events::DeadLetter& letter : letters) list.push_back(platform::letter_json(letter));
    return list;
  }

  Task<> list_queues() {
    const std::vector<events::DeadLetterQueue> queues = co_await letters_.queues(arguments_.topic);
    print(platform::queues_json(queues), queues_text(queues));
  }

  Task<> list_letters() {
    const platform::LetterPage page =
        co_await letters_.list(arguments_.topic, arguments_.group, arguments_.limit, arguments_.filter);
    std::string text = letters_text(page.letters);
    if (page.letters.empty() && arguments_.filter != platform::LetterFilter()) text = "no dead letter matches\n";
    if (page.more) text += fmt::format("showing the first {}; raise --limit for more\n", arguments_.limit);
    print(platform::letters_json(as_json(page.letters), page.more), text);
  }

  Task<> show() {
    const std::vector<events::DeadLetter> letters =
        co_await letters_.show(arguments_.topic, arguments_.group, arguments_.ids);
    std::string text;
    for (const events::DeadLetter& letter : letters) text += (text.empty() ? "" : "\n") + letter_text(letter);
    print(platform::letters_json(as_json(letters), std::nullopt), text);
  }

  Task<> release() {
    co_await letters_.release_key(arguments_.topic, arguments_.group, arguments_.key);
    const std::string key = platform::escaped_bytes(arguments_.key);
    print(boost::json::object{{"released", key}},
          fmt::format("asked {} to release the key {} of {}\n", arguments_.group, key, arguments_.topic));
  }

  Task<> settle() {
    using enum platform::Settlement;
    const platform::Settlement redrive = arguments_.out_of_order ? kRedriveOutOfOrder : kRedrive;
    const platform::Settlement how = arguments_.action == DeadLetterAction::kRedrive ? redrive : kDiscard;
    std::size_t settled = 0;
    Result<> ended;
    if (arguments_.all || !arguments_.ids.empty()) {
      ended =
          co_await letters_.settle(how, arguments_.topic, arguments_.group, arguments_.ids, settled, arguments_.filter)
              .result();
    }
    print(platform::settlement_json(how, settled),
          fmt::format("{} {} dead letter{} of {} for {}\n", platform::settlement_verb(how), settled,
                      settled == 1 ? "" : "s", arguments_.topic, arguments_.group));
    co_await std::move(ended);
  }

  const DeadLetterArguments arguments_;
  platform::DeadLetterAdmin& letters_;
  std::string& output_;
};

}  // namespace

Task<> run_dead_letter_command(DeadLetterArguments arguments, std::string& output) {
  const platform::CtlOptions& options = arguments;
  co_await platform::run_on_broker(options, [&](kafka::ConnectionOptions connection) -> Task<> {
    const std::shared_ptr<platform::DeadLetterAdmin> letters =
        co_await platform::DeadLetterAdmin::connect(std::move(connection));
    DeadLetterCommand command(arguments, *letters, output);
    co_await command.run();
  });
}

}  // namespace skerry::cmd
