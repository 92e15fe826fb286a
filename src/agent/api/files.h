// The routes for files: /v1/files, /v1/file-contents and /v1/file-uploads.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/api/route_group.h"
#include "hearsay/files.h"
#include "services/files/view.h"

namespace hearsay::agent {

class LocalFiles;

// The most that one request brings or fetches.
inline constexpr std::size_t kFilePartBytes = std::size_t{4} << 20;

// The cluster and the files outlive the results.
std::unique_ptr<RouteGroup> make_files_api(Cluster& cluster, LocalFiles& files);
std::unique_ptr<RouteGroup> make_file_uploads_api(Cluster& cluster, LocalFiles& files);

boost::json::object file_view(const FileInfo& file);
services::files::Reader reader_of(const Cluster& cluster);
// Calls `then` at once or later.
void with_file_view(Cluster& cluster, std::function<void(const services::files::View&)> then);
Error lacks_signature(const std::string& name);

}  // namespace hearsay::agent
