#include "membership/engine/router.h"

#include <algorithm>

#include "base/check.h"
#include "base/scratch.h"
#include "hearsay/state.h"
#include "membership/engine/heartbeat_protocol.h"
#include "membership/engine/secrets.h"
#include "membership/engine/swim_protocol.h"
#include "membership/join/pause_guard.h"
#include "services/identity/service.h"
#include "wire/memberlist.h"
#include "wire/serf.h"

namespace hearsay::engine {

namespace {

// What we advertise: memberlist 1 to 5, speaking 2; Serf 2 to 5, speaking 5 (as a Serf agent does).
constexpr Versions kVersions{1, 5, 2, 2, 5, 5};

// A pause of this process is reported from this length on, and then no other one for this time.
constexpr Duration kPauseTold = std::chrono::seconds(1);
constexpr Duration kPauseToldAgain = std::chrono::seconds(10);

// The outcomes of one input: enough for a table as large as ours. An invented one may be larger.
std::size_t outcomes_max(const Config& config) { return config.limits.members_max + std::size_t{4096}; }

wire::Envelope make_envelope(const Config& config, const Resources& resources, wire::InflationBudget& inflation) {
  wire::Envelope envelope;
  envelope.label = config.label;
  for (const auto& key : config.crypto.keys) envelope.keyring.add(key);
  envelope.aead = resources.aead;
  envelope.nonces = resources.nonces;
  envelope.verify_incoming = config.crypto.verify_incoming;
  envelope.verify_outgoing = config.crypto.verify_outgoing;
  envelope.compression = config.compression;
  envelope.inflated_bytes_max = config.limits.inflated_bytes_max;
  envelope.inflation = &inflation;
  envelope.stream_bytes_max = config.limits.stream_bytes_max;
  return envelope;
}

broadcast::RumorQueue::Limits rumor_limits(const Config& config, const wire::Envelope& envelope) {
  return {config.limits.rumors_max, config.limits.rumor_bytes_max, rumor_bytes_max(envelope, config)};
}

std::unique_ptr<MembershipProtocol> make_protocol(const Shared& shared, const Resources& resources,
                                                  serf::Keys& keys, serf::KeyRounds& key_rounds) {
  if (shared.config.family == hearsay::Family::swim)
    return std::make_unique<SwimProtocol>(shared, resources, keys, key_rounds);
  return std::make_unique<HeartbeatProtocol>(shared, resources, keys, key_rounds);
}

}  // namespace

Router::Router(const Config& config, const Resources& resources, Now now)
    : config_(config),
      interner_(resources.interner ? resources.interner : std::make_shared<base::Interner>()),
      scratch_(resources.scratch ? resources.scratch : std::make_shared<Scratch>()),
      inflation_(config.limits.inflated_bytes_max),
      envelope_(make_envelope(config, resources, inflation_)),
      members_(*interner_, config_, kVersions),
      rumors_(*interner_, rumor_limits(config, envelope_), counters_),
      out_(counters_, scratch_->outbox),
      outcomes_(outcomes_max(config)),
      notices_(config.limits.history_bytes_max),
      packer_(config_, envelope_, rumors_, counters_),
      streams_(config_, members_, envelope_, counters_),
      unread_(envelope_.keyring),
      services_(config_, base::Rng(resources.seed)),
      keys_(envelope_, services_.queries()),
      key_rounds_(base::Rng(resources.seed).fork("key_rounds"), services_.queries(), keys_),
      crash_(base::Rng(resources.seed).fork("crash")),
      inquiry_(notices_.history()),
      protocol_(make_protocol(
          {config_, counters_, envelope_, members_, out_, notices_, services_, crash_, inquiry_, unread_},
          resources, keys_, key_rounds_)) {
  if (!config.zone.empty())
    zones_ = std::make_unique<ZoneLayer>(base::Rng(resources.seed).fork("zones"), members_, *protocol_, services_);
  members_.zones().remembers = !resources.former.empty();
  // Members that know each other from the start do not know each other's run.
  if (zones_ && resources.known.empty()) members_.zones().own_run = component::make_run(resources.seed, now.wall);
  open_identity(resources, now);
  input(now, [&](Context& context) {
    if (zones_) zones_->warnings.start(context);
    protocol_->start(context);
    crash_->start(context);
    recall(context, resources.known);
    if (links_) services_.on_command(context, Ask(CommandId{}, services::identity::StartIdentities{}));
  });
}

template <class Handle>
void Router::input(Now now, Handle handle) {
  scratch_->recycle();
  out_.clear();
  if (!defunct_.empty()) return;
  try {
    CHECK(now.steady >= latest_);
    // After a pause, the packets that have waited come before the time does.
    if (join::pause_length(std::max(next_, latest_), now.steady, config_.contact.pause_min) > Duration{}) {
      backlog_until_ = later(now.steady, trust::kBacklogTime);
      if (required_ != nullptr) required_->doubt_records(now.steady, trust::kBacklogTime);
    }
    latest_ = now.steady;
    inflation_.on_time(latest_);
    Context context{now,         config_,
                    members_,    rumors_,
                    out_,        outcomes_,
                    counters_,   protocol_->extension(),
                    &admission_, services_.ack_payload(),
                    required_,   now.steady < backlog_until_};
    if (links_) renew_link_key(context);
    handle(context);
    drain(context);
    if (links_) apply_identities(context);
    if (out_.wants_joins()) reconnect(context);
    if (zones_) zones_->on_input_end(context, sender_);
    pack();
    sender_ = {};
    if (links_) links_->set_sender({}, {});
    protocol_->on_input_end(context);
    // A component may give any past time for "at once", which must not look like a pause of the process.
    next_ = std::max(std::min(next_, now.steady),
                     first_of(streams_.next_deadline(), protocol_->next_deadline(), services_.next_deadline(),
                              key_rounds_.next_deadline(), crash_.next_deadline(), inquiry_.next_deadline(),
                              held_tables_.next_deadline(), zones_ ? zones_->next_deadline() : kNever));
    if (const auto why = protocol_->must_stop(); !why.empty()) turn_defunct(now, std::string(why));
  } catch (const base::CheckFailed& error) {
    turn_defunct(now, std::string(error.expression) + " at " + error.file + ":" + std::to_string(error.line));
  }
}

void Router::reconnect(Context& context) {
  for (const auto& join : out_.take_joins()) {
    counters_.add(Count::reconnects);
    if (protocol_->accepts(context, join)) protocol_->join(context, join, true);
  }
}

void Router::turn_defunct(Now now, std::string why) {
  defunct_ = std::move(why);
  next_ = kNever;
  outcomes_.clear();
  scratch_->actions.clear();
  scratch_->actions.push_back(Notify{{now, Defunct{defunct_}}});
}

void Router::drain(Context& context) {
  if (!outcomes_.idle()) offer(context);
}

void Router::offer(Context& context) {
  while (!outcomes_.empty()) {
    auto entry = outcomes_.take();
    entry.outcome.claim = &entry.claim;
    notices_.on_outcome(context, entry.outcome);
    offer_to_components(context, entry.outcome);
  }
  if (const auto report = outcomes_.take_report()) {
    protocol_->on_probe(context, *report);
    services_.on_probe(context, *report);
    if (zones_) zones_->warnings.on_probe(context, *report);
  }
}

void Router::offer_to_components(Context& context, const component::Outcome& outcome) {
  protocol_->on_outcome(context, outcome);
  services_.on_outcome(context, outcome);
  key_rounds_.on_outcome(context, outcome);
  crash_->on_outcome(context, outcome);
  if (zones_) zones_->on_outcome(context, outcome);
  protocol_->after_outcome(context);
}

void Router::recall(Context& context, std::span<const Member> known) {
  if (known.empty()) return;
  drain(context);
  members_.reserve(known.size());
  for (const Member& member : known) {
    if (member.name == config_.name) continue;
    const Bytes meta = wire::encode_tags(with_zone_tags(member.tags, member.zone, {}, {}));
    table::Claim claim{table::AliveClaim{member.name, member.incarnation, member.address.ip_view(),
                                         member.address.port, meta, members_.our_versions()},
                       {}};
    claim.kind = table::Claim::Kind::known;
    const auto outcome = context.submit(std::move(claim));
    while (!outcomes_.empty()) {
      auto entry = outcomes_.take();
      entry.outcome.claim = &entry.claim;
      offer_to_components(context, entry.outcome);
    }
    if (!outcome.accepted()) continue;
    members_.heard_extension(outcome.member, true, true);
    protocol_->on_known(context, outcome.member);
  }
  rumors_.clear();
}

// ---- inputs ----

void Router::on_datagram(Now now, const Address& source, ByteView bytes) {
  input(now, [&](Context& context) {
    if (zones_) sender_ = zones_->nat.inward(source);
    const Address& from = zones_ ? sender_ : source;
    counters_.add(Count::datagrams_in);
    counters_.add(Count::datagram_bytes_in, bytes.size());
    wire::OpenedDatagram& opened = scratch_->opened;
    auto done = wire::open_datagram(envelope_, bytes, opened);
    if (done && opened.sealer.id != 0 && !links_->accepts(opened.sealer, wire::Binding::datagram))
      done = Failure(wire::DecodeError::replayed);
    if (!done) return on_unopened_datagram(context, source, bytes, done.error());
    if (opened.sealed) unread_.on_read(context, from, Unread::By::datagram, opened.key);
    counters_.add(Count::dropped_malformed, opened.malformed_parts);
    std::span<const ByteView> messages = opened.messages;
    const auto cluster = messages.empty() ? std::nullopt : wire::cluster_said(messages.front());
    if (cluster) {
      if (!config_.cluster.empty() && *cluster != wire::hash_of_cluster(config_.cluster)) {
        counters_.add(Count::dropped_admission);
        return protocol_->on_outsider(context, from);
      }
      messages = messages.subspan(1);
    }
    Origin origin{from, {}, opened.sealed, {}, cluster && !config_.cluster.empty()};
    if (opened.sealer.id != 0) {
      origin.sender = identity_->records.certificate(opened.sealer.id);
      if (!links_->fits_address(from, *origin.sender)) return counters_.add(Count::dropped_unexpected);
      links_->set_sender(from, opened.sealer);
    }
    for (const ByteView message : messages) {
      if (zones_ && wire::is_of_zones(message)) {
        zones_->on_message(context, origin, source, message);
      } else {
        protocol_->on_message(context, origin, message);
      }
      drain(context);
      if (links_) apply_identities(context);
    }
    if (opened.sealer.id != 0) compare_digest(context, from, opened.sealer);
    protocol_->on_packet(context, from);
  });
}

void Router::on_unopened_datagram(Context& context, const Address& source, ByteView bytes,
                                  wire::DecodeError error) {
  if (links_ && links_->take_refusal(context.now.steady, source, bytes)) return;
  counters_.add(wire::counter_of(error));
  const Address& from = zones_ ? sender_ : source;
  if (!envelope_.pairs_only) unread_.on_unread(context, from, Unread::By::datagram, error);
  if (!links_) return;
  if (auto warning = links_->warning_of_old_member(context.now.steady, from))
    out_.notify({context.now, *std::move(warning)});
  const ByteView refusal = links_->refusal_for(context.now.steady, source);
  if (refusal.empty()) return;
  counters_.add(Count::datagrams_out);
  counters_.add(Count::datagram_bytes_out, refusal.size());
  scratch_->actions.push_back(SendDatagram{source, refusal});
}

void Router::on_stream(Now now, const StreamInput& input_) {
  input(now, [&](Context& context) {
    const auto event = streams_.on_input(now, input_, scratch_->actions);
    const auto by = [](bool ours) { return ours ? Unread::By::answer : Unread::By::stream; };
    if (const auto unopened = streams_.take_unopened(); unopened && !envelope_.pairs_only)
      unread_.on_unread(context, unopened->from, by(unopened->with_port), unopened->error);
    if (event && event->sealed)
      unread_.on_read(context, event->peer, by(component::is_outbound(event->stream)), event->key);
    if (event && passes_link(context, *event)) route_stream(context, *event);
  });
}

void Router::on_time(Now now) {
  input(now, [&](Context& context) {
    guard_pause(context);
    while (const auto event = streams_.take_expired(now, scratch_->actions))
      end_stream(context, *event, event->why, event->how);
    protocol_->on_time(context, [&] { drain(context); });
    services_.on_time(context);
    if (required_ != nullptr) merge_held_table(context);
    if (now.steady >= key_rounds_.next_deadline()) key_rounds_.on_time(context);
    if (now.steady >= crash_.next_deadline()) crash_->on_time(context);
    if (now.steady >= inquiry_.next_deadline()) inquiry_->on_time(context);
    if (zones_) zones_->on_time(context);
    drain(context);
  });
}

void Router::guard_pause(Context& context) {
  const Duration length = join::pause_length(next_, context.now.steady, config_.contact.pause_min);
  if (length == Duration::zero()) return;
  counters_.add(Count::pauses);
  if (length >= kPauseTold && (pause_told_ == Time{} || context.now.steady - pause_told_ >= kPauseToldAgain)) {
    pause_told_ = context.now.steady;
    const auto tenths = length / std::chrono::milliseconds(100);
    out_.notify(
        {context.now,
         Warning{"this process did not run for " + std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) +
                 " s (stopped, swapped out, a blocked thread, or no processor free); others may " +
                 "have called it failed meanwhile"}});
  }

