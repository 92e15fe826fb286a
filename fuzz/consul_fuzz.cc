// What clients send to Consul's API. The first byte chooses: a filter, which is applied to a row, or the
// registration of a service, which can be saved and read again.
#include <boost/json/value.hpp>

#include "agent/checks/definition.h"
#include "agent/consul/filter.h"
#include "agent/consul/shapes.h"
#include "fuzz/fuzz.h"
#include "runtime/disk/json.h"

using namespace hearsay;

namespace {

void try_filter(std::string_view text) {
  static const boost::json::value kRow =
      disk::parse_json(R"({"Service":{"Service":"web","Port":80,"Tags":["v1","eu"],
    "Meta":{"os":"linux"},"EnableTagOverride":false},"Checks":[{"Status":"passing"}],"Value":null})")
          .value();
  const auto& example = agent::consul::example_of(agent::consul::Shape::health_row);
  const auto filter = agent::consul::Filter::parse(text, example);
  if (!filter) return;
  const bool accepted = filter->accepts(kRow);
  const auto opposite = agent::consul::Filter::parse("not (" + std::string(text) + ")", example);
  if (opposite) REQUIRE(opposite->accepts(kRow) != accepted);
}

void try_registration(std::string_view text) {
  const auto body = disk::parse_json(text);
  if (!body || !body->is_object()) return;
  (void)agent::read_check(body->get_object(), agent::Source::consul);
  const auto service = agent::read_service(body->get_object(), agent::Source::consul);
  if (service) REQUIRE(agent::read_service(agent::definition_view(*service), agent::Source::file).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes bytes = fuzz::exact({data + 1, size - 1});
  data[0] % 2 == 0 ? try_filter(as_text(bytes)) : try_registration(as_text(bytes));
  return 0;
}
