// Puts files: a small one with one request, a large one in parts (/v1/file-uploads). The agent never opens a path
// of the caller, so it needs no rights there, and the caller gains none.
#include <boost/asio/steady_timer.hpp>
#include <charconv>
#include <map>

#include "agent/api/file_announcer.h"
#include "agent/api/files.h"
#include "agent/api/preconditions.h"
#include "agent/member/local_files.h"
#include "runtime/transfer/upload.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kUploadsMax = 16;
constexpr std::chrono::minutes kUploadIdleMax{10};
constexpr std::chrono::seconds kUploadIdleMin{20};  // if its place is needed

// What is known before the bytes come.
struct UploadPlan {
  std::string name;
  std::optional<std::uint64_t> size{};
  std::uint32_t mode = 0644;
  Tags where{};
  bool is_signed = false;  // the caller signs and writes the announcement
  FileConditions conditions{};
};

Result<UploadPlan> upload_plan(const api::UploadRequest& request, Duration ttl, const Result<Wait>& wait) {
  const auto conditions = read_file_conditions(request.only_if, ttl, wait, request.signed_);
  if (!conditions) return Failure(conditions.error());
  UploadPlan plan{request.name, request.size, 0, request.where, request.signed_, *conditions};
  const std::string mode = request.mode.value_or("644");
  const auto [end, error] = std::from_chars(mode.data(), mode.data() + mode.size(), plan.mode, 8);
  if (error == std::errc() && end == mode.data() + mode.size()) return plan;
  return fail(Errc::invalid_argument, in_quotes(mode) + " is not a mode such as 644", "write three octal digits");
}

// The last request of an upload may add conditions, and replace `ttl` and `wait`.
Result<FileConditions> final_conditions(const UploadPlan& plan, const api::UploadEnd& request) {
  const FileConditions& first = plan.conditions;
  const api::Preconditions& only_if = has_any(request.only_if) ? request.only_if : first.only_if;
  if (has_any(first.only_if) &&
      (only_if.if_match != first.only_if.if_match || only_if.if_none_match != first.only_if.if_none_match))
    return fail(Errc::invalid_argument, "the upload began with another precondition", "send the same one, or none");
  auto wait = read_wait(request.waiting);
  if (wait && !wait->wanted) wait = first.wait;
  return read_file_conditions(only_if, request.ttl.value_or(first.ttl), wait, plan.is_signed);
}

class Uploads {
 public:
  Uploads(Router& router, Cluster& cluster, LocalFiles& files)
      : cluster_(cluster), files_(files), announcer_(cluster, router, files) {
    const auto needs = [](const Uploads& uploads, const auto& request) -> Needs {
      const auto found = uploads.running_.find(request.id);
      if (found == uploads.running_.end()) return {need_for_some(Mode::write, Resource::file)};
      return {need_for(Mode::write, Resource::file, found->second.plan.name)};
    };
    router.serve(api::kPutFile, &Uploads::put_whole, *this);
    router.serve(api::kBeginUpload, &Uploads::begin, *this);
    router.serve(api::kAppendUpload, &Uploads::append, *this, needs);
    router.serve(api::kFinishUpload, &Uploads::finish, *this, needs);
    router.serve(api::kCancelUpload, &Uploads::cancel, *this, needs);
  }

 private:
  struct Running {
    UploadPlan plan;
    boost::asio::steady_timer idle;
    std::shared_ptr<transfer::Upload> upload{};  // null: another thread works on it
    std::uint64_t received = 0;
  };

  // Calls `then` unless the plan is refused.
  void check(const UploadPlan& plan, const AnyReply& reply, std::function<void()> then) {
    if (files_.engine() == nullptr) return reply.fail(files_.why_not());
    with_file_view(cluster_, [this, plan, reply, then = std::move(then)](const services::files::View& view) {
      auto error = transfer::validate_put(view, plan.name, plan.mode, plan.where);
      if (!error && !plan.is_signed && files_.needs_signature(key_of_file(plan.name)))
        error = lacks_signature(plan.name);
      if (error) return reply.fail(*error);
      if (announcer_.writer().check(key_of_file(plan.name), plan.conditions.only_if, reply)) then();
    });
  }

  void put_whole(const api::FilePut& request, const ReplyWith<api::FileStored>& reply) {
    auto plan = upload_plan({.name = request.name, .mode = request.mode, .only_if = request.only_if},
                            request.ttl.value_or(Duration{}), read_wait(request.waiting));
    if (!plan) return reply.fail(plan.error());
    for (const std::string& pair : request.where) {
      const std::size_t equals = pair.find('=');
      if (equals == std::string::npos)
        return reply.reject(in_quotes(pair) + " is not of the form KEY=VALUE", "write for example where=role=web");
      plan->where[pair.substr(0, equals)] = pair.substr(equals + 1);
    }
    check(*plan, reply, [this, plan = *plan, body = request.contents, reply] { store_whole(plan, body, reply); });
  }

