// A DNS query. Its name is also the address of an instance, because addresses become names in answers.

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/front_end/dns/responder.hpp"
#include "muster/grid/services/view_builder.hpp"

namespace fuzz_dns_query {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const byte_view query{data, size};
  const auto name = size >= grid::front_end::dns::header_bytes ? grid::front_end::dns::read_question(query).name : "";
  grid::services::view_inputs inputs;
  for (const std::string& address : {name, std::string{"10.0.0.1"}, std::string{"fd00::1"}}) {
    inputs.offers.put(address, {{"web", 80, address, address, {"blue"}}, "node"});
  }
  inputs.offers.put("alias", {{"alias", 80, name, "alias", {}}, "node"});
  grid::services::view_builder builder{0};
  builder.update(inputs, /*wall_clock_ms=*/0);
  grid::front_end::dns::responder zone{{.dns = {.domain = "example", .networks = {config::ip_network{}}}}, /*seed=*/1};
  (void)zone.lookups_of(query, /*sender=*/{}, builder.current());
  (void)grid::front_end::dns::server_failure(query);
  const auto reply = zone.answer(query, /*sender=*/{}, grid::front_end::dns::carrier::udp, &builder.current());
  MUSTER_INVARIANT(reply.size() <= grid::front_end::dns::datagram_bytes_max, "a reply fits into its datagram");
  MUSTER_INVARIANT(zone.answer(reply, /*sender=*/{}, grid::front_end::dns::carrier::udp, &builder.current()).empty(),
                   "a reply gets none");
}

const fuzz::target registered{"dns_query", run};

}  // namespace
}  // namespace fuzz_dns_query
