// The parameter `filter` of Consul's routes.

#include <boost/json/parse.hpp>
#include "fuzz/target.hpp"
#include "muster/grid/front_end/consul/filter.hpp"

namespace fuzz_consul_filter {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  static const auto entry = boost::json::parse(
      R"({"ID": "a", "Port": 80, "On": true, "Tags": ["a"], "Meta": {"a": "b"}, "Checks": [{"Status": null}]})");
  if (const auto parsed = muster::grid::front_end::consul::filter::parse(std::string(data, data + size))) {
    (void)parsed->matches(entry);
  }
}

const fuzz::target registered{"consul_filter", run};

}  // namespace
}  // namespace fuzz_consul_filter
