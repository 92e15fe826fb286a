// Consul's API behind its real server, with a catalogue and a store in memory. Everything runs on the test's
// thread, in the order in which things happen.
#pragma once

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "agent/checks/local_services.h"
#include "agent/consul/indexes.h"
#include "agent/consul/objects.h"
#include "agent/consul/server.h"
#include "hearsay/coordinates.h"
#include "hearsay/kv.h"
#include "http/parser.h"
#include "services/kv/store.h"
#include "support/api_fixture.h"

namespace hearsay::agent::consul {

// Tells the members later, as the real one does.
class PostingCluster : public FakeCluster {
 public:
  explicit PostingCluster(asio::io_context& loop) : loop_(loop) {}
  void members(std::function<void(Members, Now)> done) override {
    asio::post(loop_, [this, done] { FakeCluster::members(done); });
  }

 private:
  asio::io_context& loop_;
};

class ConsulTest : public testing::Test {
 protected:
  struct Answer {
    unsigned status = 0;
    std::string text;
    json::value body;  // null if the text is no JSON
    http::Fields fields;
    std::string field(std::string_view name) const {
      const auto found = std::ranges::find(fields, name, &std::pair<std::string, std::string>::first);
      return found == fields.end() ? "" : found->second;
    }
    std::string index() const { return field("x-consul-index"); }
    std::vector<std::string> each(std::string_view object, std::string_view name) const {
      std::vector<std::string> out;
      for (const json::value& row : body.as_array()) {
        const json::value& in = object.empty() ? row : row.at(view(object));
        out.emplace_back(std::string_view(in.at(view(name)).as_string()));
      }
      return out;
    }
    static json::string_view view(std::string_view text) { return {text.data(), text.size()}; }
  };

  // A request whose answer may take a while.
  class Asked {
   public:
    Asked(asio::io_context& loop, const Address& server, const std::string& method, const std::string& target,
          const std::string& body, const std::string& fields)
        : loop_(loop), socket_(loop) {
      socket_.connect({asio::ip::make_address(ip_to_string(server)), server.port});
      request_ = method + " " + target + " HTTP/1.1\r\nHost: localhost\r\n" + fields +
                 "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
      asio::async_write(socket_, asio::buffer(request_), [](const boost::system::error_code&, std::size_t) {});
      read();
    }
    bool done() const { return parser_.done(); }
    Answer answer() {
      while (!done()) loop_.run_one();
      const auto head = parser_.head();
      Answer out{head.status, parser_.take_body(), nullptr, head.fields};
      if (auto parsed = http::parse_json(out.text)) out.body = std::move(*parsed);
      return out;
    }

   private:
    void read() {
      socket_.async_read_some(asio::buffer(chunk_),
                              [this](const boost::system::error_code& error, std::size_t size) {
                                if (error) return;
                                std::string input(chunk_.data(), size);
                                ASSERT_TRUE(parser_.put(input));
                                if (!done()) read();
                              });
    }
    asio::io_context& loop_;
    asio::ip::tcp::socket socket_;
    std::string request_;
    std::array<char, 65536> chunk_{};
    http::ResponseParser parser_{1u << 24};
  };

  void SetUp() override {
    cluster_.rows = {make_member("n2", Status::alive, {{"rack", "8"}}),
                     make_member("n1", Status::alive, {{"rack", "7"}}), make_member("n3", Status::failed),
                     make_member("gone", Status::left)};
    cluster_.reads = [this](const std::any& question) { return on_question(question); };
    cluster_.asks = [this](const std::any& command, const auto& done, const auto& part) {
      if (std::any_cast<WatchKv>(&command) != nullptr) {
        tell_keys_ = part;
      } else {
        on_command(command, done);
      }
      return [] {};
    };
    cluster_.rows[1].is_self = true;
    put("n1", "web-1", Health::passing, {"v1"});
    put("n2", "web-1", Health::warning, {"v1", "V2"});
    put("n3", "web-1", Health::passing, {"v2"}, Health::critical);
    start();
  }

