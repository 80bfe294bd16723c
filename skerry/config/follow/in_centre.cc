// SPDX-License-Identifier: Apache-2.0
//
// One task reads the layers whenever the centre may have changed. Another applies them, or the copy on disk, so that a
// centre that does not answer holds nothing up.
#include <fmt/ranges.h>

#include <algorithm>

#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/follow/layer_target.h"
#include "skerry/config/follow/sealed_copy.h"
#include "skerry/config/formats/spring_placeholders.h"
#include "skerry/config/formats/spring_text.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/config/internal/followed_document.h"
#include "skerry/config/registry/keys.h"
#include "skerry/config/secrets.h"
#include "skerry/config/yaml.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::config::internal {
namespace {

constexpr BackoffPolicy kCentreBackoff{.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(5)};
// How soon an encrypted copy follows a rotation of the keys.
constexpr std::chrono::seconds kKeyCheckInterval{5};

// The served forms of each layer.
using ServedLayers = std::vector<std::vector<std::string>>;

template <class Layers>
bool has_no_document(const Layers& layers) {
  return std::ranges::all_of(layers, [](const auto& layer) { return layer.empty(); });
}

class CentreLayers final : public FollowedDocument {
 public:
  CentreLayers(const CentreChoice& choice, SubscriptionOptions options)
      : choice_(choice),
        centre_(*choice.centre),
        options_(std::move(options)),
        target_(choice.reader, options_),
        keys_(centre_.layers_of(options_.key, target_.has_fields(), choice.reader)),
        copy_file_(copy_path(options_.copy_file, options_.key)),
        is_lost_(keys_.size()) {}

  Task<> run() override {
    co_await read_copy();
    co_await race(keep_reading(), keep_applied());
  }

  Task<Subscription::Start> started() override {
    co_await started_.wait();
    if (accepted_.is_set()) co_return Subscription::Start::kAccepted;
    co_return had_document_ ? Subscription::Start::kUnusable : Subscription::Start::kUnknown;
  }

  Task<> accepted() override { co_await accepted_.wait(); }

 private:
  void show(std::string_view reason, bool is_stale) const {
    telemetry::current()
        .metrics()
        .gauge("skerry_config_stale", "1 while a document is unreadable, lost or rejected, in a centre other than etcd",
               {{"document", name_of(options_.key)}, {"reason", reason}})
        .set(is_stale ? 1 : 0);
  }

  Task<std::vector<CentreLayer>> read_settled() {
    std::vector<CentreLayer> layers = co_await centre_.read_layers(keys_, target_.has_fields());
    while (centre_.settle_delay().count() > 0 && latest_ && layers != *latest_) {
      co_await sleep(centre_.settle_delay());
      const std::vector<CentreLayer> again = co_await centre_.read_layers(keys_, target_.has_fields());
      if (std::exchange(layers, again) == again) break;
    }
    co_return layers;
  }

  // These centres keep no record of a deletion. If all documents are gone after a gap, that counts as a loss.
  void note_losses(const std::vector<CentreLayer>& layers, bool is_after_gap) {
    const bool was_lost = std::ranges::count(is_lost_, true) > 0;
    const bool is_emptied = is_after_gap && has_no_document(layers) && !(latest_ && has_no_document(*latest_));
    for (std::size_t i = 0; i < layers.size(); ++i) {
      is_lost_[i] = (is_lost_[i] || is_emptied) && layers[i].empty() && copy_ && !(*copy_)[i].empty();
    }
    const bool is_lost = std::ranges::count(is_lost_, true) > 0;
    show("lost", is_lost);
    if (!is_lost || was_lost) return;
    log::error("the configuration centre has lost a document; publish it again, or delete the copy and restart",
               {{"key", name_of(options_.key)}, {"file", copy_file_.string()}});
  }

