// hearsay/c.h: services and their instances.
#include "hearsay/catalogue.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"

namespace hearsay::c {

namespace {

hearsay_instance copy_instance(Copy& copy, const FoundInstance& found) {
  return {.service = copy.text(found.service),
          .id = copy.text(found.id),
          .member = copy.text(found.member),
          .address = copy.text(found.host()),
          .port = found.port,
          .weight = found.weight_now(),
          .tags = copy.strings(found.tags),
          .meta = copy.entries(found.meta),
          .health = name_of(found.overall())};
}

}  // namespace

extern "C" {

hearsay_code hearsay_register_service(hearsay_host* host, const hearsay_registration* registration) {
  return call([&] {
    const hearsay_registration& given = *required(registration, "registration");
    ServiceInstance instance{required(given.service, "service"),
                             or_empty(given.id),
                             or_empty(given.address),
                             given.port,
                             texts_of(given.tags),
                             tags_of(given.meta)};
    if (given.weight != 0) instance.weight = given.weight;
    if (given.health != nullptr) instance.health = read_health(given.health).value();
    host_of(host).ask(RegisterService{std::move(instance), true}, kCallPatience).value();
  });
}

hearsay_code hearsay_deregister_service(hearsay_host* host, const char* id) {
  return call([&] { host_of(host).ask(DeregisterService{required(id, "id"), true}, kCallPatience).value(); });
}

hearsay_code hearsay_list_services(hearsay_host* host, const hearsay_strings** names) {
  return call([&] {
    auto& result = cleared(names, "names");
    std::vector<std::string> all;
    for (const ServiceSummary& summary : host_of(host).read(ListServices{}).services)
      all.push_back(summary.service);
    Copy copy;
    result = copy.release(copy.strings(all));
  });
}

hearsay_code hearsay_find_instances(hearsay_host* host, const char* service, const char* const* tags,
                                    const char* worst, const hearsay_instances** instances) {
  return call([&] {
    auto& result = cleared(instances, "instances");
    const Health limit = worst == nullptr ? Health::warning : read_health(worst).value();
    const auto found = host_of(host).read(FindInstances{required(service, "service"), limit, texts_of(tags)});
    Copy copy;
    auto* items = copy.array<hearsay_instance>(found.size());
    for (std::size_t i = 0; i < found.size(); ++i) items[i] = copy_instance(copy, found[i]);
    result = copy.release(hearsay_instances{items, found.size()});
  });
}

}  // extern "C"

}  // namespace hearsay::c
