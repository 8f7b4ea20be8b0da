// Fuzzes the envelope of state files, and the node's records in it.

#include <cstddef>
#include <cstdint>
#include <tuple>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/node/protocol/envelope.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace fuzz_state_file {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  namespace envelope = muster::envelope;
  const muster::bytes input{data, data + size};
  const auto sealed = envelope::seal(muster::uuid{}, input);
  MUSTER_INVARIANT(envelope::open(sealed).value().content == input, "a round trip gives the same content");
  for (const auto& file : {input, sealed}) {
    std::ignore = envelope::open(file, envelope::bare_form::text);
    std::ignore = muster::node_protocol::decode_known_grid(file);
    std::ignore = muster::node_protocol::decode_stored_plans(file);
    std::ignore = muster::node_protocol::decode_running_server(file);
  }
}

const fuzz::target registered{"state_file", run};

}  // namespace
}  // namespace fuzz_state_file