  void store_whole(const UploadPlan& plan, const std::string& body, const ReplyWith<api::FileStored>& reply) {
    files_.in_background(
        [store = files_.engine()->store(), bytes = body] {
          return transfer::Upload::begin(store, bytes.size()).and_then([&](const auto& upload) {
            return upload->append(as_bytes(bytes)).and_then([&] { return upload->finish(); });
          });
        },
        [this, plan, reply](const Result<services::files::Record>& record) { announce(plan, record, reply); });
  }

  void begin(const api::UploadRequest& request, const ReplyWith<api::UploadBegun>& reply) {
    const auto plan = upload_plan(request, std::chrono::milliseconds(request.ttl_ms), read_wait(request.waiting));
    if (!plan) return reply.fail(plan.error());
    check(*plan, reply, [this, plan = *plan, reply] { open(plan, reply); });
  }

  // Callers that were killed must not keep others out.
  void drop_an_idle_one() {
    const auto latest = std::chrono::steady_clock::now() + kUploadIdleMax - kUploadIdleMin;
    const auto resting = std::ranges::find_if(running_, [&](const auto& upload) {
      return upload.second.upload != nullptr && upload.second.idle.expiry() < latest;
    });
    if (resting != running_.end()) drop(std::string(resting->first));
  }

  void open(const UploadPlan& plan, const ReplyWith<api::UploadBegun>& reply) {
    if (running_.size() >= kUploadsMax) drop_an_idle_one();
    if (running_.size() >= kUploadsMax) {
      return reply.fail(
          {Errc::wrong_state, "16 files are being put on this agent already", "wait for one of them"});
    }
    const std::string id = std::to_string(net::random_seed());
    running_.emplace(id, Running{plan, boost::asio::steady_timer(files_.loop())});
    files_.in_background(
        [store = files_.engine()->store(), size = plan.size] { return transfer::Upload::begin(store, size); },
        [this, id, reply](Result<std::unique_ptr<transfer::Upload>>& upload) {
          if (!upload) return give_up(id, upload.error(), reply);
          wait_for_more(id, *std::move(upload));
          reply.send({id});
        });
  }

  void append(const api::UploadPart& request, const ReplyWith<api::UploadProgress>& reply) {
    const std::string id = request.id;
    Running* running = find(id, reply);
    if (running == nullptr) return;
    if (request.offset != running->received) {
      return reply.reject("parts must come in order, each with its offset",
                          "the next one has ?offset=" + std::to_string(running->received));
    }
    running->received += request.contents.size();
    const auto upload = std::move(running->upload);
    files_.in_background([upload, bytes = request.contents] { return upload->append(as_bytes(bytes)); },
                         [this, id, upload, reply](const Result<void>& done) {
                           wait_for_more(id, upload);
                           if (!done) return give_up(id, done.error(), reply);
                           reply.send({running_.at(id).received});
                         });
  }

  void finish(const api::UploadEnd& request, const ReplyWith<api::FileStored>& reply) {
    Running* running = find(request.id, reply);
    if (running == nullptr) return;
    const auto conditions = final_conditions(running->plan, request);
    if (!conditions) return reply.fail(conditions.error());
    running->plan.conditions = *conditions;
    files_.in_background([upload = running->upload] { return upload->finish(); },
                         [this, plan = running->plan, reply](const Result<services::files::Record>& record) {
                           announce(plan, record, reply);
                         });
    drop(request.id);
  }

  void cancel(const api::UploadId& request, const ReplyWith<api::Deleted>& reply) {
    if (find(request.id, reply) == nullptr) return;
    drop(request.id);
    reply.send({true});
  }

  // Null: the caller has its answer.
  Running* find(const std::string& id, const AnyReply& reply) {
    const auto found = running_.find(id);
    if (found != running_.end() && found->second.upload != nullptr) return &found->second;
    reply.fail(
        found == running_.end()
            ? Error{Errc::not_found,
                    "there is no such upload: it has ended, was idle for 10 minutes, or the agent was restarted",
                    "put the file again"}
            : Error{Errc::wrong_state, "the previous part is still being written", "wait for its answer"});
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

  void give_up(const std::string& id, const Error& error, const AnyReply& reply) {
    drop(id);
    reply.fail(error);
  }

  void announce(const UploadPlan& plan, const Result<services::files::Record>& kept,
                const ReplyWith<api::FileStored>& reply) {
    if (!kept) return reply.fail(kept.error());
    files_.engine()->on_put(kept->contents);
    with_file_view(cluster_, [this, plan, record = *kept, reply](const services::files::View& view) mutable {
      record.mode = plan.mode;
      record.where = plan.where;
      set_origin(record, view);
      if (plan.is_signed) return reply.send({.key = key_of_file(plan.name), .value = encode(record)});
      const services::files::OwnProgress own{{record.contents, {FileInfo::State::held, record.contents.size}}};
      announcer_.announce(info_of({plan.name, record, {}}, own, {}), record, plan.conditions, reply);
    });
  }

  Cluster& cluster_;
  LocalFiles& files_;
  FileAnnouncer announcer_;
  std::map<std::string, Running> running_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace

void add_upload_routes(Router& router, Cluster& cluster, LocalFiles& files) {
  router.own<Uploads>(router, cluster, files);
}

}  // namespace hearsay::agent
