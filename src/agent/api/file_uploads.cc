// Puts files: a small one with one request, a large one in parts (/v1/file-uploads). The agent never opens a path
// of the caller, so it needs no rights there, and the caller gains none.
#include <boost/asio/steady_timer.hpp>
#include <boost/json/value.hpp>
#include <charconv>
#include <map>

#include "agent/api/body.h"
#include "agent/api/files.h"
#include "agent/member/local_files.h"
#include "agent/text.h"
#include "http/json.h"
#include "runtime/transfer/upload.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr std::size_t kUploadsMax = 16;
constexpr std::chrono::minutes kUploadIdleMax{10};
constexpr std::chrono::seconds kUploadIdleMin{20};  // if its place is needed
constexpr const char* kUploadExample =
    R"(send {"name":"web/app","size":1234}, with "mode":"755", "where":{"role":"web"} or "signed":true if need be)";

// What is known before the bytes come.
struct UploadPlan {
  std::string name;
  std::optional<std::uint64_t> size{};
  std::uint32_t mode = 0644;
  Tags where{};
  bool is_signed = false;  // the caller signs and writes the announcement
};

Result<bool> take_mode(std::string_view text, std::uint32_t& mode) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  if (error == std::errc() && end == text.data() + text.size()) return true;
  return fail(Errc::invalid_argument, in_quotes(text) + " is not a mode such as 644");
}

Result<UploadPlan> read_upload_plan(const std::string& body) {
  UploadPlan plan;
  const auto read = read_entries(body, kUploadExample, [&](auto key, const json::value& value) -> Result<bool> {
    if (key == "mode" && value.is_string()) return take_mode(value.get_string(), plan.mode);
    if (key == "name" && value.is_string()) {
      plan.name = value.get_string();
    } else if (key == "size" && value.is_int64() && value.get_int64() >= 0) {
      plan.size = static_cast<std::uint64_t>(value.get_int64());
    } else if (key == "signed" && value.is_bool()) {
      plan.is_signed = value.get_bool();
    } else if (key == "where" && value.is_object()) {
      for (const auto& [tag, wanted] : value.get_object()) {
        if (!wanted.is_string()) return false;
        plan.where.emplace(tag, wanted.get_string());
      }
    } else if (key == "name" || key == "size" || key == "mode" || key == "signed" || key == "where") {
      return fail(Errc::invalid_argument, in_quotes(key) + " has a value of the wrong kind");
    } else {
      return false;
    }
    return true;
  });
  return read.map([&] { return plan; });
}

class FileUploadsApi final : public RouteGroup {
 public:
  FileUploadsApi(Cluster& cluster, LocalFiles& files) : cluster_(cluster), files_(files) {}

  std::vector<Route> routes() override {
    const auto run =
        [this](void (FileUploadsApi::*answer)(const http::Request&, const std::string&, const Reply&)) {
          return [this, answer](const http::Request& request, const std::string& name, const Reply& reply) {
            (this->*answer)(request, name, reply);
          };
        };
    return {{"PUT", "/v1/files/", run(&FileUploadsApi::put_whole), &right_of_method, kFilePartBytes},
            {"POST", "/v1/file-uploads", run(&FileUploadsApi::begin)},
            {"PUT", "/v1/file-uploads/", run(&FileUploadsApi::append), &right_of_method, kFilePartBytes},
            {"POST", "/v1/file-uploads/", run(&FileUploadsApi::finish)},
            {"DELETE", "/v1/file-uploads/", run(&FileUploadsApi::cancel)}};
  }

 private:
  struct Running {
    UploadPlan plan;
    boost::asio::steady_timer idle;
    std::shared_ptr<transfer::Upload> upload{};  // null: another thread works on it
    std::uint64_t received = 0;
  };

  // Calls `then` unless the plan is refused.
  void check(const UploadPlan& plan, const Reply& reply, std::function<void()> then) {
    if (files_.engine() == nullptr) return reply->respond(http::error_response(files_.why_not()));
    with_file_view(cluster_, [this, plan, reply, then = std::move(then)](const services::files::View& view) {
      auto fault = transfer::fault_of_put(view, plan.name, plan.mode, plan.where);
      if (!fault && !plan.is_signed && files_.needs_signature(std::string(kFileKeyPrefix) + plan.name))
        fault = lacks_signature(plan.name);
      if (fault) return reply->respond(http::error_response(*fault));
      then();
    });
  }

  void put_whole(const http::Request& request, const std::string& name, const Reply& reply) {
    UploadPlan plan{name};
    const auto read = read_parameters(
        request, "add ?mode=755 or ?where=role=web", [&](auto key, const std::string& value) -> Result<bool> {
          if (key == "mode") return take_mode(value, plan.mode);
          const std::size_t equals = value.find('=');
          if (key != "where") return false;
          if (equals == std::string::npos)
            return fail(Errc::invalid_argument, in_quotes(value) + " is not of the form KEY=VALUE");
          plan.where[value.substr(0, equals)] = value.substr(equals + 1);
          return true;
        });
    if (!read) return reply->respond(http::error_response(read.error()));
    check(plan, reply, [this, plan, body = request.body, reply] { keep_whole(plan, body, reply); });
  }

  void keep_whole(const UploadPlan& plan, const std::string& body, const Reply& reply) {
    files_.in_background(
        [store = files_.engine()->store(), bytes = body] {
          return transfer::Upload::begin(store, bytes.size()).and_then([&](const auto& upload) {
            return upload->append(as_bytes(bytes)).and_then([&] { return upload->finish(); });
          });
        },
        [this, plan, reply](const Result<services::files::Record>& record) { announce(plan, record, reply); });
  }

