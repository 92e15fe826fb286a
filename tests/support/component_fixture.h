// Surrounds one component with the shared parts of a node, without a router. A test passes messages to the
// component, and checks the outbox, the submitted claims, and the table.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/interner.h"
#include "membership/broadcast/rumor_queue.h"
#include "membership/component/context.h"
#include "membership/table/member_table.h"
#include "wire/describe.h"
#include "wire/memberlist.h"

namespace hearsay::tests {

inline constexpr Versions kSerfVersions{1, 5, 2, 2, 5, 5};

inline Address ip(std::uint8_t last, std::uint16_t port = 7946) {
  const std::uint8_t bytes[] = {10, 0, 0, last};
  return Address::from_ip(bytes, port);
}

// This node is "self" at 10.0.0.1. Others are added as n2 (10.0.0.2), n3, ...
class ComponentFixture : public testing::Test {
 protected:
  ComponentFixture() {
    config.name = "self";
    config.advertise = ip(1);
    rebuild();
  }

  // Starts again with the present configuration.
  void rebuild() {
    outcomes = std::make_unique<component::Outcomes>(4096);
    counters = {};
    memory = {};
    out = std::make_unique<component::Outbox>(counters, memory);
    rumors = std::make_unique<broadcast::RumorQueue>(interner, broadcast::RumorQueue::Limits{}, counters);
    table.reset();
    table = std::make_unique<table::MemberTable>(interner, config, kSerfVersions);
    table::Claim claim{alive("self", 1, 1), {}, table::Claim::Kind::own};
    EXPECT_TRUE(table->apply(now(), claim).accepted());
  }

  Now now() const { return {steady, WallTime{std::chrono::seconds(1'700'000'000)} + (steady - Time{})}; }
  component::Context context() { return {now(), config, *table, *rumors, *out, *outcomes, counters}; }

  // An alive claim for the member at 10.0.0.`last`.
  table::AliveClaim alive(std::string_view name, std::uint32_t incarnation, std::uint8_t last) {
    const Address address = ip(last);
    auto& bytes = addresses_.emplace_back(std::make_unique<Bytes>(to_bytes(address.ip_view())));
    return {name, {incarnation}, *bytes, address.port, {}, kSerfVersions};
  }
  // Adds n<last>. Returns the outcome for components that need it.
  component::Outcome add(std::uint8_t last, const Versions& versions = kSerfVersions) {
    names_.push_back(std::make_unique<std::string>("n" + std::to_string(last)));
    auto facts = alive(*names_.back(), 1, last);
    facts.vsn = versions;
    return submit(facts);
  }
  // Applies a claim of another node. Keeps it alive, so that its outcome can be passed to components.
  template <class Body>
  component::Outcome submit(const Body& body, ByteView verbatim = {}) {
    claims_.push_back(std::make_unique<table::Claim>(table::Claim{body, {}, table::Claim::Kind::news, verbatim}));
    return table->apply(now(), *claims_.back());
  }
  component::Origin from(const Address& address) const { return {address, {}, false, {}}; }
  component::Origin on_stream(const Address& address, std::uint64_t stream) const {
    return {address, StreamId{stream}, false, {}};
  }
  // A message of a datagram in the outbox, with views into the outbox.
  template <class Message>
  Message message(std::size_t item, std::size_t part = 0) const {
    const auto& datagram = std::get<component::Outbox::Datagram>(out->items().at(item));
    EXPECT_LT(part, datagram.parts);
    return std::get<Message>(*wire::decode_datagram_message(out->message(out->part(datagram.first_part + part))));
  }
  MemberId id(std::string_view name) const { return table->find(name); }
  Status status(std::string_view name) const { return table::status_of(table->row(id(name))); }

  // The contents of the outbox, one line each, as in "10.0.0.2:7946 ping ... + suspect ...". Empties the outbox.
  std::vector<std::string> sent() {
    std::vector<std::string> lines;
    for (const auto& item : out->items()) lines.push_back(std::visit([&](const auto& i) { return text(i); }, item));
    out->clear();
    return lines;
  }
  // The waiting rumors, best first. Each counts as sent once more, which no test here minds.
  std::vector<std::string> queued() {
    std::vector<ByteView> views;
    rumors->fill(broadcast::Audience::hearsay, 1000, 1u << 20, 2, 255, views);
    std::vector<std::string> lines;
    for (const ByteView view : views) lines.push_back(wire::describe_message(view));
    return lines;
  }
  // Advances the time, and calls the component at its deadlines.
  template <class Component>
  void pass(Component& timed, Duration time) {
    const Time end = steady + time;
    while (timed.next_deadline() <= end) {
      steady = std::max(steady, timed.next_deadline());
      auto now_context = context();
      timed.on_time(now_context);
    }
    steady = end;
  }
  // Passes waiting outcomes to `offer`, as the router does. Returns their number.
  template <class Offer>
  int drain(Offer offer) {
    int count = 0;
    while (!outcomes->empty()) {
      auto entry = outcomes->take();
      entry.outcome.claim = &entry.claim;
      offer(entry.outcome);
      ++count;
    }
    return count;
  }
  int drain() {
    return drain([](const auto&) {});
  }

  base::Interner interner;
  Config config;
  Time steady{std::chrono::seconds(1000)};
  Counters counters;
  std::unique_ptr<table::MemberTable> table;
  std::unique_ptr<broadcast::RumorQueue> rumors;
  component::Outbox::Memory memory;
  std::unique_ptr<component::Outbox> out;
  std::unique_ptr<component::Outcomes> outcomes;

 private:
  std::string text(const component::Outbox::Datagram& datagram) const {
    std::string line = to_string(datagram.peer.to);
    for (std::size_t i = 0; i < datagram.parts; ++i) {
      line += (i == 0 ? " " : " + ") + wire::describe_message(out->message(out->part(datagram.first_part + i)));
    }
    return line + (datagram.rumors ? " + rumors" : "") + (datagram.peer.crc ? " crc" : "");
  }
  std::string text(const component::Outbox::Request& request) const {
    return "request " + to_string(request.to) + " " + wire::describe_message(out->message(request.message));
  }
  std::string text(const component::Outbox::Answer& answer) const {
    return "answer " + std::to_string(answer.stream.value) + " " +
           wire::describe_message(out->message(answer.message));
  }
  std::string text(const component::Outbox::Close& close) const {
    return "close " + std::to_string(close.stream.value);
  }
  std::string text(const component::Outbox::Resolve& resolve) const {
    return "resolve " + resolve.host + ":" + std::to_string(resolve.port);
  }
  std::string text(const SaveKv& save) const { return "notify " + describe(save.notice); }
  std::string text(const SaveKeys& save) const { return "save " + std::to_string(save.keys.size()) + " keys"; }
  std::string text(const Notice& notice) const { return "notify " + describe(notice); }

  std::vector<std::unique_ptr<Bytes>> addresses_;
  std::vector<std::unique_ptr<std::string>> names_;
  std::vector<std::unique_ptr<table::Claim>> claims_;
};

}  // namespace hearsay::tests