  Task<> keep_reading() {
    std::optional<std::uint64_t> gaps;
    std::optional<Code> failure;
    for (Backoff backoff(kCentreBackoff);;) {
      Live<bool>::Watcher news = centre_.watch();
      const std::uint64_t gaps_before = centre_.gaps();
      Result<std::vector<CentreLayer>> layers = co_await read_settled().result();
      if (layers) {
        if (failure) log::info("the configuration centre answers again", {{"key", name_of(options_.key)}});
        note_losses(*layers, failure || gaps != centre_.gaps());
        gaps = gaps_before;
        if (std::exchange(latest_, *layers) != *layers) changed_.set();
        failure.reset();
        backoff.reset();
      } else if (std::exchange(failure, layers.error().code()) != layers.error().code()) {
        log::warning(
            "cannot read the configuration centre; keeping the last settings",
            {{"key", name_of(options_.key)}, {"centre", centre_.title()}, {"error", layers.error().message()}});
      }
      show("unreadable", !layers);
      const std::chrono::nanoseconds pause = layers ? centre_.poll_interval() : backoff.next();
      (void)co_await with_timeout(pause, news.changed()).result();
    }
  }

  Task<> keep_applied() {
    (void)co_await with_timeout(options_.registry_timeout, changed_.wait()).result();
    for (Backoff backoff(kCentreBackoff);;) {
      changed_.reset();
      Result<> applied;
      if (latest_) applied = co_await apply_latest().result();
      note_rejection(applied);
      if (!accepted_.is_set() && copy_) co_await apply_copy();
      co_await store_copy();
      started_.set();
      // A missing key may arrive, a database may come to accept a password, and a disk may have room again.
      if (!accepted_.is_set() || is_copy_failing_ || (!applied && applied.error().code() != Code::kInvalidArgument)) {
        (void)co_await with_timeout(backoff.next(), changed_.wait()).result();
      } else {
        backoff.reset();
        while (stored_.starts_with(kSecretStart) && !changed_.is_set()) {
          (void)co_await with_timeout(kKeyCheckInterval, changed_.wait()).result();
          if (!changed_.is_set()) co_await store_copy();
        }
        co_await changed_.wait();
      }
    }
  }

  void note_rejection(const Result<>& applied) {
    show("rejected", !applied);
    const std::string reason = applied ? std::string() : applied.error().message();
    if (std::exchange(rejection_, reason) == reason || applied) return;
    if (options_.on_rejected) return options_.on_rejected(reason);
    log::error("configuration rejected, keeping the last valid one",
               {{"key", name_of(options_.key)}, {"error", reason}});
  }

  Task<> apply(ServedLayers served) {
    std::vector<std::string> layers;
    for (std::vector<std::string>& layer : served) std::ranges::move(layer, std::back_inserter(layers));
    co_await target_.apply(std::move(layers));
    accepted_.set();
  }

  Result<std::string> serve(CentreDocument found) const {
    if (target_.has_fields() && found.document.format == Format::kText) {
      found.document.format = Format::kJson;
      found.name += " (read as JSON, since it has no extension such as .yaml)";
    }
    // Spring would drop the empty object by which a service config of gRPC names all methods.
    const bool is_spring = choice_.reader.is_spring && target_.has_fields() && options_.key.group != "grpc";
    Result<std::string> served = prepare_document(found.document, target_.schema(), is_spring);
    if (!served) return fail(Error::invalid_argument("{}: {}", found.name, served.error().message()));
    // The gateway reads every scalar as text, so the version 007 must not become 7.
    if (options_.is_layer && found.document.format == Format::kYaml && !is_spring_form(*served)) {
      const Result<boost::json::value> written = parse_yaml_as_strings(found.document.text);
      if (written && written->is_object()) served = json_text(*written);
    }
    // The reference itself would be a password that anybody can guess. Spring's placeholders have their own check.
    if (target_.has_fields() && served->contains("${secret:") && !is_spring_form(*served)) {
      return fail(unencrypted_reference().annotate(found.name));
    }
    return served;
  }

  // A writer that fails, or that finds the disk full, leaves an empty file in place of the settings.
  Result<> check_not_emptied(std::size_t layer, const CentreDocument& found, const std::string& served) const {
    // The gateway parses its document itself, so there even a text holds settings.
    const bool is_plain_text = found.document.format == Format::kText && !options_.is_layer;
    if (!trim(found.document.text, " \t\r\n").empty() || !copy_ || is_plain_text) return {};
    const std::vector<std::string>& before = (*copy_)[layer];
    if (before.size() < (*latest_)[layer].size() || std::ranges::count(before, served) > 0) return {};
    return fail(Error::invalid_argument("{} has become empty; if that is meant, delete it or leave a comment in it",
                                        found.name));
  }

