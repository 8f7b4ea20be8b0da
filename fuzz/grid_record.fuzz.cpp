// The record that an arbiter keeps for a grid.

#include "muster/grid/replication/grid_record.hpp"
#include "muster/base/invariant.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): the name that libFuzzer calls
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::replication;
  if (const auto record = parse_grid_record(std::string{data, data + size})) {
    MUSTER_INVARIANT(parse_grid_record(to_text(*record)) == *record, "a record survives its text");
  }
  return 0;
}
