#pragma once

#include <memory>

#include "muster/base/bytes.hpp"

namespace Ice {     // NOLINT(readability-identifier-naming): this is Ice's namespace
class InputStream;  // NOLINT(readability-identifier-naming)
}

namespace muster::message {

/// Creates Ice input streams that have a communicator. Without such streams, a `message::reader` fails on proxies and
/// Slice class instances. `cluster::join` provides an implementation.
class ice_streams {
 public:
  ice_streams() = default;
  ice_streams(const ice_streams&) = delete;
  ice_streams& operator=(const ice_streams&) = delete;
  virtual ~ice_streams() = default;

  /// Returns a stream over `content` in Ice's encoding 1.1, or null if no communicator is available. The bytes and this
  /// object must outlive the stream. Any thread may call this function.
  [[nodiscard]] virtual std::unique_ptr<Ice::InputStream> make_stream(byte_view content) const = 0;
};

}  // namespace muster::message
