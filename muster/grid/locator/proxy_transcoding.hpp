#pragma once

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/locator/ice_encoding.hpp"

namespace muster::grid::locator {

/// Reads one proxy in encoding `from` from `in`, and appends it to `out` in encoding `to`.
///
/// In encoding 1.0, a proxy has no fields for its protocol and encoding versions, so both are taken to be 1.0. Each
/// endpoint is an encapsulation that states its own encoding. Endpoints of tcp, ssl, ws, wss and udp are rewritten in
/// encoding `to`. Endpoints of other types are copied unchanged, as the Ice run time does with types that it does not
/// know. A null proxy stays null.
///
/// Fails with `corrupt` if the bytes are not a proxy; `out` is then unchanged.
[[nodiscard]] result<void> transcode_proxy(ice_reader& in, encoding from, encoding to, bytes& out);

}  // namespace muster::grid::locator
