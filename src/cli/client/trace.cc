#include "cli/client/trace.h"

#include <fcntl.h>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdio>
#include <cstdlib>

#include "http/json.h"
#include "runtime/disk/file.h"
#include "runtime/net/socket.h"

namespace hearsay::cli {

void trace_answer(const http::Call& call, unsigned status, std::string_view event, std::string_view json) {
  const char* path = std::getenv("HEARSAY_HTTP_TRACE");
  if (path == nullptr || *path == 0) return;
  boost::json::object line{{"method", call.method}, {"target", call.target}, {"status", status}};
  if (!event.empty()) line["event"] = event;
  if (auto answer = http::parse_json(json)) line["answer"] = *std::move(answer);
  const net::Fd file(::open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!file.valid() || !disk::write_all(file.get(), boost::json::serialize(line) + "\n"))
    std::perror("warning: cannot write HEARSAY_HTTP_TRACE");
}

}  // namespace hearsay::cli