  Task<> apply_latest() {
    if (had_document_ && !copy_ && has_no_document(*latest_)) {
      co_await Error::invalid_argument(
          "there is no document, and {} is unusable; publish one, or delete that file and restart",
          copy_file_.string());
    }
    ServedLayers served(keys_.size());
    std::vector<std::string> names;
    bool is_gray = false;
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      if (is_lost_[i]) served[i] = (*copy_)[i];
      for (const CentreDocument& found : (*latest_)[i]) {
        served[i].push_back(co_await serve(found));
        co_await check_not_emptied(i, found, served[i].back());
        names.push_back(found.name);
        is_gray = is_gray || found.is_gray;
      }
    }
    co_await apply(served);
    if (std::exchange(names_, names) != names && !(options_.is_optional && names.empty())) {
      log::info("following the configuration centre",
                {{"key", name_of(options_.key)}, {"documents", fmt::to_string(fmt::join(names, ", "))}});
    }
    // Instances that share the file must not start with a gray release that is not meant for them.
    if (is_gray || (!copy_ && has_no_document(served) && !options_.copies_absence)) co_return;
    if (std::exchange(copy_, served) != served) stored_.clear();
    is_copy_own_ = true;
  }

  Task<> apply_copy() {
    const Result<> applied = co_await apply(*copy_).result();
    if (applied) {
      log::warning("starting with the last accepted configuration",
                   {{"key", name_of(options_.key)}, {"file", copy_file_.string()}});
    } else if (!started_.is_set()) {
      log::error("cannot use the last accepted configuration",
                 {{"file", copy_file_.string()}, {"error", applied.error().message()}});
    }
  }

  Task<> read_copy() {
    if (options_.copy_file.empty()) co_return;
    const Result<std::string> file = co_await blocking([path = copy_file_, source = choice_.identity] {
                                       return read_sealed_copy(path, source);
                                     }).result();
    if (file) {
      Result<ServedLayers> layers = parse_json<ServedLayers>(*file);
      if (layers && layers->size() == keys_.size()) copy_ = *std::move(layers);
      had_document_ = !copy_ || !has_no_document(*copy_);
    } else if (file.error().code() != Code::kNotFound) {
      had_document_ = file.error().code() == Code::kDataLoss;
      log::warning("ignoring the copy of a configuration",
                   {{"key", name_of(options_.key)}, {"error", file.error().message()}});
    }
  }

  Task<> store_copy() {
    if (!is_copy_own_ || options_.copy_file.empty()) co_return;
    auto write = [path = copy_file_, source = choice_.identity, text = to_json(*copy_), stored = stored_] {
      return write_sealed_copy(path, source, text, stored);
    };
    const Result<std::string> written = co_await blocking(std::move(write)).result();
    if (written) stored_ = *written;
    const bool is_exposed = written && !stored_.starts_with(kSecretStart) && !has_no_document(*copy_);
    if (is_exposed && centre_.decrypts_secrets() && !options_.is_optional && !std::exchange(has_warned_, true)) {
      log::warning("secrets that the server decrypts are in plain text in the copy; set SKERRY_SECRET_KEY_FILE",
                   {{"file", copy_file_.string()}});
    }
    if (std::exchange(is_copy_failing_, !written) || written) co_return;
    log::warning("cannot keep a copy of a configuration for the next start",
                 {{"key", name_of(options_.key)}, {"error", written.error().message()}});
  }

  const CentreChoice& choice_;
  Centre& centre_;
  const SubscriptionOptions options_;
  LayerTarget target_;
  const std::vector<ConfigKey> keys_;
  const std::filesystem::path copy_file_;
  /// The layers for which the copy stands in until they are published again.
  std::vector<bool> is_lost_;
  std::optional<std::vector<CentreLayer>> latest_;
  std::optional<ServedLayers> copy_;
  /// False while `copy_` is only what the file had at the start. Another instance may since have written a newer one.
  bool is_copy_own_ = false;
  /// The form of `copy_` on disk, or empty until it is written.
  std::string stored_;
  bool is_copy_failing_ = false;
  bool has_warned_ = false;
  std::optional<std::vector<std::string>> names_;
  std::string rejection_;
  /// Written before `started_` is set.
  bool had_document_ = false;
  Event changed_;
  Event started_;
  Event accepted_;
};

}  // namespace

std::unique_ptr<FollowedDocument> follow_in_centre(const CentreChoice& choice, SubscriptionOptions options) {
  return std::make_unique<CentreLayers>(choice, std::move(options));
}

}  // namespace skerry::config::internal
