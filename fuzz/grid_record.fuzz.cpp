// The record that an arbiter keeps for a grid.

#include "muster/grid/replication/protocol/grid_record.hpp"
#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"

namespace fuzz_grid_record {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster::grid::replication;
  if (const auto record = parse_grid_record(std::string{data, data + size})) {
    MUSTER_INVARIANT(parse_grid_record(to_text(*record)) == *record, "a record survives its text");
  }
}

const fuzz::target registered{"grid_record", run};

}  // namespace
}  // namespace fuzz_grid_record
