// Fuzzes the parsers of encoded Ice proxies and of proxy options such as "-f facet".

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"

namespace fuzz_encoded_proxy {
namespace {

namespace catalog = muster::grid::catalog;
using catalog::encoded_proxy;
using muster::byte_view;

void read_proxies(byte_view content) {
  byte_view rest = content;
  const auto first = catalog::parse_front(rest);
  if (!first) return;
  MUSTER_INVARIANT(first->encoded.size() + rest.size() == content.size(), "the proxy and the rest add up to the input");
  const auto proxy = encoded_proxy::read(first->encoded).value();
  MUSTER_INVARIANT(proxy.with_identity(first->identity) == proxy, "setting the same identity changes nothing");

  const auto second = catalog::parse_front(rest);
  const std::array proxies{*first, second ? *second : *first, *first};
  const auto merged = encoded_proxy::merge_endpoints(*first, proxies);
  const auto view = catalog::parse(merged.content());
  MUSTER_INVARIANT(view.has_value(), "merging gives a valid proxy");
  MUSTER_INVARIANT(view->identity == first->identity, "merging keeps the first identity");
  MUSTER_INVARIANT(encoded_proxy::merge_endpoints(*view, std::array{*view, *view}) == merged,
                   "merging again adds nothing");
}

void read_options(std::string_view text) {
  const auto options = muster::grid::catalog::descriptor::parse_proxy_options(text);
  if (!options) return;
  const auto proxy = encoded_proxy::indirect({"name", "category"}, "adapter", *options);
  MUSTER_INVARIANT(proxy.view().facet == options->facet, "the options are in the proxy");
}

void run(const std::uint8_t* data, std::size_t size) {
  read_proxies({data, size});
  read_options({reinterpret_cast<const char*>(data), size});
}

const fuzz::target registered{"encoded_proxy", run};

}  // namespace
}  // namespace fuzz_encoded_proxy
