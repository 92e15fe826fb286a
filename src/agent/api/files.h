// The routes for files: /v1/files, /v1/file-contents and /v1/file-uploads.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/api/router.h"
#include "agent/member/cluster.h"
#include "hearsay/files.h"
#include "services/files/view.h"

namespace hearsay::agent {

class LocalFiles;

// The cluster and the files must outlive the router.
void add_file_routes(Router& router, Cluster& cluster, LocalFiles& files);
void add_upload_routes(Router& router, Cluster& cluster, LocalFiles& files);

inline std::string key_of_file(const std::string& name) { return std::string(kFileKeyPrefix) + name; }
api::FileInfo file_view(const FileInfo& file, const KvVersion& version);
services::files::Reader reader_of(const Cluster& cluster);
// Calls `then` at once or later.
void with_file_view(Cluster& cluster, std::function<void(const services::files::View&)> then);
void with_file_status(Cluster& cluster, LocalFiles& files, const std::string& name,
                      std::function<void(const Result<FileStatus>&, const KvVersion&)> then);
Error lacks_signature(const std::string& name);

}  // namespace hearsay::agent