  streams_.on_pause(context.now.steady, length);
  protocol_->on_pause(context, length);
  crash_->on_pause();
  if (zones_) zones_->topology.on_pause(context.now.steady, length);
}

void Router::on_command(Now now, const Command& command_) {
  input(now, [&](Context& context) { std::visit([&](const auto& body) { command(context, body); }, command_); });
  if (defunct_.empty()) return;
  const CommandId id = std::visit([](const auto& body) { return body.id; }, command_);
  scratch_->actions.push_back(
      Notify{{now, CommandDone{id, 0,
                               Error{Errc::defunct, "this node has stopped: " + defunct_,
                                     "restart it, and report what it said when it stopped"}}}});
}

void Router::on_reply(Now now, CallId call, const Reply& reply) {
  input(now, [&](Context& context) {
    const auto* saved = std::get_if<Saved>(&reply);
    if (const auto* resolved = std::get_if<Resolved>(&reply)) services_.on_resolved(context, call, *resolved);
    if (saved == nullptr) return protocol_->on_reply(context, call, reply);
    keys_.on_reply(context, call, saved->fault);
    key_rounds_.on_own_keys(context);
  });
}

void Router::on_send_failed(Now now, const Address& to, NetFault error) {
  input(now, [&](Context& context) {
    counters_.add(Count::send_failures);
    crash_->on_send_failed(context, to, error);
  });
}

