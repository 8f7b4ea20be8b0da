#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/node/processes/directory.hpp"

namespace muster::grid::node::processes {

/// The directory in which a node keeps the data of removed servers and IceBox services for a while. Each entry is named
/// `<time of the removal>-<label>`. Entries with other names are left alone. This class deletes nothing.
///
/// The time is the node's *running time* in milliseconds, which continues across restarts through the file `.clock`.
/// The wall clock is not used, because a wrong one would make all data expire at once.
///
/// Any thread may call it, but only one at a time may call `store_clock`.
class removed_data {
 public:
  struct entry {
    std::chrono::milliseconds removed_at;  ///< the node's running time
    std::string name;

    friend auto operator<=>(const entry&, const entry&) = default;
  };

  /// `folder` must outlive this object.
  removed_data(const directory& folder, std::chrono::seconds kept_time, instant now);

  /// Moves the entry `name` of `parent` here, and returns its new path. After a failure it is still in `parent`.
  [[nodiscard]] result<std::string> keep(const directory& parent, const std::string& name, const std::string& label,
                                         instant now) const;
  /// The entries, oldest first.
  [[nodiscard]] std::vector<entry> list() const;
  [[nodiscard]] bool has_expired(const entry& kept, instant now) const;
  /// Stores the running time, so that the entries keep their age after a restart. A failure only makes them younger.
  void store_clock(instant now) const;

 private:
  [[nodiscard]] std::chrono::milliseconds running_time(instant now) const;

  const directory& folder_;
  const std::chrono::seconds kept_time_;
  const instant opened_at_;
  std::chrono::milliseconds earlier_running_time_;
};

/// Whether a disk is so full that removed data must make room.
[[nodiscard]] bool is_short_of_space(std::uintmax_t available_bytes, std::uintmax_t capacity_bytes);

}  // namespace muster::grid::node::processes
