#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/executor.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/lineage/position.hpp"
#include "muster/grid/registry/state/requester.hpp"

namespace muster::grid::registry {

/// One entry of the log of who changed what (docs/reference/formats.md). Not to be confused with a line of the
/// diagnostic log, `event_log`.
struct audit_record {
  requester caller{};
  std::string_view action{};  ///< a literal, such as "add_object"
  std::string subject{};      ///< what the action applies to, such as the object's identity
  std::string detail{};       ///< such as the object's endpoints
  lineage::serial serial{};   ///< zero unless the request has changed the catalog
  bool is_confirmed{true};    ///< false if it is unknown whether the request took effect
  instant time{};             ///< set by `audit_trail`
};

[[nodiscard]] audit_record audit_record_of(requester caller, const catalog::change& change);

/// A callback that stores a batch of audit records. It runs on the replica's strand.
using audit_sink = std::function<void(std::span<const audit_record>)>;

/// Passes records to the sink in batches, because an extra write for each database commit would slow changes down. The
/// first record after an idle period is not delayed: the next `tick` writes it. Use this class only on the strand.
class audit_trail {
 public:
  /// With an empty sink, nothing is recorded.
  audit_trail(const executor& strand, audit_sink sink) : strand_{strand}, sink_{std::move(sink)} {}

  void add(audit_record record);
  /// Adds the record if the request succeeded or its outcome is unknown. For a refused request it does nothing, so in
  /// that case any thread may call it.
  void add(audit_record record, const result<lineage::serial>& outcome);

  /// Passes the buffered records to the sink if they are due.
  void tick(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return records_.empty() ? instant_never : next_write_; }
  void flush();

 private:
  const executor& strand_;
  audit_sink sink_;
  std::vector<audit_record> records_;
  instant next_write_{};
};

}  // namespace muster::grid::registry
