#pragma once

#include <cstddef>
#include <optional>

#include "muster/base/bytes.hpp"

namespace muster::links {

/// Returns an empty buffer, preferably one that already has about this capacity.
using buffer_source = bytes (*)(std::size_t capacity_bytes);

/// Joins the pieces of a batch in one buffer, in which a large message can then stay until it is decoded.
///
/// To avoid reallocations, it reserves the size that the first piece announces, but only as far as the peer has shown
/// that it sends so much: up to twice the bytes that have arrived, of this batch or of the largest earlier one.
class reassembly {
 public:
  /// `source` supplies the buffer of each batch, and may be null.
  reassembly(std::size_t batch_bytes_max, buffer_source source) noexcept
      : batch_bytes_max_{batch_bytes_max}, source_{source} {}

  /// Appends a piece. Once the batch exceeds `batch_bytes_max`, its pieces are discarded.
  void add(byte_view piece);
  /// Returns the batch, or nothing if it was too large, and begins the next.
  [[nodiscard]] std::optional<bytes> take();

 private:
  std::size_t batch_bytes_max_;
  buffer_source source_;
  std::size_t largest_batch_bytes_{0};
  std::size_t announced_bytes_{0};
  std::size_t arrived_bytes_{0};  // includes the discarded pieces
  bytes buffer_;
};

}  // namespace muster::links
