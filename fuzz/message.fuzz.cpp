// Fuzzes the contents of actor messages, as they arrive from other nodes.

#include <Ice/Proxy.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "fuzz/target.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/base/invariant.hpp"
#include "muster/message/inbound.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/message/test_content.hpp"
#include "muster/message/test_sample.hpp"
#include "muster/placement/proxy_messages.hpp"
#include "muster/placement/status.hpp"

namespace fuzz_message {
namespace {

using muster::message::testing::decode_message;
using muster::message::testing::encode_message;
using muster::message::testing::sample;

struct nested_message {
  static constexpr std::string_view message_name = "fuzz.letter";
  muster::actor_ref<std::int32_t> reply_to;
  muster::any_ref subject;
  std::vector<sample> samples;
};

/// Creating a proxy needs an Ice communicator, and this fuzzer has none. So only lists of null proxies decode.
struct proxy_list {
  static constexpr std::string_view message_name = "fuzz.cards";
  std::vector<std::shared_ptr<Ice::ObjectPrx>> proxies;
};

void run(const std::uint8_t* data, std::size_t size) {
  static muster::testing::test_system env{"fuzz"};
  const auto decoded = decode_message<nested_message>({data, size}, &env.system);
  if (decoded) {
    const auto round_trip = decode_message<nested_message>(encode_message(*decoded), &env.system);
    MUSTER_INVARIANT(round_trip.has_value(), "a decoded message survives a round trip");
    MUSTER_INVARIANT(round_trip->reply_to == decoded->reply_to && round_trip->subject == decoded->subject,
                     "refs stay the same");
  }
  // Also decode a `sample` alone, so that its decoder gets inputs that are too short for a `nested_message`.
  (void)decode_message<sample>({data, size});
  (void)decode_message<muster::placement::status>({data, size});
  (void)decode_message<muster::placement::proxy_request>({data, size});
  (void)decode_message<muster::placement::proxy_status>({data, size});
  if (const auto list = decode_message<proxy_list>({data, size})) {
    for (const auto& proxy : list->proxies) {
      MUSTER_INVARIANT(proxy == nullptr, "without a communicator only null proxies decode");
    }
  }
}

const fuzz::target registered{"message", run};

}  // namespace
}  // namespace fuzz_message
