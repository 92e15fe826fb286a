#include "services/kv/shared_settings.h"

#include <set>

#include "base/hash.h"

namespace hearsay::services::kv {
namespace {

constexpr Duration kSettingsWarningPause = std::chrono::minutes(10);
// A quiet member sends a view every 16 intervals.
constexpr int kIntervalsRemembered = 128;

std::uint64_t hash_of_set(const std::set<std::string>& texts) {
  base::Hasher hasher;
  for (const std::string& text : texts) hasher.add(text);
  return texts.empty() ? 0 : hasher.value();
}

}  // namespace

void SharedSettings::configure(const KvConfig& config) {
  std::set<std::string> signers;
  for (const KvSigners& some : config.signers) {
    for (const std::string& key : some.keys) signers.insert(key + " " + some.prefix);
  }
  const wire::KvView::Settings next{hash_of_set(signers),
                                    hash_of_set({config.siblings.begin(), config.siblings.end()})};
  if (next != ours_) other_signers_until_ = next_warning_ = Time{};
  ours_ = next;
}

std::optional<wire::KvView::Settings> SharedSettings::to_send() const {
  if (!others_have_some_ && ours_ == wire::KvView::Settings{}) return std::nullopt;
  return ours_;
}

void SharedSettings::on_view(component::Context& context, const wire::KvView& theirs) {
  if (theirs.sender == other_signers_at_) other_signers_until_ = Time{};
  if (!theirs.settings || theirs.settings == ours_) return;
  others_have_some_ = true;
  const bool is_signers = theirs.settings->signers != ours_.signers;
  if (is_signers && theirs.settings->signers != 0) {
    other_signers_at_ = theirs.sender;
    other_signers_until_ = context.after(kIntervalsRemembered * context.config.state.sync_interval);
  }
  if (context.now.steady < next_warning_) return;
  next_warning_ = context.after(kSettingsWarningPause);
  const std::string key = is_signers ? "kv.signers" : "kv.siblings";
  context.out.notify(
      {context.now, Warning{key + " of this member differs from that of " + std::string(theirs.sender) +
                            (is_signers ? ", so the two may read different values"
                                        : ", so a write on one of them may discard siblings") +
                            "; give all members the same " + key}});
}

std::optional<Error> SharedSettings::validate_setting(const Store& store, const KvChange& change, Time now) const {
  if (now >= other_signers_until_ || store.is_guarded(change.key)) return std::nullopt;
  const Entry* held = store.find(change.key);
  if (held == nullptr || !read_signed(held->value) || (change.value && read_signed(*change.value)))
    return std::nullopt;
  return Error{
      Errc::refused,
      change.key + " has a signed value, and kv.signers of this member differs from that of " + other_signers_at_,
      "give all members the same kv.signers, or write a value from `hearsay kv sign`"};
}

}  // namespace hearsay::services::kv