  void start(Options options = {}) {
    options.listen = parse_address("127.0.0.1:0").value();
    options.member = "n1";
    server_ = Server::start(loop_, cluster_, services_, std::move(options)).value();
  }

  std::unique_ptr<Asked> begin(const std::string& method, const std::string& target, const std::string& body = {},
                               const std::string& fields = {}) {
    return std::make_unique<Asked>(loop_, server_->bound(), method, target, body, fields);
  }
  Answer ask(const std::string& method, const std::string& target, const std::string& body = {},
             const std::string& fields = {}) {
    return begin(method, target, body, fields)->answer();
  }
  Answer get(const std::string& target) { return ask("GET", target); }
  ConsulFigures figures() const { return *server_->figures().as<ConsulFigures>(); }
  // A read that waits until `target` has another index.
  std::unique_ptr<Asked> begin_to_wait(const std::string& target) {
    const std::string index = get(target).index();
    const auto before = figures().waiting;
    auto asked = begin("GET", target + (target.find('?') == std::string::npos ? "?" : "&") + "index=" + index);
    while (figures().waiting == before && !asked->done()) loop_.run_one();
    EXPECT_FALSE(asked->done()) << target;
    return asked;
  }

  // ---- the catalogue ----
  FoundInstance& put(const std::string& member, const std::string& id, Health health, std::vector<std::string> tags,
                     Health member_health = Health::passing) {
    std::erase_if(instances_,
                  [&](const FoundInstance& instance) { return instance.member == member && instance.id == id; });
    FoundInstance instance;
    instance.service = id.substr(0, id.find('-'));
    instance.id = id;
    instance.port = 80;
    instance.tags = std::move(tags);
    instance.health = health;
    instance.checks = {{"service:" + id, "Service '" + instance.service + "' check", "ttl", health}};
    instance.member = member;
    instance.member_address = parse_address("10.0.0.1:7946").value();
    instance.member_health = member_health;
    instance.member_is_up = member_health != Health::critical;
    instance.datacenter = facts_[member].datacenter;
    instance.created = instance.changed = ++version_;
    versions_[service_key(instance.service)] = version_;
    instances_.push_back(instance);
    std::ranges::sort(instances_, {}, [](const FoundInstance& found) { return found.member + " " + found.id; });
    return *std::ranges::find(instances_, version_, &FoundInstance::changed);
  }
  void tell_service(const std::string& service) {
    ServiceChanged changed;
    changed.service = service;
    server_->on_notice({kNow, ServiceReport(changed)});
  }

  // ---- the keys ----
  // `ms`: when it was written; 0: after all others.
  KvVersion write_keys(const std::vector<KvChange>& changes, std::uint64_t ms = 0) {
    KvVersion version{(ms == 0 ? ++version_ + 1'766'208'941'000 : ms) << 16, ms == 0 ? "n1" : "n2"};
    std::vector<wire::KvRecord> records;
    for (const KvChange& change : changes) {
      records.push_back({change.key, change.value ? std::string_view(*change.value) : "", !change.value,
                         changes.size() > 1, 0, version.writer, 0, version.time});
    }
    std::vector<std::string> keys;
    store_.take(records, std::nullopt, version.time >> 16, keys);
    KvUpdates news;
    for (const std::string& key : keys) news.updates.push_back({key, {}, version});
    if (tell_keys_) tell_keys_(news);
    return version;
  }
  std::map<std::string, std::string> stored() const {
    std::map<std::string, std::string> all;
    for (const KvEntry& entry : store_.list({})) all[entry.key] = entry.value;
    return all;
  }

