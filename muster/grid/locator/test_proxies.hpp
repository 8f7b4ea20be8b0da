#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/locator/ice_encoding.hpp"

/// For tests: proxies with tcp endpoints on host "h" that differ only in their ports.
namespace muster::grid::locator::testing {

/// Makes `category/name -e <version>:tcp -h h -p <port>`, with one endpoint per port.
inline catalog::encoded_proxy direct(catalog::identity_view id, std::initializer_list<int> ports,
                                     encoding version = encoding::v1_1) {
  catalog::descriptor::proxy_options options;
  options.encoding = {1, static_cast<std::uint8_t>(version)};
  const auto indirect_proxy = catalog::encoded_proxy::indirect(id, "", options);
  bytes out{indirect_proxy.view().header.begin(), indirect_proxy.view().header.end()};
  append_size(out, ports.size());
  for (const int port : ports) {
    out.push_back(1);  // type tcp, in two bytes
    out.push_back(0);
    const std::size_t start = begin_encapsulation(out, encoding::v1_1);
    append_string(out, "h");
    append_i32(out, port);
    append_i32(out, 60'000);  // timeout
    out.push_back(0);         // compress
    end_encapsulation(out, start);
  }
  if (ports.size() == 0) append_string(out, "");  // a proxy without endpoints ends with an adapter id
  return catalog::encoded_proxy::read(out).value();
}

/// A proxy with the identity "dummy", like the one that an Ice server registers for an object adapter.
inline catalog::encoded_proxy dummy(std::initializer_list<int> ports, encoding version = encoding::v1_1) {
  return direct({"dummy", ""}, ports, version);
}

/// The ports of a proxy's endpoints, in their order.
inline std::vector<int> ports_of(byte_view proxy) {
  std::vector<int> ports;
  const auto view = catalog::parse(proxy).value();
  ice_reader in{view.endpoints};
  while (!in.at_end()) {
    (void)in.take(2 + encapsulation_header_bytes);  // endpoint type, header
    (void)in.string();                              // host
    ports.push_back(in.i32());
    (void)in.take(5);  // timeout, compress
  }
  return ports;
}

inline std::string identity_of(byte_view proxy) { return catalog::to_text(catalog::trusted_identity(proxy)); }

}  // namespace muster::grid::locator::testing