// ---- streams ----

void Router::route_stream(Context& context, const Streams::Event& event, bool was_held) {
  if (event.ended) return end_stream(context, event, event.why, event.how);
  const bool ours = component::is_outbound(event.stream);
  Origin origin{event.peer, event.stream, event.sealed, {}, false, event.local};
  if (event.sealer.id != 0) origin.sender = identity_->records.certificate(event.sealer.id);
  if (zones_ && !ours) origin.from = zones_->nat.stream_inward(event.peer);
  if (zones_) sender_ = origin.from;
  if (zones_ && ours) zones_->topology.on_stream(context, event.peer, true);
  const auto& limits = config_.limits;
  const auto decoded = wire::decode_stream_message(event.message, limits.pushed_nodes_max, limits.stream_bytes_max);
  if (decoded && !decoded->has_value()) return;  // more bytes are needed
  if (!decoded) {
    counters_.add(wire::counter_of(decoded.error()));
    scratch_->actions.push_back(CloseStream{event.stream, true});
    streams_.finish(event.stream);
    if (ours) {
      end_stream(context, event, std::string("its answer cannot be read: ") + wire::name_of(decoded.error()));
    }
    return;
  }
  if (const auto* table = std::get_if<wire::PushPull>(&**decoded);
      table != nullptr && required_ != nullptr && !was_held && held_tables_.hold(context, event, *table)) {
    if (ours) close_answered(event.stream);
    return;
  }
  counters_.add(Count::messages_in);
  if (event.owner != component::kNode) return route_answer(context, event, origin, **decoded);
  if (const auto* user = std::get_if<wire::User>(&**decoded);
      user != nullptr && wire::is_of_lifeline(user->payload))
    return route_crash(context, event, origin, user->payload);
  if (ours) {
    if (const auto error = protocol_->on_answer(context, origin, **decoded)) end_stream(context, event, *error);
    drain(context);  // while the views of the message are valid
    close_answered(event.stream);
    return;
  }
  const bool answered = protocol_->on_request(context, origin, **decoded);
  drain(context);
  if (!answered) out_.close(event.stream);
}

