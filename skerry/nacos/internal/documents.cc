// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/documents.h"

#include <openssl/evp.h>

#include <array>
#include <utility>

#include "skerry/async/internal/until_changed.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"

namespace skerry::nacos {
namespace {

constexpr int kQueryAttempts = 6;
// Makes up for a notification that the server has dropped.
constexpr std::chrono::seconds kListenInterval{60};

boost::json::object request_for(const Session& session, const DocumentName& name) {
  return {{"dataId", name.data_id}, {"group", name.group}, {"tenant", session.settings().tenant()}};
}

// A third version means that someone else has published in the meantime.
Task<> change_visibly(Session& session, DocumentName name, std::string md5, Task<Envelope> change) {
  const Document before = co_await get_document(session, name);
  (void)co_await std::move(change);
  const auto deadline = steady_now() + session.settings().timeout;
  for (Backoff backoff;; co_await sleep(backoff.next())) {
    const Document shown = co_await get_document(session, name);
    if (shown.md5 == md5 || shown.md5 != before.md5 || shown.is_gray) co_return;
    if (steady_now() < deadline) continue;
    co_await Error::unavailable("the server has accepted the change of {} but does not show it; check its log",
                                name.data_id);
  }
}

// Returns the documents of which the server has another version.
Task<std::set<DocumentName>> set_listening(Session& session, Documents& documents, bool listens) {
  std::set<DocumentName> changed;
  if (documents.empty()) co_return changed;
  boost::json::array contexts;
  for (const auto& [name, document] : documents) {
    contexts.emplace_back(request_for(session, name)).get_object()["md5"] = document.md5;
  }
  const boost::json::object request{{"listen", listens}, {"configListenContexts", contexts}};
  const Envelope response = co_await session.call("ConfigBatchListenRequest", request);
  for (const boost::json::value& item : response["changedConfigs"].items()) {
    DocumentName name{LooseJson(item)["dataId"].text(), LooseJson(item)["group"].text()};
    if (documents.contains(name)) changed.insert(std::move(name));
  }
  co_return changed;
}

Task<> listen_repeatedly(Session& session, DocumentWatch& watch, Documents& reported) {
  watch.on_session();
  for (Backoff backoff;;) {
    Live<std::set<DocumentName>>::Watcher renamed = watch.names.watch();
    const Live<std::set<DocumentName>>::Snapshot names = watch.names.get();
    // A notification has no content, so listening again tells as much.
    (void)session.take_pushes();
    Documents dropped = reported;
    Documents current;
    for (const DocumentName& name : *names) {
      current.insert(dropped.extract(name));
      current.try_emplace(name);
    }
    (void)co_await set_listening(session, dropped, false);
    const std::set<DocumentName> changed = co_await set_listening(session, current, true);
    bool has_news = false;
    for (auto& entry : current) {
      const bool is_new = !reported.contains(entry.first);
      if (!is_new && !changed.contains(entry.first)) continue;
      Document read = co_await get_document(session, entry.first);
      has_news = has_news || is_new || read.md5 != entry.second.md5;
      entry.second = std::move(read);
    }
    reported = std::move(current);
    if (has_news) watch.on_documents(reported);
    watch.on_connection({});
    if (changed.empty()) {
      backoff.reset();
      (void)co_await with_timeout(kListenInterval, race(session.pushed(), skerry::internal::until_changed(renamed)))
          .result();
    } else if (!has_news) {
      co_await sleep(backoff.next());
    }
  }
}

}  // namespace

Task<Document> get_document(Session& session, DocumentName name) {
  Backoff backoff;
  for (int attempt = 1;; ++attempt) {
    const Result<Envelope> response = co_await session.call("ConfigQueryRequest", request_for(session, name)).result();
    if (response) {
      const Envelope& found = *response;
      Document document{.content = found["content"].text(),
                        .md5 = found["md5"].text(),
                        .type = found["contentType"].text(),
                        .modified_ms = found["lastModified"].number<std::int64_t>(0),
                        .is_gray = found["beta"].text() == "true" || !found["tag"].text().empty()};
      if (document.md5.empty()) document.md5 = md5_hex(document.content);
      co_return document;
    }
    if (response.error().code() == Code::kNotFound) co_return Document();
    if (response.error().code() != Code::kAborted || attempt == kQueryAttempts) co_return response.error();
    co_await sleep(backoff.next());
  }
}

Task<> publish_document(Session& session, DocumentName name, Publication publication) {
  boost::json::object request = request_for(session, name);
  request["content"] = publication.content;
  // Nacos takes an empty sum for no condition, and creates a missing document whatever the sum.
  if (const auto& md5 = publication.expected_md5) request["casMd5"] = md5->empty() ? md5_hex("") : *md5;
  boost::json::object& additions = request["additionMap"].emplace_object();
  additions["type"] = publication.type;
  if (!publication.gray_ips.empty()) additions["betaIps"] = publication.gray_ips;
  if (!publication.gray_tag.empty()) additions["tag"] = publication.gray_tag;
  Task<Envelope> change = session.call("ConfigPublishRequest", std::move(request));
  if (publication.gray_ips.empty() && publication.gray_tag.empty()) {
    co_await change_visibly(session, name, md5_hex(publication.content), std::move(change));
  } else {
    (void)co_await std::move(change);
  }
}

Task<> remove_document(Session& session, DocumentName name) {
  co_await change_visibly(session, name, "", session.call("ConfigRemoveRequest", request_for(session, name)));
}

Task<> follow_documents(Client& client, DocumentWatch watch) {
  Documents reported;
  co_await client.keep_session(
      Module::kConfig, [&](Session& session) { return listen_repeatedly(session, watch, reported); },
      [&](const Error& error) {
        watch.on_connection(fail(error));
        return true;
      });
}

std::string md5_hex(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  std::size_t size = 0;
  const int done = EVP_Q_digest(nullptr, "MD5", "-fips", bytes.data(), bytes.size(), digest.data(), &size);
  SKERRY_CHECK(done == 1, "Nacos needs MD5; enable OpenSSL's default provider");
  return hex_encode(std::string_view(reinterpret_cast<const char*>(digest.data()), size));
}

}  // namespace skerry::nacos
