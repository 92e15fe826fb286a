#include "services/kv/hand_over.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "base/listed.h"
#include "services/kv/authors.h"
#include "services/kv/siblings.h"
#include "services/service.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

constexpr Duration kQuestionPause = std::chrono::milliseconds(50);
// A member that hangs must leave time to ask others.
constexpr Duration kFirstByteWithin = std::chrono::seconds(1);
// A member that has not taken the writes after this many questions may refuse them, so another one is picked.
constexpr unsigned kQuestionsForOne = 10;
constexpr std::size_t kKeysNamed = 3;

// Whether no member will ever miss the writes, because all others have left, or run Serf.
bool is_last_store(const Context& context) {
  return !is_still_joining(context) && std::ranges::all_of(context.members.order(), [&](MemberId id) {
    const table::Row& row = context.members.row(id);
    return context.members.is_self(id) || table::status_of(row) == Status::left || row.is_plain || row.was_plain;
  });
}

}  // namespace

void HandOver::on_view(const wire::KvView& theirs) {
  const Store& store = replica_->store;
  if (!is_confirmed_) is_confirmed_ = theirs.hash == store.tree().all().hash && theirs.known == store.known.hash();
}

void HandOver::on_command(const Context& context, CommandId id, const HandOverWrites& command) {
  commands_.push_back(id);
  deadline_ = std::min(deadline_, context.after(std::max(command.timeout, Duration{})));
  due_ = context.now.steady;
}

bool HandOver::has_written() const {
  return std::ranges::any_of(replica_->store.known.all(),
                             [&](const KnownKv& row) { return row.writer == replica_->self; });
}

void HandOver::on_time(Context& context, bool is_writing) {
  if (context.now.steady < due_) return;
  const bool is_needed = !is_confirmed_ && has_written() && !is_last_store(context);
  if (!is_needed && !is_writing) return finish(context, std::nullopt);
  if (context.now.steady >= deadline_) return finish(context, unconfirmed());
  due_ = std::min(deadline_, context.after(kQuestionPause));
  if (!is_needed || stream_.value != 0) return;
  if (!context.members.contains(peer_) || questions_ % kQuestionsForOne == 0) peer_ = pick_peer(context);
  if (peer_.valid()) return ask(context);
  if (!is_still_joining(context) && !has_unprobed_member(context)) finish(context, unconfirmed());
}

MemberId HandOver::pick_peer(const Context& context) {
  const table::MemberTable& members = context.members;
  const auto may_take = [&](MemberId id) {
    return !members.is_self(id) && table::is_up(members.row(id).verdict) && !members.is_unreachable(id) &&
           component::speaks_hearsay(context, id) && std::ranges::find(silent_, id) == silent_.end();
  };
  // With identities, only a full writer can pass the writes on. A member that is leaving is the last choice.
  const auto merit = [&](MemberId id) {
    return std::tuple(table::status_of(members.row(id)) == Status::alive, is_full_writer(context, id),
                      !members.is_far(id));
  };
  std::vector<MemberId> best;
  for (const MemberId id : members.order()) {
    if (!may_take(id)) continue;
    if (!best.empty() && merit(id) > merit(best.front())) best.clear();
    if (best.empty() || merit(id) == merit(best.front())) best.push_back(id);
  }
  return best.empty() ? MemberId{} : best[rng_.bounded(best.size())];
}

void HandOver::ask(Context& context) {
  wire::KvAsk question;
  question.sender = replica_->self;
  question.known = true;
  Bytes message;
  base::ByteWriter writer(message);
  encode(writer, question);
  ++questions_;
  stream_ = context.out.request(context.members.address(peer_), deadline_,
                                wire::OnStream{ByteView(message).subspan(1)}, context.after(kFirstByteWithin));
}

void HandOver::on_answer(Context& context, const wire::KvAnswer& answer) {
  stream_ = {};
  const auto own_writes_in = [&](std::vector<KnownKv> rows) {
    std::erase_if(rows, [&](const KnownKv& row) { return row.writer != replica_->self; });
    Known known;
    known.merge(rows, UINT64_MAX);
    return known;
  };
  if (own_writes_in(answer.known).has_all_of(own_writes_in(replica_->store.known.all()))) {
    is_confirmed_ = true;
    due_ = context.now.steady;
  } else if (context.members.contains(peer_)) {
    replica_->tell_view(context, peer_, true);
  }
}

void HandOver::on_stream_end(const Context& context) {
  stream_ = {};
  silent_.push_back(std::exchange(peer_, {}));
  due_ = context.now.steady;
}

Error HandOver::unconfirmed() const {
  const Store& store = replica_->store;
  std::vector<std::pair<std::uint64_t, std::string_view>> written;
  for (const auto& [key, entry] : store.entries()) {
    if (store.known.name(entry.writer) == replica_->self) written.emplace_back(entry.time, key_of_people(key));
  }
  std::ranges::sort(written, std::greater());
  std::vector<std::string> latest;
  for (std::size_t i = 0; i < std::min(written.size(), kKeysNamed); ++i) latest.emplace_back(written[i].second);
  return {Errc::unreachable,
          "no other member has confirmed the last writes of this member" +
              (latest.empty() ? "" : ", such as " + base::listed(latest)),
          "look for them on another member (`hearsay kv history KEY`); if they are missing, write them there, or "
          "start this member again with its data directory"};
}

void HandOver::finish(Context& context, const std::optional<Error>& error) {
  if (stream_.value != 0) context.out.close(std::exchange(stream_, {}));
  due_ = deadline_ = kNever;
  peer_ = {};
  silent_.clear();
  questions_ = 0;
  for (const CommandId command : std::exchange(commands_, {})) {
    if (error) {
      refuse(context, command, *error);
    } else {
      done<HandOverWrites>(context, command, {});
    }
  }
}

}  // namespace hearsay::services::kv
