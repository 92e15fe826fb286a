// The part of DirSync that renders templates. A change of the cluster's data is no new version: the templates that
// the directory has are rendered again, also during a trial or a halt, and a failure halts no rollout.
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/listed.h"
#include "cli/sync/dir_sync.h"
#include "hearsay/rollouts.h"

namespace hearsay::cli {
namespace {

constexpr std::chrono::seconds kRenderAgainPause{1};
// A stream of changes that leave the output as it is must not keep a processor busy.
constexpr std::chrono::milliseconds kRenderPauseMin{100};

Result<Files> read_version(const std::string& path) {
  Files files;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    if (!at->is_regular_file(error)) continue;
    const std::ifstream file(at->path(), std::ios::binary);
    if (!file) return fail(Errc::io, "cannot read " + at->path().string(), "check who may read it");
    std::ostringstream contents;
    contents << file.rdbuf();
    files[at->path().native().substr(path.size() + 1)] = contents.str();
  }
  if (error) return fail(Errc::io, "cannot read " + path + ": " + error.message(), "check who may read it");
  return files;
}

// An agent that has lost its disk, and has no peer to join, takes itself for a new cluster without services.
std::optional<Error> doubt_about_agent(const ApiClient& client, const std::string& prefix) {
  const auto keys = client.call(api::kListKv, {.prefix = prefix, .most = 1, .values = false});
  if (keys && !keys->entries.empty()) return std::nullopt;
  // The role of a staged sync may allow only the rollout.
  if (!keys && keys.error().code == Errc::refused &&
      client.call(api::kGetRolloutValues, {prefix, std::string(kLastGoodVersion)}))
    return std::nullopt;
  if (!keys) return keys.error();
  return Error{Errc::unreachable, "the agent has no key below " + prefix + ", so it may have lost its cluster",
               "`hearsay members` shows whom it knows"};
}

// When such an agent is found by its cluster, its keys can arrive before its services.
std::optional<Error> lasting_doubt(SyncTemplates& templates, const std::string& prefix) {
  constexpr std::chrono::seconds kCatchingUp{5};
  if (templates.data.take_lost_stream()) {
    templates.doubts_agent = true;
    templates.has_keys_since.reset();
  }
  if (!templates.doubts_agent) return std::nullopt;
  const auto now = std::chrono::steady_clock::now();
  const auto since = std::exchange(templates.has_keys_since, std::nullopt).value_or(now);
  if (const auto doubt = doubt_about_agent(templates.client, prefix))
    return Error{Errc::unreachable, doubt->cause, doubt->cure};
  templates.doubts_agent = now < since + kCatchingUp;
  if (!templates.doubts_agent) return std::nullopt;
  templates.has_keys_since = since;
  return Error{Errc::unreachable, "the agent is back, and gets a few seconds to catch up", ""};
}

}  // namespace

RenderedVersion DirSync::render(const Files& sources) {
  SyncTemplates& templates = *templates_;
  if (auto doubt = lasting_doubt(templates, options_.prefix)) return {{}, templates.warnings, std::move(doubt)};
  templates.is_outdated |= templates.data.forget_changed();
  const auto ask = [&](const TemplateQuestion& question) { return templates.data.ask(question); };
  return render_version(sources, options_.prefix, ask);
}

void DirSync::report_warnings(std::set<std::string> warnings) {
  for (const std::string& warning : warnings) {
    if (!templates_->warnings.contains(warning)) print_message(warning);
  }
  templates_->warnings = std::move(warnings);
}

bool DirSync::render_wanted() {
  const auto [files, warnings, error] = render(templates_->sources);
  templates_->rendered = error ? Files{} : files;
  if (error) {
    publish_refusal(error->cause);
    return fail_for_now({error->cause, error->cure}, dir_.path() + " stays as it is; it is rendered again");
  }
  report_warnings(warnings);
  wanted_ = {};
  wanted_.change({files.begin(), files.end()});
  return true;
}

bool DirSync::has_wanted_output() const {
  if (!templates_ || is_unchecked_ || dir_.present().empty()) return false;
  const auto present = read_version(dir_.path() + "/" + dir_.present());
  return present && has_same_output(*present, wanted_.files());
}

bool DirSync::is_refresh_due() const {
  const auto now = std::chrono::steady_clock::now();
  if (!templates_ || now < templates_->not_before) return false;
  return templates_->is_outdated || templates_->doubts_agent || templates_->data.may_have_changed() ||
         (templates_->retry_at && now >= *templates_->retry_at);
}

