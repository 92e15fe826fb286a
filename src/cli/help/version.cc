// `hearsay version`: prints the version and the protocols.
#include <boost/json/value.hpp>

#include "agent/version.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

int run_version(const OutputOptions& options, Terminal& terminal) {
  using agent::kMemberlistProtocol;
  using agent::kSerfProtocol;
  const std::string version(agent::version());
  const auto spoken = [](const agent::Protocol& p) {
    return std::to_string(p.spoken) + " (" + std::to_string(p.min) + " to " + std::to_string(p.max) + ")";
  };
  if (options.json) {
    const auto object = [](const agent::Protocol& p) {
      return json::object{{"version", p.spoken}, {"min", p.min}, {"max", p.max}};
    };
    terminal.out(
        http::pretty(json::object{
            {"version", version}, {"memberlist", object(kMemberlistProtocol)}, {"serf", object(kSerfProtocol)}}) +
        "\n");
    return kDone;
  }
  terminal.out("hearsay " + version + "\nspeaks memberlist " + spoken(kMemberlistProtocol) + ", Serf " +
               spoken(kSerfProtocol) + "\n");
  return kDone;
}

}  // namespace

Command version_command() {
  return {"version", "Show the version and the protocols", &add_output_options, &run_version};
}

}  // namespace hearsay::cli
