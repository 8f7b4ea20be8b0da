// Fuzzes the proxies and Slice class instances in actor messages. Ice decodes them, within the limits that Muster sets
// on their number, depth and memory.
//
// Within a class instance, Ice 3.7.8 allocates memory for a forged length (see docs/reference/messages.md). So run this
// target with `-fork=1 -ignore_ooms=1 -ignore_crashes=1`, and then replay the saved inputs to find other failures.

#include <Ice/Ice.h>
#include <MusterTest/parts.h>

#include <memory>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/ice/message/message_streams.hpp"
#include "muster/message/test_content.hpp"
#include "tests/support/event_recorder.hpp"

template <>
inline constexpr std::string_view muster::message_name<MusterTest::Door> = "::MusterTest::Door";
template <>
inline constexpr std::string_view muster::message_name<MusterTest::House> = "::MusterTest::House";
template <>
inline constexpr std::string_view muster::message_name<std::shared_ptr<MusterTest::Kept>> = "::MusterTest::Kept";

namespace fuzz_slice_value {
namespace {

using namespace muster;
using message::testing::decode_message;
using message::testing::encode_message;

void run(const std::uint8_t* data, std::size_t size) {
  static const ice::message_streams streams{{}, std::make_shared<tests::event_recorder>()};
  const byte_view input{data, size};
  if (const auto door = decode_message<MusterTest::Door>(input, /*system=*/nullptr, &streams)) {
    const auto again = decode_message<MusterTest::Door>(encode_message(*door), /*system=*/nullptr, &streams);
    MUSTER_INVARIANT(again && again->name == door->name && again->others.size() == door->others.size(),
                     "a decoded message survives a round trip");
  }
  (void)decode_message<MusterTest::House>(input, /*system=*/nullptr, &streams);
  (void)decode_message<std::shared_ptr<MusterTest::Kept>>(input, /*system=*/nullptr, &streams);
}

const fuzz::target registered{"slice_value", run};

}  // namespace
}  // namespace fuzz_slice_value