void Router::route_answer(Context& context, const Streams::Event& event, const Origin& origin,
                          const wire::StreamMessage& message) {
  const auto* user = std::get_if<wire::User>(&message);
  if (std::holds_alternative<wire::ErrorReply>(message)) counters_.add(Count::stream_failures);
  if (user == nullptr || !services_.on_answer(context, event.owner, origin, user->payload))
    services_.on_stream_end(context, event.owner, event.stream, "the peer answered with another message");
  drain(context);  // while the views of the message are valid
  close_answered(event.stream);
}

void Router::route_crash(Context& context, const Streams::Event& event, const Origin& origin, ByteView payload) {
  const ByteView body = payload.subspan(2);
  const bool ours = origin.answers_us();
  const auto hear = [&](const auto& message) {
    if (!message) counters_.add(wire::counter_of(message.error()));
    return message.has_value();
  };
  switch (static_cast<wire::HearsayType>(payload[1])) {
    case wire::HearsayType::hail:
      if (const auto hail = wire::decode_hail(body);
          !ours && hear(hail) && crash_->on_message(context, origin, *hail))
        return drain(context);
      break;
    case wire::HearsayType::hail_answer:
      if (const auto answer = wire::decode_hail_answer(body);
          ours && hear(answer) && crash_->on_message(context, origin, *answer)) {
        streams_.keep(origin.stream);
        return drain(context);
      }
      break;
    default:
      if (const auto farewell = wire::decode_farewell(body); ours && hear(farewell))
        crash_->on_message(context, origin, *farewell);
      break;
  }
  if (ours) {
    // The component that sent the request still waits for its answer.
    end_stream(context, event, "the peer answered with another message");
    drain(context);
    close_answered(origin.stream);
  } else {
    drain(context);
    out_.close(origin.stream);
  }
}

