// SPDX-License-Identifier: Apache-2.0
//
// Labels and log lines are outside input. These functions append it to a message in such a way that it mentions nobody,
// and becomes no link, image or heading.
#pragma once

#include <string>
#include <string_view>

namespace skerry::platform::collector::alerts {

void append_slack_text(std::string& message, std::string_view text);
void append_markdown_text(std::string& message, std::string_view text);
/// Markdown in which a line break needs two spaces before it.
void append_dingtalk_text(std::string& message, std::string_view text);
/// WeCom's plain text has no escapes, but it knows <@user> and <a href>.
void append_wecom_text(std::string& message, std::string_view text);
/// For an element's content or a quoted attribute. A link with a scheme other than http, https or mailto becomes "#".
void append_html_text(std::string& message, std::string_view text);

}  // namespace skerry::platform::collector::alerts
