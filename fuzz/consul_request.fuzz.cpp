// A request to /v1/: the rest of its target, a line feed, and its body. An edit goes all the way into the view.

#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/consul/routes.hpp"
#include "muster/grid/services/view_builder.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): the name that libFuzzer calls
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string text{data, data + size};
  const auto target = "/v1/" + text.substr(0, text.find('\n'));
  (void)consul::route({"GET", target}, "dc1");
  const auto routed = consul::route({"PUT", target}, "dc1");
  if (!routed) return 0;
  const auto edit = routed->edit_from(text.substr(text.find('\n') + 1));
  if (!edit) return 0;
  const auto change = catalog::decode(catalog::encode(catalog::change{catalog::change_services{0, *edit}}));
  MUSTER_INVARIANT(change.has_value(), "a slave can read each edit");
  catalog::state stored;
  std::vector<catalog::row> rows;
  if (!catalog::apply(stored, *change, /*serial=*/1, rows)) return 0;
  MUSTER_INVARIANT(changes_nothing(stored, *change), "a repeated registration is no change");
  services::view_builder{0}.update({stored}, /*wall_clock_ms=*/0);
  return 0;
}
