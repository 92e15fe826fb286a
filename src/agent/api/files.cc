// /v1/files: which files there are, and who has them. /v1/file-contents: their bytes.
#include "agent/api/files.h"

#include <fmt/format.h>

#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/views.h"
#include "agent/member/local_files.h"
#include "agent/text.h"
#include "http/json.h"
#include "runtime/transfer/waiting.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

json::object file_status_view(const FileStatus& status) {
  json::array lacking;
  for (const FileStatus::Lacking& one : status.lacking) {
    lacking.push_back(json::object{{"member", http::clean_text(one.member)},
                                   {"percent", one.percent},
                                   {"trouble", http::clean_text(one.trouble)}});
  }
  return {{"file", file_view(status.file)},         {"members", status.members}, {"held", status.held},
          {"lacking", std::move(lacking)},          {"others", status.others},   {"failed", status.failed},
          {"line", http::clean_text(status.line())}};
}

class FilesApi final : public RouteGroup {
 public:
  FilesApi(Cluster& cluster, LocalFiles& files) : cluster_(cluster), files_(files) {}

  std::vector<Route> routes() override {
    const auto run = [this](void (FilesApi::*answer)(const http::Request&, const std::string&, const Reply&)) {
      return [this, answer](const http::Request& request, const std::string& name, const Reply& reply) {
        (this->*answer)(request, name, reply);
      };
    };
    return {{"GET", "/v1/files", run(&FilesApi::list)},
            {"GET", "/v1/files/", run(&FilesApi::status)},
            {"DELETE", "/v1/files/", run(&FilesApi::remove)},
            {"GET", "/v1/file-contents/", run(&FilesApi::contents)}};
  }

 private:
  services::files::OwnProgress own() const {
    return files_.engine() != nullptr ? files_.engine()->progress() : services::files::OwnProgress{};
  }
  FileInfo as_here(FileInfo file) const {
    if (files_.engine() != nullptr) return file;
    file.state = FileInfo::State::unwanted;
    file.trouble = describe(files_.why_not());
    return file;
  }

  void list(const http::Request& request, const std::string& /*name*/, const Reply& reply) {
    std::string prefix;
    bool counts = true;
    const auto read =
        read_parameters(request, "ask for /v1/files?prefix=web/", [&](auto name, const std::string& value) {
          if (name == "prefix") prefix = value;
          if (name == "count") counts = value == "true";
          return name == "prefix" || (name == "count" && (counts || value == "false"));
        });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (!counts) return list_own(prefix, reply);
    with_file_view(cluster_, [this, prefix, reply](const services::files::View& view) {
      const auto progress = own();
      json::array all;
      for (const auto& file : view.files) {
        if (!file.name.starts_with(prefix)) continue;
        const FileStatus status = *status_of(view, file.name, progress);
        json::object one = file_view(as_here(status.file));
        one["held"] = status.held;
        one["members"] = status.members;
        all.push_back(std::move(one));
      }
      reply->respond(http::ok_json(json::object{{"files", std::move(all)}}));
    });
  }

  // Its cost does not grow with the cluster, so programs may ask often.
  void list_own(const std::string& prefix, const Reply& reply) {
    cluster_.info([this, prefix, reply](const NodeInfo& info, const SocketCounters& /*sockets*/, Now /*now*/) {
      const auto progress = own();
      json::array all;
      for (const auto& file : services::files::read_announced(reader_of(cluster_), prefix))
        all.push_back(file_view(as_here(info_of(file, progress, info.self.tags))));
      reply->respond(http::ok_json(json::object{{"files", std::move(all)}}));
    });
  }

  void status(const http::Request& /*request*/, const std::string& name, const Reply& reply) {
    if (const auto fault = fault_of_file_name(name)) return reply->respond(http::error_response(*fault));
    with_file_view(cluster_, [this, name, reply](const services::files::View& view) {
      auto status = status_of(view, name, own());
      if (!status) return reply->respond(http::error_response(status.error()));
      status->file = as_here(status->file);
      cluster_.info(
          [reply, status = *status](const NodeInfo& node, const SocketCounters& /*sockets*/, Now /*now*/) mutable {
            transfer::count_unheard(status, node);
            reply->respond(http::ok_json(file_status_view(status)));
          });
    });
  }