void Router::end_stream(Context& context, const Streams::Event& event, const std::string& why,
                        component::StreamEnd how) {
  if (event.only_connects) return services_.on_connect_end(context, event.owner, event.stream, how);
  const bool got_no_answer =
      component::is_outbound(event.stream) && event.ended && how != component::StreamEnd::own;
  if (zones_ && got_no_answer) zones_->topology.on_stream(context, event.peer, false);
  if (event.owner != component::kNode) {
    if (event.declined) return services_.on_declined(context, event.owner, event.stream, why);
    return services_.on_stream_end(context, event.owner, event.stream, why);
  }
  crash_->on_stream_end(context, event.stream, how);
  protocol_->on_stream_end(context, event.stream, why, how, event.error);
}

void Router::close_answered(StreamId stream) {
  if (streams_.finish(stream)) scratch_->actions.push_back(CloseStream{stream});
}

// ---- actions ----

void Router::pack() {
  if (out_.items().empty()) return;
  const unsigned transmits = component::transmit_limit(config_, members_);
  scratch_->actions.reserve(scratch_->actions.size() + out_.items().size());
  for (auto& item : scratch_->outbox.items) {
    if (const auto* datagram = std::get_if<component::Outbox::Datagram>(&item)) {
      const ByteView packet = packer_.pack(out_, *datagram, transmits, *scratch_,
                                           links_ ? links_->seal_for(datagram->peer.to) : wire::Seal{});
      if (!packet.empty())
        scratch_->actions.push_back(SendDatagram{outward(datagram->peer.to, packet.size()), packet});
    } else if (const auto* request = std::get_if<component::Outbox::Request>(&item)) {
      pack_request(*request);
    } else if (const auto* answer = std::get_if<component::Outbox::Answer>(&item)) {
      pack_answer(*answer);
    } else if (const auto* close = std::get_if<component::Outbox::Close>(&item)) {
      if (streams_.finish(close->stream)) scratch_->actions.push_back(CloseStream{close->stream});
    } else if (const auto* resolve = std::get_if<component::Outbox::Resolve>(&item)) {
      scratch_->actions.push_back(ResolveName{resolve->call, resolve->host, resolve->port});
    } else if (const auto* save = std::get_if<SaveKeys>(&item)) {
      scratch_->actions.push_back(*save);
    } else if (const auto* kv = std::get_if<SaveKv>(&item)) {
      scratch_->actions.push_back(*kv);
    } else if (auto* notice = std::get_if<Notice>(&item)) {
      scratch_->actions.push_back(Notify{std::move(*notice)});
    }
  }
}

