#pragma once

#include "muster/net/framing.hpp"

namespace muster::net {

/// Appends the oneway request that carries a frame, as a connection would send it.
inline void append_request(bytes& out, byte_view frame) {
  const request_head head = head_of_request(frame.size());
  out.insert(out.end(), head.begin(), head.end());
  out.insert(out.end(), frame.begin(), frame.end());
}

}  // namespace muster::net
