// One frame that a program sends to the local locator. The target supplies the header's size.

#include "fuzz/target.hpp"
#include "muster/grid/local_locator/ice_frames.hpp"

#include <boost/endian/conversion.hpp>

#include "muster/base/invariant.hpp"

namespace fuzz_ice_frame {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster::grid::local_locator;
  if (size < frame_header_bytes) return;
  muster::bytes frame{data, data + size};
  boost::endian::store_little_u32(&frame[frame_header_bytes - 4], static_cast<std::uint32_t>(size));
  if (!size_of_frame(frame)) return;
  for (const auto& request : read_requests(frame).value_or(std::vector<ice_request>{})) {
    muster::bytes reply;
    append_reply(reply, request, {muster::reply_status::no_object});
    MUSTER_INVARIANT(size_of_frame(reply) == reply.size(), "a reply is a whole frame");
  }
}

const fuzz::target registered{"ice_frame", run};

}  // namespace
}  // namespace fuzz_ice_frame