Address Router::outward(const Address& to, std::size_t bytes) {
  if (!zones_) return to;
  zones_->topology.on_sent(members_, to, bytes);
  return zones_->nat.outward(to);
}

void Router::pack_request(const component::Outbox::Request& request) {
  if (request.message.bytes == 0) {
    streams_.connect(request.stream, request.to, request.deadline, request.owner);
    scratch_->actions.push_back(OpenStream{request.stream, outward(request.to, 0), request.deadline});
    return;
  }
  Bytes& frame = scratch_->buffers.next();
  Streams::Link link;
  const ByteView message = out_.message(request.message);
  if (links_ ? !links_->seal_request(request, message, link, frame)
             : !wire::seal_stream(envelope_, message, true, scratch_->seal, frame)) {
    // Nothing was sent, so nobody will answer. The component hears of it with the next tick.
    streams_.open(request.stream, request.to, latest_, {}, request.owner);
    return;
  }
  packer_.count(message);
  streams_.open(request.stream, request.to, request.deadline, frame, request.owner, request.first_byte);
  if (links_) streams_.link(request.stream) = std::move(link);
  scratch_->actions.push_back(OpenStream{request.stream, outward(request.to, frame.size()),
                                         std::min(request.deadline, request.first_byte)});
}

void Router::pack_answer(const component::Outbox::Answer& answer) {
  if (!streams_.knows(answer.stream)) return;
  Bytes& frame = scratch_->buffers.next();
  const bool sealed = wire::seal_stream(envelope_, out_.message(answer.message), false, scratch_->seal, frame,
                                        links_ ? links_->seal_for_answer(answer.stream) : wire::Seal{});
  if (sealed) {
    packer_.count(out_.message(answer.message));
    counters_.add(Count::stream_bytes_out, frame.size());
    if (zones_) zones_->topology.on_sent(members_, sender_.machine(), frame.size());
    scratch_->actions.push_back(WriteStream{answer.stream, frame});
  } else {
    counters_.add(Count::stream_failures);
  }
  if (answer.stays && sealed) return streams_.keep(answer.stream);
  scratch_->actions.push_back(CloseStream{answer.stream, !sealed});
  streams_.finish(answer.stream);
}

