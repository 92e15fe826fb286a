#include "agent/api/preconditions.h"

#include "http/message.h"

namespace hearsay::agent {

std::string tag_of(std::string_view field) {
  if (field.size() >= 2 && field.front() == '"' && field.back() == '"') field = field.substr(1, field.size() - 2);
  return std::string(field);
}

bool check_preconditions(const api::Preconditions& only_if, std::string_view name,
                         const std::optional<std::string>& version, const AnyReply& reply) {
  if (!has_any(only_if)) return true;
  if (only_if.if_none_match && (only_if.if_none_match != "*" || only_if.if_match)) {
    reply.reject("this condition is not supported", "send If-Match: \"VERSION\" or If-None-Match: *");
    return false;
  }
  const std::string wanted = tag_of(only_if.if_match.value_or(""));
  // Of the list "1", "2", tag_of has removed only the outer quotes.
  const bool is_listed = version && !version->empty() && ('"' + wanted + '"').contains('"' + *version + '"');
  if (wanted.empty() ? !version : version && (wanted == "*" || is_listed)) return true;
  const std::string found = !version           ? " does not exist"
                            : version->empty() ? " exists"
                                               : " has the version " + *version;
  const char* fix = wanted.empty()  ? "leave out the condition to replace it"
                    : version == "" ? "it has no versions, so only If-Match: * can hold"
                                    : "read it again";
  reply->respond(http::error_response(412, "wrong_state", in_quotes(name) + found, fix));
  return false;
}

}  // namespace hearsay::agent
