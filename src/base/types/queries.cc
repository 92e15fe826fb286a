#include "hearsay/queries.h"

#include "base/utf8.h"

namespace hearsay {

void QueryReply::fields(Fields& to) const {
  to.text("from", from);
  to.text("payload", payload);
}

std::string QueryReply::line() const { return from + ": " + payload; }

void QueryEnd::fields(Fields& to) const {
  to.number("asked", asked);
  to.number("needed", needed);
  to.number("answered", answered);
  to.number("quiet", quiet);
  to.number("gone", gone);
  to.list("silent", silent);
  to.flag("more", more);
  to.number("others", others);
  to.number("took_ms", static_cast<std::uint64_t>(took / std::chrono::milliseconds(1)));
}

// "2 of 5 answered in 210 ms; 1 heard it and said nothing; 1 is gone; silent: n4".
std::string QueryEnd::line() const {
  std::string text = std::to_string(answered) + " of " + std::to_string(asked) + " answered in " +
                     std::to_string(took / std::chrono::milliseconds(1)) + " ms";
  if (quiet > 0) text += "; " + std::to_string(quiet) + " heard it and said nothing";
  if (gone > 0) text += "; " + std::to_string(gone) + (gone == 1 ? " is gone" : " are gone");
  for (std::size_t i = 0; i < silent.size(); ++i) text += (i == 0 ? "; silent: " : ", ") + silent[i];
  return text + (more ? ", ..." : "");
}

void QueryAsked::fields(Fields& to) const {
  to.text("name", name);
  to.text("from", from);
  to.text("payload", payload);
  to.number("ticket", ticket);
  to.number("time", time.value);
  to.number("patience_ms", static_cast<std::uint64_t>(patience / std::chrono::milliseconds(1)));
}

std::string QueryAsked::line() const {
  return "query " + name + " from=" + from + (ticket == 0 ? "" : " ticket=" + std::to_string(ticket)) +
         (payload.empty() ? "" : " payload=" + payload);
}

void QueryFigures::fields(Fields& to) const {
  to.number("time", time.value, "the Lamport clock of queries");
  to.number("running", running, "queries of this node that wait for answers");
  to.number("open", open, "queries that this node has not answered yet");
}

std::string QueryFigures::line() const {
  return std::to_string(running) + " queries run here, " + std::to_string(open) + " wait for an answer of ours";
}

std::optional<Error> fault_of_query_name(std::string_view name) {
  constexpr const char* kCure = "use 1 to 128 bytes, for example \"load\"";
  if (name.starts_with("_serf_"))
    return Error{Errc::invalid_argument, "queries that begin with _serf_ are Serf's own", "choose another name"};
  if (!name.empty() && name.size() <= kQueryNameBytesMax && base::is_printable(name)) return std::nullopt;
  return Error{Errc::invalid_argument,
               name.empty() ? "the query has no name"
               : name.size() > kQueryNameBytesMax
                   ? "the query's name is " + std::to_string(name.size()) + " bytes long"
                   : "the query's name holds control characters, or bytes that are not UTF-8",
               kCure};
}

}  // namespace hearsay
