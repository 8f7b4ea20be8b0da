#include "muster/net/framing.hpp"

#include <gtest/gtest.h>

#include "muster/net/send_queue.hpp"
#include "tests/support/golden.hpp"

namespace muster::net {
namespace {

TEST(framing, has_the_bytes_of_the_release) {
  const auto released = tests::golden("framing-1");
  EXPECT_EQ(tests::as_hex(validate_message()), tests::as_hex(released.at("validate")));
  EXPECT_EQ(tests::as_hex(close_message()), tests::as_hex(released.at("close")));
  const bytes frame(89, 7);
  bytes request;
  append_request(request, frame);
  EXPECT_EQ(tests::as_hex(request), tests::as_hex(released.at("request_head")) + ' ' + tests::as_hex(frame));
}

TEST(framing, decodes_input_that_is_split_anywhere) {
  const decoded_messages sent{{bytes{}, bytes(254, 255), bytes(255, 1)}, 1, true};
  bytes input{validate_message().begin(), validate_message().end()};
  for (const bytes& frame : sent.frames) append_request(input, frame);
  input.insert(input.end(), close_message().begin(), close_message().end());
  for (std::size_t split = 0; split <= input.size(); ++split) {
    message_decoder decoder{255};
    decoded_messages received;
    ASSERT_TRUE(decoder.decode(byte_view{input}.first(split), received));
    ASSERT_TRUE(decoder.decode(byte_view{input}.subspan(split), received));
    ASSERT_TRUE(received == sent && !decoder.is_within_message()) << split;
  }
}

TEST(framing, takes_no_frame_from_a_request_with_a_wrong_byte_before_its_frame) {
  // Another request id makes a twoway call, and another name a call that a oneway client may make without effect.
  const auto is_in_id = [](std::size_t offset) { return offset >= 14 && offset < 18; };
  const auto is_in_name = [](std::size_t offset) {
    return (offset >= 19 && offset < 23) || (offset >= 26 && offset < 33);
  };
  for (std::size_t offset = 0; offset < request_bytes(0); ++offset) {
    if (is_in_id(offset)) continue;
    bytes input;
    append_request(input, bytes(5));
    input[offset] ^= 2;
    decoded_messages received;
    EXPECT_EQ(message_decoder{5}.decode(input, received).has_value(), is_in_name(offset)) << offset;
    EXPECT_TRUE(received.frames.empty()) << offset;
  }
}

TEST(framing, a_frame_is_unsent_until_its_last_byte_is_written) {
  send_queue queue;
  const auto second = std::make_shared<const bytes>(20);
  ASSERT_TRUE(queue.push(std::make_shared<const bytes>(10), 4096) && queue.push(second, 4096));
  queue.handle_written(queue.next_bytes().size() - 1);
  EXPECT_EQ(queue.next_bytes().size(), 1U);
  EXPECT_EQ(queue.take_unsent(), std::deque{second});
  EXPECT_TRUE(queue.next_bytes().empty());
}

}  // namespace
}  // namespace muster::net
