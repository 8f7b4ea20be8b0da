#pragma once

#include <memory>

#include "muster/base/bytes.hpp"

namespace Ice {  // NOLINT(readability-identifier-naming): Ice gives the name
class InputStream;
}

namespace muster::message {

/// Port: creates Ice input streams with a communicator, which is needed to read proxies and Slice class instances.
/// `cluster::join` provides one. A reader without it fails on such values.
class ice_streams {
 public:
  ice_streams() = default;
  ice_streams(const ice_streams&) = delete;
  ice_streams& operator=(const ice_streams&) = delete;
  virtual ~ice_streams() = default;

  /// Returns a stream over `content` in encoding 1.1, or null if no communicator is available. The bytes and this
  /// object must outlive the stream. Any thread.
  [[nodiscard]] virtual std::unique_ptr<Ice::InputStream> over(byte_view content) const = 0;
};

}  // namespace muster::message