void DirSync::refresh() {
  SyncTemplates& templates = *templates_;
  // What the wanted version lacked, such as a service, may have come.
  if (again_ && failed_) {
    const auto wanted = render(templates.sources);
    if (!wanted.error && wanted.files != templates.rendered)
      again_ = std::min(*again_, std::chrono::steady_clock::now() + templates.pause);
  }
  templates.not_before = std::chrono::steady_clock::now() + kRenderPauseMin;
  templates.data.forget_changed();
  if (!dir_.present().empty() && !dir_.is_lost()) refresh_present();
  templates.is_outdated = false;
}

void DirSync::refresh_present() {
  SyncTemplates& templates = *templates_;
  const auto now = std::chrono::steady_clock::now();
  const bool is_retry = templates.retry_at && now >= *templates.retry_at;
  if (is_retry) templates.retry_at.reset();
  const auto [output, warnings, error] = render_present();
  if (error) templates.not_before = now + kRenderAgainPause;
  const auto render_failure = error ? std::optional(Failed{describe(*error), ""}) : std::nullopt;
  report_warnings(warnings);
  const bool has_changed = output != templates.present;
  const bool owes_then = templates.owes_then && !dir_.is_told();
  if (!has_changed && !owes_then) return report_refresh(render_failure);
  if (!is_retry && output == templates.refused) return;
  std::optional<Failed> failure = has_changed ? switch_to_output(output) : std::nullopt;
  if (!failure && !options_.then.empty()) {
    failure = run(options_.then, dir_.path(), Purpose::then);
    templates.owes_then = failure.has_value();
    if (!failure) dir_.set_told();
  }
  templates.refused = failure ? output : Files{};
  templates.not_before = std::chrono::steady_clock::now() + templates.pause;
  report_refresh(failure ? failure : render_failure);
}

RenderedVersion DirSync::render_present() {
  SyncTemplates& templates = *templates_;
  if (templates.present_name != dir_.present()) {
    auto files = read_version(dir_.path() + "/" + dir_.present());
    if (!files) return {templates.present, {}, files.error()};
    templates.present = *std::move(files);
    templates.present_name = dir_.present();
  }
  RenderedVersion version = render(sources_of_version(templates.present));
  version.files.insert(templates.present.begin(), templates.present.end());
  if (version.files == templates.present) return version;
  auto doubt = doubt_about_agent(templates.client, options_.prefix);
  if (!doubt) return version;
  templates.doubts_agent = true;
  return {templates.present, {}, std::move(doubt)};
}

void DirSync::refresh_fallback() {
  if (!templates_ || interrupts_.wait(0)) return;
  if (const Files output = render_present().files; output != templates_->present) switch_to_output(output);
  templates_->is_outdated = true;
}

std::optional<DirSync::Failed> DirSync::switch_to_output(const Files& output) {
  WantedFiles files;
  files.change({output.begin(), output.end()});
  files.admit([this](const std::string& name) { return dir_.conflict_at(name); });
  const auto version = dir_.write(files, kind_.contents);
  if (!version) return Failed{describe(version.error()), ""};
  if (auto failure = options_.check.empty() ? std::nullopt : run(options_.check, *version, Purpose::check)) {
    dir_.refuse();
    return failure;
  }
  const bool was_fallback = dir_.is_at_fallback();
  if (const auto done = dir_.switch_to(files, kind_.contents); !done) return Failed{describe(done.error()), ""};
  if (was_fallback) dir_.keep_as_fallback();
  std::vector<std::string> changed;
  for (const auto& [path, contents] : output) {
    if (templates_->present[path] != contents) changed.push_back(path);
  }
  templates_->present = output;
  templates_->present_name = dir_.present();
  terminal_.out(printable(dir_.path() + " is up to date: the cluster has changed " + base::listed(changed)) + "\n");
  return std::nullopt;
}

void DirSync::report_refresh(const std::optional<Failed>& failure) {
  SyncTemplates& templates = *templates_;
  templates.retry_at.reset();
  if (failure) templates.retry_at = std::chrono::steady_clock::now() + kAgainFirst;
  if (!failure) templates.refused.clear();
  const std::string why = failure ? failure->why : "";
  if (std::exchange(templates.failure, why) == why) return;
  if (!failed_) publish_refusal(if_given(why));
  if (!failure) {
    print_message(dir_.path() + " follows the cluster again");
    return;
  }
  print_message(dir_.path() + " does not follow the cluster for now: " + why);
  print_output(failure->output);
}

}  // namespace hearsay::cli
