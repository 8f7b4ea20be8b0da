// Fuzzes the files that `muster db import` reads: Muster's own text format, and the exports of IceGrid's icegriddb.

#include <cstddef>
#include <cstdint>
#include <string>

#include <Ice/Initialize.h>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/transfer/text_format.hpp"
#include "muster/grid/ice/admin/data_transfer.hpp"

namespace fuzz_import {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  namespace ice = muster::grid::ice;
  namespace transfer = muster::grid::catalog::transfer;
  static const Ice::CommunicatorHolder holder{Ice::initialize()};
  const auto proxy_codec = ice::make_proxy_text_codec(holder.communicator());
  const auto validate_parsed = [&](const muster::result<transfer::registry_data>& parsed) {
    return parsed ? transfer::validate(*parsed, proxy_codec) : muster::fail(parsed.error());
  };
  const muster::byte_view file{data, size};
  const auto imported =
      validate_parsed(ice::is_icegriddb_file(file) ? ice::read_icegriddb_file(holder.communicator(), file)
                                                   : transfer::from_text(std::string(data, data + size)));
  if (!imported) return;
  const std::string exported = transfer::to_text(transfer::to_registry_data(imported->state, proxy_codec));
  const auto reimported = validate_parsed(transfer::from_text(exported));
  MUSTER_INVARIANT(reimported && reimported->skipped.empty(), "an export of valid data can be imported");
  MUSTER_INVARIANT(transfer::to_text(transfer::to_registry_data(reimported->state, proxy_codec)) == exported,
                   "an import loses nothing");
}

const fuzz::target registered{"import", run};

}  // namespace
}  // namespace fuzz_import
