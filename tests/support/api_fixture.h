// The agent's API behind its real HTTP server, with a fake cluster.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <future>
#include <map>
#include <thread>

#include "agent/api/all.h"
#include "agent/api/monitor.h"
#include "agent/api/self.h"
#include "hearsay/events.h"
#include "hearsay/state.h"
#include "http/client.h"
#include "http/json.h"

namespace hearsay::agent {

namespace asio = boost::asio;
namespace json = boost::json;

inline const Now kNow{Time(std::chrono::seconds(1000)), WallTime(std::chrono::seconds(1'000'000'000))};

inline Member make_member(std::string name, Status status, Tags tags = {}) {
  Member member;
  member.name = std::move(name);
  member.address = parse_address("10.0.0.1:7946", 0).value();
  member.status = status;
  member.incarnation = Incarnation{3};
  member.tags = std::move(tags);
  member.status_since = kNow.steady - std::chrono::seconds(90);
  member.versions = {1, 5, 2, 2, 5, 5};
  return member;
}

inline Result<AnyAnswer> boxed(std::any answer) { return std::make_shared<const std::any>(std::move(answer)); }

// Answers instead of a node.
class FakeCluster : public Cluster {
 public:
  void join(std::vector<std::string> peers, Done done) override {
    joined = std::move(peers);
    done(answer);
  }
  void leave(Done done) override { done(answer); }
  void reconfigure(Config config, Done done) override {
    tags = std::move(config.tags);
    done(answer);
  }
  void force_leave(std::string name, bool prune, Done done) override {
    forced = name + (prune ? " prune" : "");
    done(answer);
  }
  void manage_keys(KeyAction action, Bytes key, bool force, Host::KeysDone done) override {
    key_change = std::string(name_of(action)) + " " + std::to_string(key.size()) + (force ? " force" : "");
    done(answer, key_answers);
  }
  void members(std::function<void(Members, Now)> done) override {
    done(std::make_shared<const std::vector<Member>>(rows), kNow);
  }
  void info(std::function<void(const NodeInfo&, const SocketCounters&, Now)> done) override {
    done(node, sockets, kNow);
  }
  void history(std::function<void(const std::vector<Notice>&)> done) override { done(notices); }
  std::function<void()> ask_any(std::any command, AnyDone done, AnyPart part) override {
    if (asks) return asks(command, done, part);
    if (const auto* write = std::any_cast<WriteState>(&command)) {
      written = write->writes;
      done(answer ? boxed(after) : Failure(answer.error()));
      return [] {};
    }
    if (const auto* event = std::any_cast<FireEvent>(&command)) {
      fired = *event;
      done(boxed(FiredEvent{{9}, false}));
      return [] {};
    }
    watched = std::any_cast<WatchState>(command);
    if (holders) {
      if (holders_error) part(*holders);
      done(holders_error ? Failure(*holders_error) : boxed(*holders));
      return [] {};
    }
    const std::size_t number = waiting.size();
    waiting.push_back(std::move(done));
    return [this, number] {
      ++withdrawn;
      waiting[number] = {};
    };
  }
  std::any read_any(const std::any& question) const override {
    if (reads) return reads(question);
    if (const auto* some = std::any_cast<ReadStates>(&question)) {
      std::vector<NodeState> states = said;
      for (NodeState& state : states) {
        std::erase_if(state.items, [&](const StateItem& item) {
          return !some->keys.empty() && std::ranges::find(some->keys, item.key) == some->keys.end();
        });
      }
      return states;
    }
    if (std::any_cast<ReadEvents>(&question) != nullptr) return events;
    if (std::any_cast<ReadState>(&question) == nullptr) return {};
    const auto found = std::ranges::find(said, std::any_cast<ReadState>(question).member, &NodeState::member);
    return found == said.end() ? std::optional<NodeState>() : std::optional(*found);
  }
  void why(std::string member, std::function<void(const Result<Explanation>&)> done) override {
    if (!explanation) return done(fail(Errc::not_found, "no", "look"));
    explanation->member = std::move(member);
    done(*explanation);
  }

  std::function<std::any(const std::any&)> reads;  // answers all questions, if set
  std::function<std::function<void()>(const std::any&, const AnyDone&, const AnyPart&)> asks;  // all commands
  std::vector<AnyDone> waiting;  // callbacks of watches, until `holders` is set
  int withdrawn = 0;
  std::vector<Member> rows;
  NodeInfo node;
  SocketCounters sockets;
  std::vector<Notice> notices;
  std::vector<std::string> joined;
  std::vector<StateWrite> written;
  NodeState after;  // returned after a write
  std::optional<WatchState> watched;
  std::optional<StateHolders> holders;
  std::optional<Error> holders_error;
  std::vector<NodeState> said;
  std::optional<FireEvent> fired;
  std::vector<UserEvent> events;
  Tags tags;
  std::string key_change;
  std::vector<KeyAnswer> key_answers;
  std::optional<Explanation> explanation;
  std::string forced;
  Result<std::uint32_t> answer = 1u;
};

inline Notice failed(std::string name) {
  MemberChange change;
  change.what = MemberChange::What::failed;
  change.member = make_member(std::move(name), Status::failed);
  change.evidence.source = Evidence::Source::own_timer;
  change.evidence.accuser = "n9";
  return {kNow, change};
}

class ApiTest : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.rows = {make_member("web1", Status::alive, {{"role", "web"}}),
                     make_member("web2", Status::failed, {{"role", "web"}}),
                     make_member("db 1/\xff", Status::alive, {{"role", "db"}})};
    self_.facts.version = "1.2.3";
    add_self_routes(router_, self_);
    add_cluster_routes(router_, cluster_);
    live_.set_cluster(&cluster_);
    server_ = std::make_unique<http::Server>(
        loop_, http::ServerOptions{},
        [this](const http::Request& request, auto exchange) { router_.handle(request, std::move(exchange)); });
    self_.server = server_.get();
    port_ = server_->listen(parse_address("127.0.0.1:0", 0).value()).value().port;
    thread_ = std::thread([this] { loop_.run(); });
  }
  void TearDown() override {
    loop_.stop();
    thread_.join();
    server_.reset();
  }

  struct Answer {
    unsigned status = 0;
    json::value body;
    http::Response response;
    std::string error(const char* part) const {
      return std::string(std::string_view(body.at("error").at(part).as_string()));
    }
  };
  Answer ask(const char* method, std::string target, std::string body = {}) {
    const auto response = client().call({method, std::move(target), std::move(body), std::chrono::seconds(10)});
    EXPECT_TRUE(response);
    Answer answer{response->status, nullptr, *response};
    if (auto parsed = http::parse_json(response->body)) answer.body = std::move(*parsed);
    return answer;
  }
  std::vector<std::string> names(const std::string& target) {
    std::vector<std::string> out;
    const auto answer = ask("GET", target);
    for (const auto& member : answer.body.at("members").as_array()) {
      out.emplace_back(std::string_view(member.at("name").as_string()));
    }
    return out;
  }
  // Reads something on the loop's thread.
  template <class F>
  auto on_loop(F look) {
    std::promise<decltype(look())> seen;
    asio::post(loop_, [&] { seen.set_value(look()); });
    return seen.get_future().get();
  }
  template <class F>
  bool eventually(F holds) {
    for (int i = 0; i < 1000 && !on_loop(holds); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return on_loop(holds);
  }
  http::Client client() const { return http::Client({"127.0.0.1", port_, {}}); }

  asio::io_context loop_;
  asio::executor_work_guard<asio::io_context::executor_type> work_ = asio::make_work_guard(loop_);
  FakeCluster cluster_;
  std::promise<void> left_;
  LiveSettings live_{AgentConfig{}, {}};
  AgentSelf self_{cluster_, live_, [this] { left_.set_value(); }};
  Router router_;
  Monitor monitor_{router_, cluster_};
  std::unique_ptr<http::Server> server_;
  std::uint16_t port_ = 0;
  std::thread thread_;
};

}  // namespace hearsay::agent
