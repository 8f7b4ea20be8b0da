// Fuzzes the envelope of state files, and the records that nodes, agents and replicas store in it.

#include <cstddef>
#include <cstdint>
#include <tuple>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/local_locator/answer_table.hpp"
#include "muster/grid/node/protocol/envelope.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/services/agents/known_agents.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/trust/machine_table.hpp"
#include "muster/grid/trust/revocations.hpp"

namespace fuzz_state_file {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  namespace envelope = muster::grid::node::envelope;
  const muster::bytes input{data, data + size};
  const auto sealed = envelope::seal(muster::uuid{}, input);
  MUSTER_INVARIANT(envelope::open(sealed).value().content == input, "a round trip gives the same content");
  for (const auto& file : {input, sealed}) {
    std::ignore = envelope::open(file, envelope::bare_form::text);
    std::ignore = muster::grid::node::protocol::decode_known_grid(file);
    std::ignore = muster::grid::node::protocol::decode_stored_plans(file);
    std::ignore = muster::grid::node::protocol::decode_running_server(file);
    if (const auto opened = envelope::open(file)) {
      std::ignore = muster::grid::local_locator::answer_table{*opened}.encode();
    }
  }
  constexpr std::int64_t now_ms = 1'800'000'000'000;
  std::ignore = muster::grid::services::agents::decode_stored_snapshot(input);
  std::ignore =
      muster::grid::services::agents::known_agents{/*forget_after=*/std::chrono::hours{1}, input, now_ms}.encode(
          now_ms);
  std::ignore = muster::grid::trust::machine_table{input}.encode();
  std::ignore = muster::grid::trust::decode_revocations(input);
}

const fuzz::target registered{"state_file", run};

}  // namespace
}  // namespace fuzz_state_file