  void begin(const http::Request& request, const std::string& /*name*/, const Reply& reply) {
    const auto plan = read_upload_plan(request.body);
    if (!plan) return reply->respond(http::error_response(plan.error()));
    check(*plan, reply, [this, plan = *plan, reply] { open(plan, reply); });
  }

  // Callers that were killed must not keep others out.
  void drop_one_that_rests() {
    const auto latest = std::chrono::steady_clock::now() + kUploadIdleMax - kUploadIdleMin;
    const auto resting = std::ranges::find_if(running_, [&](const auto& one) {
      return one.second.upload != nullptr && one.second.idle.expiry() < latest;
    });
    if (resting != running_.end()) drop(std::string(resting->first));
  }

  void open(const UploadPlan& plan, const Reply& reply) {
    if (running_.size() >= kUploadsMax) drop_one_that_rests();
    if (running_.size() >= kUploadsMax) {
      return reply->respond(http::error_response(
          Error{Errc::wrong_state, "16 files are being put on this agent already", "wait for one of them"}));
    }
    const std::string id = std::to_string(net::random_seed());
    running_.emplace(id, Running{plan, boost::asio::steady_timer(files_.loop())});
    files_.in_background(
        [store = files_.engine()->store(), size = plan.size] { return transfer::Upload::begin(store, size); },
        [this, id, reply](Result<std::unique_ptr<transfer::Upload>>& upload) {
          if (!upload) return give_up(id, upload.error(), reply);
          wait_for_more(id, *std::move(upload));
          reply->respond(http::ok_json(json::object{{"upload", id}}));
        });
  }

  void append(const http::Request& request, const std::string& id, const Reply& reply) {
    Running* running = find(id, reply);
    if (running == nullptr) return;
    if (to_number<std::uint64_t>(request.parameter("offset").value_or("")) != running->received) {
      return reply->respond(bad_request("parts must come in order, each with its offset",
                                        "the next one has ?offset=" + std::to_string(running->received)));
    }
    running->received += request.body.size();
    const auto upload = std::move(running->upload);
    files_.in_background([upload, bytes = request.body] { return upload->append(as_bytes(bytes)); },
                         [this, id, upload, reply](const Result<void>& done) {
                           wait_for_more(id, upload);
                           if (!done) return give_up(id, done.error(), reply);
                           reply->respond(http::ok_json(json::object{{"received", running_.at(id).received}}));
                         });
  }

  void finish(const http::Request& /*request*/, const std::string& id, const Reply& reply) {
    Running* running = find(id, reply);
    if (running == nullptr) return;
    files_.in_background([upload = running->upload] { return upload->finish(); },
                         [this, plan = running->plan, reply](const Result<services::files::Record>& record) {
                           announce(plan, record, reply);
                         });
    drop(id);
  }

  void cancel(const http::Request& /*request*/, const std::string& id, const Reply& reply) {
    if (find(id, reply) == nullptr) return;
    drop(id);
    reply->respond(http::ok_json(json::object{{"deleted", true}}));
  }

  // Null: the caller has its answer.
  Running* find(const std::string& id, const Reply& reply) {
    const auto found = running_.find(id);
    if (found != running_.end() && found->second.upload != nullptr) return &found->second;
    reply->respond(http::error_response(
        found == running_.end()
            ? Error{Errc::not_found,
                    "there is no such upload: it has ended, was idle for 10 minutes, or the agent was restarted",
                    "put the file again"}
            : Error{Errc::wrong_state, "the previous part is still being written", "wait for its answer"}));
    return nullptr;
  }

  void wait_for_more(const std::string& id, std::shared_ptr<transfer::Upload> upload) {
    Running& running = running_.at(id);
    running.upload = std::move(upload);
    running.idle.expires_after(kUploadIdleMax);
    running.idle.async_wait([this, id, alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
      if (!cancelled && !alive.expired() && running_.contains(id) && running_.at(id).upload != nullptr) drop(id);
    });
  }

  // Freeing the blocks of a large file takes long, so that is done on another thread.
  void drop(const std::string& id) {
    files_.engine()->workers().run([upload = std::move(running_.extract(id).mapped().upload)] {});
  }

  void give_up(const std::string& id, const Error& error, const Reply& reply) {
    drop(id);
    reply->respond(http::error_response(error));
  }

  void announce(const UploadPlan& plan, const Result<services::files::Record>& kept, const Reply& reply) {
    if (!kept) return reply->respond(http::error_response(kept.error()));
    files_.engine()->on_put(kept->contents);
    with_file_view(cluster_, [&cluster = cluster_, plan, record = *kept,
                              reply](const services::files::View& view) mutable {
      record.mode = plan.mode;
      record.where = plan.where;
      transfer::set_origin(record, view);
      const std::string key = std::string(kFileKeyPrefix) + plan.name;
      if (plan.is_signed)
        return reply->respond(http::ok_json(json::object{{"key", key}, {"value", encode(record)}}));
      cluster.ask(WriteKv{{KvChange{key, encode(record)}}}, [plan, record,
                                                             reply](const Result<KvVersion>& version) {
        if (!version) return reply->respond(http::error_response(version.error()));
        const services::files::OwnProgress own{{record.contents, {FileInfo::State::held, record.contents.size}}};
        reply->respond(
            http::ok_json(json::object{{"file", file_view(info_of({plan.name, record, *version}, own, {}))}}));
      });
    });
  }

  Cluster& cluster_;
  LocalFiles& files_;
  std::map<std::string, Running> running_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace

std::unique_ptr<RouteGroup> make_file_uploads_api(Cluster& cluster, LocalFiles& files) {
  return std::make_unique<FileUploadsApi>(cluster, files);
}

}  // namespace hearsay::agent
