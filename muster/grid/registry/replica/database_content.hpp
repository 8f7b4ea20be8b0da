#pragma once

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::registry {

/// Decodes the records of a database. The changes in its log are checked, but not kept.
class database_content final : public replication::load_visitor {
 public:
  result<void> meta(byte_view content) override {
    const auto decoded = replication::decode_meta(content);
    if (!decoded) return fail(decoded.error());
    meta_ = *decoded;
    return {};
  }
  result<void> row(std::uint8_t table, std::uint64_t key, byte_view value) override {
    return loader_.add(table, key, value);
  }
  result<void> log(lineage::serial, byte_view change) override {
    const auto decoded = catalog::decode(change);
    return decoded ? result<void>{} : fail(decoded.error());
  }

  [[nodiscard]] const replication::durable_meta& decoded_meta() const noexcept { return meta_; }
  [[nodiscard]] result<catalog::state> take_state() { return loader_.finish(); }

 private:
  replication::durable_meta meta_;
  catalog::loader loader_;
};

}  // namespace muster::grid::registry
