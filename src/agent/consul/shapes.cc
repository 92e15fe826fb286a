#include "agent/consul/shapes.h"

#include <array>
#include <string>

#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

boost::json::value example(const char* text) { return http::parse_json(text).value(); }

// In the order of Shape.
std::array<boost::json::value, 8> make_examples() {
  const auto node = example(R"({"ID": "", "Node": "", "Address": "", "Datacenter": "", "Partition": "",
    "PeerName": "", "TaggedAddresses": {"*": ""}, "Meta": {"*": ""}, "CreateIndex": 0, "ModifyIndex": 0})");
  const auto service = example(R"({"Kind": "", "ID": "", "Service": "", "Tags": [""], "Address": "", "Port": 0,
    "SocketPath": "", "TaggedAddresses": {"*": {"Address": "", "Port": 0}}, "Meta": {"*": ""}, "Datacenter": "",
    "PeerName": "", "Weights": {"Passing": 0, "Warning": 0}, "EnableTagOverride": false,
    "Connect": {"Native": false}, "CreateIndex": 0, "ModifyIndex": 0,
    "Proxy": {"DestinationServiceName": "", "DestinationServiceID": "", "LocalServiceAddress": "",
      "LocalServicePort": 0, "Mode": "", "MeshGateway": {"Mode": ""},
      "TransparentProxy": {"OutboundListenerPort": 0},
      "Expose": {"Checks": false, "Paths": [{"ListenerPort": 0, "Path": "", "LocalPathPort": 0, "Protocol": ""}]},
      "Upstreams": [{"DestinationType": "", "DestinationNamespace": "", "DestinationName": "", "Datacenter": "",
        "LocalBindAddress": "", "LocalBindPort": 0, "MeshGateway": {"Mode": ""}}]}})");
  const auto check = example(R"({"Node": "", "CheckID": "", "Name": "", "Status": "", "Notes": "", "Output": "",
    "ServiceID": "", "ServiceName": "", "ServiceTags": [""], "Type": "", "PeerName": "", "Definition": {"*": ""},
    "Interval": "", "Timeout": "", "ExposedPort": 0, "CreateIndex": 0, "ModifyIndex": 0})");
  const boost::json::object health_row{
      {"Node", node}, {"Service", service}, {"Checks", boost::json::array(1, check)}};
  boost::json::object catalogue_row = node.get_object();
  catalogue_row.erase("Meta");
  catalogue_row["NodeMeta"] = node.at("Meta");
  catalogue_row["ServiceName"] = "";
  for (const auto& field : service.get_object())
    catalogue_row["Service" + std::string(field.key())] = field.value();
  return {node,
          service,
          check,
          health_row,
          catalogue_row,
          example(R"({"Name": "", "Addr": "", "Port": 0, "Tags": {"*": ""}, "Status": 0, "ProtocolMin": 0,
            "ProtocolMax": 0, "ProtocolCur": 0, "DelegateMin": 0, "DelegateMax": 0, "DelegateCur": 0})"),
          example(R"({"Node": "", "Segment": "", "Coord": {"Error": 0, "Adjustment": 0, "Height": 0}})"),
          example(R"({"ID": "", "Name": "", "NodeFilter": "", "ServiceFilter": "", "TagFilter": "", "Version": 0,
            "LTime": 0})")};
}

}  // namespace

const boost::json::value& example_of(Shape shape) {
  static const auto kExamples = make_examples();
  return kExamples.at(static_cast<std::size_t>(shape));
}

}  // namespace hearsay::agent::consul