  std::any on_question(const std::any& question) const {
    if (const auto* read = std::any_cast<ReadService>(&question)) {
      const std::string key = service_key(read->service);
      if (!versions_.contains(key)) return std::shared_ptr<const ServiceView>();
      auto view = std::make_shared<ServiceView>(ServiceView{read->service, versions_.at(key), {}});
      std::ranges::copy_if(instances_, std::back_inserter(view->instances),
                           [&](const FoundInstance& instance) { return service_key(instance.service) == key; });
      return std::shared_ptr<const ServiceView>(std::move(view));
    }
    if (std::any_cast<ListServices>(&question) != nullptr) {
      std::map<std::string, std::set<std::string>> tags;
      for (const FoundInstance& instance : instances_)
        tags[instance.service].insert(instance.tags.begin(), instance.tags.end());
      ServiceList list{version_, {}};
      for (const auto& [name, all] : tags) list.services.push_back({name, {all.begin(), all.end()}, 0, 0, 0, 1});
      return list;
    }
    if (const auto* of_member = std::any_cast<ReadInstances>(&question)) {
      std::vector<FoundInstance> out;
      std::ranges::copy_if(instances_, std::back_inserter(out),
                           [&](const FoundInstance& instance) { return instance.member == of_member->member; });
      return out;
    }
    if (std::any_cast<ReadNearest>(&question) != nullptr) return std::vector<Distance>{{"n3", {}}, {"n2", {}}};
    if (const auto* where = std::any_cast<ReadCoordinate>(&question))
      return where->member == "n2" ? std::nullopt : std::optional(Coordinate{});
    if (std::any_cast<ReadState>(&question) != nullptr) return std::optional<NodeState>();
    if (std::any_cast<ReadEvents>(&question) != nullptr) return events_;
    if (const auto* key = std::any_cast<ReadKv>(&question)) {
      const auto seen = store_.see(key->key);
      return seen.is_there() ? std::optional(store_.read(seen)) : std::nullopt;
    }
    if (const auto* page = std::any_cast<ReadKvPage>(&question)) {
      if (on_page_) on_page_();
      return store_.page(*page);
    }
    if (const auto* of = std::any_cast<ReadMemberFacts>(&question))
      return facts_.contains(of->member) ? facts_.at(of->member) : MemberFacts{};
    if (std::any_cast<ReadCatalogueVersion>(&question) != nullptr) return version_;
    return {};
  }

  void on_command(const std::any& command, const Services::AnyDone& done) {
    const auto answer = [&](Result<AnyAnswer> with) {
      if (done) done(std::move(with));
    };
    if (const auto* write = std::any_cast<WriteKv>(&command)) {
      for (const KvChange& change : write->changes) {
        if (!change.value && !store_.see(change.key).is_there())
          return answer(fail(Errc::not_found, "no such key"));
      }
      return answer(boxed(write_keys(write->changes)));
    }
    if (const auto* fire = std::any_cast<FireEvent>(&command)) {
      events_.push_back({{++version_}, fire->name, fire->payload});
      answer(boxed(FiredEvent{{version_}, false}));
      return server_->on_notice({kNow, ServiceReport(events_.back())});
    }
    if (const auto* service = std::any_cast<RegisterService>(&command)) {
      const ServiceInstance& given = service->instance;
      static_cast<ServiceInstance&>(put("n1", given.id, given.health, given.tags)) = given;
      versions_[service_key(given.service)] = version_;
    } else if (const auto* gone = std::any_cast<DeregisterService>(&command)) {
      std::erase_if(instances_,
                    [&](const auto& instance) { return instance.member == "n1" && instance.id == gone->id; });
      versions_[service_key(gone->id)] = ++version_;
    } else if (const auto* own = std::any_cast<PublishMemberChecks>(&command)) {
      facts_["n1"].checks = own->checks;
      ++version_;
    }
    answer(boxed(NodeState{}));
  }

  std::vector<FoundInstance> instances_;
  std::map<std::string, std::uint64_t> versions_;
  std::map<std::string, MemberFacts> facts_;
  services::kv::Store store_{KvConfig{}};
  Services::AnyPart tell_keys_;
  std::function<void()> on_page_;  // called before a page of keys is read
  std::vector<UserEvent> events_;
  std::uint64_t version_ = 1000;

  asio::io_context loop_;
  PostingCluster cluster_{loop_};
  Log log_{LogLevel::error, LogFormat::text};
  LocalServices services_{loop_, cluster_, log_, ""};
  std::unique_ptr<Server> server_;
};

}  // namespace hearsay::agent::consul
