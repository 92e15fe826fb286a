// Refuses browsers' requests to an agent's HTTP server, except from its own pages.
//
// Any web page can make a browser send requests to 127.0.0.1. Two checks stop that. If a host name was rebound to
// our address, the Host field has that name. If another page caused the request, the Origin and Sec-Fetch-Site
// fields show it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "http/certificate.h"
#include "http/message.h"

namespace hearsay::http {

// Accepts an IP literal with or without port, "localhost", names below ".localhost", and `names`.
bool is_own_host(std::string_view host, std::span<const std::string> names);

// The refusal for a request that a foreign page may have caused; none: the request may pass. `names` are further
// host names of this server. So are those of `certificate`, which is null without TLS.
std::optional<Response> refuse_foreign(const Request& request, std::span<const std::string> names,
                                       const Certificate* certificate = nullptr);

}  // namespace hearsay::http