  void remove(const http::Request& /*request*/, const std::string& name, const Reply& reply) {
    const std::string key = std::string(kFileKeyPrefix) + name;
    if (!cluster_.read(ReadKv{key}))
      return reply->respond(http::error_response(services::files::no_such_file(name)));
    if (files_.needs_signature(key)) return reply->respond(http::error_response(lacks_signature(name)));
    cluster_.ask(WriteKv{{KvChange{key}}}, [reply](const Result<KvVersion>& written) {
      reply->respond(written ? http::ok_json(json::object{{"deleted", true}})
                             : http::error_response(written.error()));
    });
  }

  // By the id, not by the name, so that all parts are of one version.
  void contents(const http::Request& request, const std::string& id, const Reply& reply) {
    constexpr std::uint32_t kPiece = services::files::kPieceBytes;
    if (files_.engine() == nullptr) return reply->respond(http::error_response(files_.why_not()));
    const auto hash = services::files::hash_of_hex(id);
    const auto offset = to_number<std::uint64_t>(request.parameter("offset").value_or("0"));
    if (!hash || !offset) {
      return reply->respond(bad_request("the file ID or the offset is not valid",
                                        "take the id from /v1/files, and ask for /v1/file-contents/ID?offset=0"));
    }
    const auto all = own();
    const auto found = std::ranges::find_if(
        all, [&](const auto& one) { return one.first.id == *hash && one.second.state == FileInfo::State::held; });
    if (found == all.end()) {
      return reply->respond(http::error_response(Error{Errc::not_found, "this agent does not have these contents",
                                                       "they are still coming, or were replaced"}));
    }
    const services::files::Contents wanted = found->first;
    const std::uint64_t from = std::min(*offset, wanted.size);
    files_.in_background(
        [store = files_.engine()->store(), wanted, from] {
          auto bytes = store->read(wanted, static_cast<std::uint32_t>(from / kPiece), kFilePartBytes / kPiece);
          if (bytes) bytes->erase(0, from % kPiece);
          return bytes;
        },
        [engine = files_.engine(), reply](Result<std::string>& bytes) {
          if (bytes) return reply->respond({200, "application/octet-stream", *std::move(bytes), {}});
          engine->look_at_store();
          reply->respond(http::error_response(bytes.error()));
        });
  }

  Cluster& cluster_;
  LocalFiles& files_;
};

}  // namespace

json::object file_view(const FileInfo& file) {
  return {{"name", file.name},
          {"size", file.size},
          {"mode", fmt::format("{:03o}", file.mode)},
          {"sha256", file.sha256},
          {"id", file.id},
          {"origin", http::clean_text(file.origin)},
          {"where", tags_view(file.where)},
          {"put_at", time_text(file.put_at)},
          {"state", name_of(file.state)},
          {"bytes_here", file.bytes_here},
          {"bytes_sent", file.bytes_sent},
          {"trouble", http::clean_text(file.trouble)}};
}

services::files::Reader reader_of(const Cluster& cluster) {
  return [&cluster](const std::any& question) { return cluster.read_any(question); };
}

void with_file_view(Cluster& cluster, std::function<void(const services::files::View&)> then) {
  cluster.members([&cluster, then = std::move(then)](const Cluster::Members& members, Now now) {
    then(services::files::read_view(reader_of(cluster), *members, now));
  });
}

Error lacks_signature(const std::string& name) {
  return {Errc::refused, "kv.signers demands a signature for the file " + name,
          "name your private key with --key FILE"};
}

std::unique_ptr<RouteGroup> make_files_api(Cluster& cluster, LocalFiles& files) {
  return std::make_unique<FilesApi>(cluster, files);
}

}  // namespace hearsay::agent
