#include "agent/api/web_page.h"

#include <string>
#include <string_view>

#include "agent/api/page_files.h"
#include "base/ascii.h"

namespace hearsay::agent {
namespace {

// Whether Accept-Encoding names gzip, and not with the weight 0 (RFC 9110 section 12.5.3).
bool accepts_gzip(const http::Request& request) {
  std::string list = ",";
  const std::string_view accepted = request.field("accept-encoding").value_or("");
  for (const char c : base::lower_case(accepted)) {
    if (c != ' ' && c != '\t') list.push_back(c);
  }
  list.push_back(',');
  static constexpr std::string_view kWeighted = ",gzip;q=";
  const std::size_t at = list.find(kWeighted);
  if (at == std::string::npos) return list.contains(",gzip,");
  return list[list.find_first_not_of("0.", at + kWeighted.size())] != ',';
}

}  // namespace

http::Response web_page(const http::Request& request) {
  if (request.method != "GET") {
    auto refusal = http::error_response(405, "method_not_allowed", "/ does not take this method", "use GET");
    refusal.fields.emplace_back("Allow", "GET");
    return refusal;
  }
  const PageFiles files = page_files();
  if (!files.missing.empty()) {
    return http::error_response(404, "not_found",
                                "hearsay was built without its page: " + std::string(files.missing),
                                "install nodejs and npm and build it again, or use `hearsay top`");
  }
  const bool gzip = accepts_gzip(request);
  const std::string tag = "\"" + std::string(files.hash) + (gzip ? "-gzip\"" : "\"");
  http::Response response;
  response.type = "text/html; charset=utf-8";
  response.fields = {{"ETag", tag},
                     {"Cache-Control", "no-cache"},
                     {"Vary", "Accept-Encoding"},
                     {"Content-Security-Policy", std::string(files.policy)},
                     {"Cross-Origin-Opener-Policy", "same-origin"},
                     {"Referrer-Policy", "no-referrer"}};
  if (request.field("if-none-match").value_or("").contains(tag)) {
    response.status = 304;
    return response;
  }
  if (gzip) response.fields.emplace_back("Content-Encoding", "gzip");
  response.body = gzip ? files.gzip : files.html;
  return response;
}

}  // namespace hearsay::agent