// ---- reading ----

std::vector<Member> Router::members() const {
  std::vector<Member> all;
  all.reserve(members_.size());
  for (const MemberId id : members_.order()) all.push_back(describe(members_, id));
  return all;
}

std::optional<Member> Router::member(std::string_view name) const {
  const MemberId id = members_.find(name);
  return id.valid() ? std::optional(describe(members_, id)) : std::nullopt;
}

std::any Router::read(const std::any& question) const {
  if (question.type() == typeid(ReadZones))
    return zones_ ? zones_->topology.read(config_, members_, latest_) : ReadZones::Answer();
  if (question.type() == typeid(ReadSecrets)) return secrets();
  if (question.type() == typeid(ReadLinkKey)) return wire::link_key_in_meta(members_.meta(members_.self()));
  const auto* asked = std::any_cast<ReadMember>(&question);
  if (asked == nullptr) return services_.read(question, latest_);
  const auto known = member(asked->member);
  if (!known) return ReadMember::Answer();
  const auto keys = answer_in<ReadState>(services_.read(ReadState{known->name}, latest_));
  return ReadMember::Answer({*known, keys.value_or(NodeState{known->name, 0, 0, {}, 0})});
}

NodeInfo Router::info() const {
  NodeInfo info;
  info.self = describe(members_, members_.self());
  for (std::size_t status = 0; status < std::size(info.members); ++status) {
    info.members[status] = members_.count(static_cast<Status>(status));
  }
  info.rumors_queued = static_cast<std::uint32_t>(rumors_.size());
  info.rumor_bytes_queued = static_cast<std::uint32_t>(rumors_.bytes());
  info.streams_open = static_cast<std::uint32_t>(streams_.size());
  info.conflicts = notices_.conflicts(latest_);
  info.refusals = admission_.latest();
  info.encrypted = !envelope_.keyring.empty() || envelope_.pairs_only;
  info.has_left = !table::is_up(members_.self_row().verdict);
  info.defunct = !defunct_.empty();
  info.counters = counters_;
  info.lifelines = static_cast<std::uint32_t>(crash_.read().lifelines().open());
  info.watchers = static_cast<std::uint32_t>(crash_.read().lifelines().inbound());
  info.cut_off = crash_.read().cut_off();
  info.limits = {{"members", members_.up(), config_.limits.members_max},
                 {"zones", members_.zones().size(), kZonesMax}};
  services_.fill(info);
  protocol_->fill(info);
  if (envelope_.pairs_only && identity_->own_certificate() == nullptr) info.is_seeking = true;
  KeyFigures keys = unread_.figures(latest_, members_, counters_);
  keys.rotation_unfinished = keys.held.size() > 1;
  info.services.emplace_back(std::move(keys));
  info.services.emplace_back(zones_ ? zones_->figures(members_) : ZoneFigures());
  const auto state = info.of<StateFigures>();
  info.generation = state.generation;
  info.state_version = state.version;
  info.states_known = state.members;
  info.state_bytes = state.bytes;
  info.state_watches = state.watches;
  return info;
}

std::uint64_t Router::state_hash() {
  component::HashArchive archive;
  archive(members_, rumors_, out_, admission_, streams_);
  services_.hash(archive);
  archive(keys_, key_rounds_, crash_, inquiry_);
  protocol_->hash(archive);
  if (zones_) archive(*zones_);
  archive(counters_.values);
  return archive.value();
}

}  // namespace hearsay::engine
