// A request to /v1/: the rest of its target, a line feed, and its body. An edit goes all the way into the view.

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/front_end/consul/routes.hpp"
#include "muster/grid/services/view_builder.hpp"

namespace fuzz_consul_request {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string text{data, data + size};
  const auto target = "/v1/" + text.substr(0, text.find('\n'));
  (void)grid::front_end::consul::route({"GET", target}, "dc1");
  const auto routed = grid::front_end::consul::route({"PUT", target}, "dc1");
  if (!routed) return;
  const auto edit = routed->edit_from(text.substr(text.find('\n') + 1));
  if (!edit) return;
  const auto change =
      grid::catalog::decode(grid::catalog::encode(grid::catalog::change{grid::catalog::change_services{0, *edit}}));
  MUSTER_INVARIANT(change.has_value(), "a slave can read each edit");
  grid::catalog::state stored;
  std::vector<grid::catalog::row> rows;
  if (!grid::catalog::apply(stored, *change, /*serial=*/1, rows)) return;
  MUSTER_INVARIANT(changes_nothing(stored, *change), "a repeated registration is no change");
  grid::services::view_builder{0}.update({stored}, /*wall_clock_ms=*/0);
}

const fuzz::target registered{"consul_request", run};

}  // namespace
}  // namespace fuzz_consul_request
