#pragma once

#include <filesystem>
#include <functional>

#include "muster/base/event.hpp"
#include "muster/grid/node/protocol/envelope.hpp"

namespace muster::grid::node::processes {

/// A small file in which a node, an agent or a replica keeps state, with a header and a checksum (see envelope.hpp).
/// Only one thread may save at a time.
struct state_file {
  std::filesystem::path path;
  envelope::bare_form bare_form{envelope::bare_form::binary};
  /// Returns the id of the grid's database, so that `read` can reject a file of another grid. Returns none if the id is
  /// unknown, or if the content is not tied to a grid.
  std::function<uuid()> database{[] { return uuid{}; }};

  /// Reads and verifies the file. Fails with `not_found` if the file is missing or belongs to another grid, with
  /// `io_error` if the read fails, or with an error of `envelope::open`.
  [[nodiscard]] result<envelope::opened> read() const;
  /// Like `read`, but logs failures other than `not_found`. Only `io_error` is returned; other failures give empty
  /// content.
  [[nodiscard]] result<envelope::opened> load(event_log& log) const;
  /// Replaces the file's content atomically and durably.
  [[nodiscard]] result<void> save(byte_view content) const;
  void remove() const;
};

inline constexpr std::size_t state_file_bytes_max = std::size_t{1} << 30U;

}  // namespace muster::grid::node::processes
