#include "muster/net/framing.hpp"

#include <gtest/gtest.h>

#include "muster/net/send_queue.hpp"
#include "muster/net/test_framing.hpp"
#include "tests/support/golden.hpp"

namespace muster::net {
namespace {

bytes joined(const byte_parts& parts) {
  bytes out;
  for (const byte_view part : parts) out.insert(out.end(), part.begin(), part.end());
  return out;
}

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
  queue.handle_written(joined(queue.next_bytes()).size() - 1);
  EXPECT_EQ(joined(queue.next_bytes()).size(), 1U);
  EXPECT_EQ(queue.clear(), 1U);
  EXPECT_TRUE(queue.next_bytes().empty());
}

TEST(framing, a_queue_yields_its_requests_and_the_close_message_however_much_each_write_takes) {
  for (const std::size_t write_bytes : {1U, 7U, 300U, 1'000'000U}) {
    send_queue queue;
    bytes expected;
    for (std::size_t size = 0; size < 300; size += 3) {
      const auto frame = std::make_shared<const bytes>(size, static_cast<std::uint8_t>(size));
      ASSERT_TRUE(queue.push(frame, 1'000'000));
      append_request(expected, *frame);
    }
    queue.push_close();
    expected.insert(expected.end(), close_message().begin(), close_message().end());
    bytes written;
    for (bytes next; !(next = joined(queue.next_bytes())).empty();) {
      next.resize(std::min(next.size(), write_bytes));
      written.insert(written.end(), next.begin(), next.end());
      queue.handle_written(next.size());
    }
    EXPECT_EQ(written, expected) << write_bytes;
    EXPECT_EQ(queue.in_flight_bytes(), 0U);
  }
}

TEST(framing, a_queue_does_not_copy_its_frames) {
  send_queue queue;
  const auto frame = std::make_shared<const bytes>(1000);
  ASSERT_TRUE(queue.push(frame, 4096));
  EXPECT_EQ(queue.next_bytes().back().data(), frame->data());
}

}  // namespace
}  // namespace muster::net
