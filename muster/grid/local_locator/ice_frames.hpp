#pragma once

#include <Ice/Current.h>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/base/ice_request.hpp"
#include "muster/base/result.hpp"

/// The server side of Ice's protocol 1.0, as specified on the page "Protocol Messages" of Ice's manual.
namespace muster::grid::local_locator {

inline constexpr std::size_t frame_header_bytes = 14;
/// Ice's default for `Ice.MessageSizeMax`.
inline constexpr std::size_t frame_bytes_max = std::size_t{1} << 20U;

/// A copy of an `ice_request_view` in Ice's types, which can outlive its frame.
struct ice_request {
  std::int32_t id{0};  ///< 0 if the caller wants no reply
  Ice::Identity target{};
  std::string facet{};
  std::string operation{};
  Ice::OperationMode mode{};
  Ice::Context context{};
  bytes params{};  ///< a whole encapsulation
};

struct ice_answer {
  reply_status status{};
  bytes body{};  ///< an encapsulation, the text of an exception, or nothing if the target is missing

  [[nodiscard]] static ice_answer failure(std::string_view text,
                                          reply_status status = reply_status::unknown_exception) {
    return {status, {text.begin(), text.end()}};
  }
};

/// Returns the frame size from a header. Fails with `corrupt` for an invalid header, or a size above `frame_bytes_max`.
[[nodiscard]] result<std::size_t> size_of_frame(byte_view header);
/// Decodes the requests in a complete frame, which may be untrusted. A heartbeat has no requests. Fails with
/// `unavailable` if the client closes the connection, and with `corrupt` for anything that a client must not send.
[[nodiscard]] result<std::vector<ice_request>> read_requests(byte_view frame);
void append_reply(bytes& out, const ice_request& request, const ice_answer& answer);

}  // namespace muster::grid::local_locator
