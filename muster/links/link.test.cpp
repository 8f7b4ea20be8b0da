#include <gtest/gtest.h>

#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/links/receiver.hpp"
#include "muster/links/sender.hpp"

namespace muster::links {
namespace {

using namespace std::chrono_literals;
using role = ordering::role;
using numbers = std::vector<std::uint64_t>;

constexpr std::size_t large_bytes = 100'000;
constexpr std::uint8_t full = 1;

/// One direction of a link. Each message holds its number, and the test decides what happens to each frame.
struct one_way {
  std::uint64_t add(std::string_view path, std::size_t padding_bytes = 0, const ordering& order = {}) {
    byte_writer content;
    content.u64(++added);
    content.raw(bytes(padding_bytes));
    // Share every second message's buffer, so that the tests cover both ways in which a sender stores a message.
    const auto buffer = std::make_shared<const bytes>(std::move(content).take());
    out.add({.to = {path, 1, "m"}, .content = *buffer, .buffer = added % 2 != 0 ? buffer : nullptr}, order);
    return added;
  }

  /// Encodes what both sides have to send.
  void poll() {
    while (const auto next = out.poll_packet(now)) forward.push_back(encoded(*next));
    if (in.must_acknowledge()) back.push_back(encoded({.epoch = 1, .round = 1, .ack = in.take_ack()}));
    for (const loss& lost : out.take_losses()) {
      batch_reader reader{lost.batch};
      for (std::uint64_t position = 0; const auto entry = reader.next(); ++position) {
        const auto covers = [&](const refusal& run) { return position - run.first < run.count; };
        if (lost.refusals.empty()) unsure.push_back(number_of(*entry));
        if (std::ranges::any_of(lost.refusals, covers)) reported.push_back(number_of(*entry));
      }
    }
  }
  void arrive(const bytes& frame) {
    std::vector<refusal> refusals;
    for (auto batch = in.handle_packet(*decode_packet(frame)); batch; batch = in.handle_delivered(refusals)) {
      refusals.clear();
      batch_reader reader{*batch};
      for (std::uint64_t position = 0; const auto entry = reader.next(); ++position) {
        if (refuses(number_of(*entry))) {
          add_refusal(refusals, position, full);
        } else {
          delivered.push_back(number_of(*entry));
        }
      }
    }
  }
  void acknowledge(const bytes& frame) { out.handle_ack(decode_packet(frame)->ack, now); }
  void tick(duration time = 10ms) {
    now += time;
    in.handle_tick();
    (void)out.handle_tick(now);
  }
  /// Carries all frames, until the sender is idle or the time is over.
  void run(duration limit = 5s) {
    for (const instant end = now + limit; !out.is_idle() && now < end; tick()) {
      for (poll(); !forward.empty() || !back.empty(); poll()) {
        for (const bytes& frame : std::exchange(forward, {})) arrive(frame);
        for (const bytes& frame : std::exchange(back, {})) acknowledge(frame);
      }
    }
  }

  static bytes encoded(const packet& content) {
    byte_writer frame;
    encode(content, frame);
    return std::move(frame).take();
  }
  static std::uint64_t number_of(const batch_reader::entry& entry) { return byte_reader{entry.item.content}.u64(); }

  instant now{1h};
  sender out{/*epoch=*/1, /*timeout=*/30s};
  receiver in{/*batch_bytes_max=*/1'100'000};
  std::function<bool(std::uint64_t)> refuses = [](std::uint64_t) { return false; };
  std::deque<bytes> forward{};
  std::deque<bytes> back{};
  std::uint64_t added{0};
  numbers delivered{};
  numbers reported{};  ///< as refused
  numbers unsure{};
};

/// Takes a random frame, or the first, and loses, repeats or delivers it.
void carry_one(std::deque<bytes>& frames, prng& random, const std::function<void(const bytes&)>& deliver) {
  if (frames.empty()) return;
  const auto chosen =
      frames.begin() + static_cast<std::ptrdiff_t>(random.chance(1, 4) ? random.below(frames.size()) : 0);
  if (!random.chance(1, 8)) deliver(*chosen);
  if (!random.chance(1, 8)) frames.erase(chosen);
}

RC_GTEST_PROP(link, delivers_each_message_once_and_in_order_or_reports_it, (std::uint64_t seed, bool gives_up)) {
  prng random{seed};
  one_way link;
  link.refuses = [](std::uint64_t number) { return number % 7 < 2; };
  std::map<std::uint64_t, std::string> paths;
  for (int step = 0; step < 1000; ++step) {
    switch (random.below(8)) {
      case 0: {
        const std::string path = "/" + std::to_string(random.below(40));
        paths[link.add(path, random.chance(1, 20) ? random.below(large_bytes) : 0)] = path;
        break;
      }
      case 1: link.poll(); break;
      case 2: link.tick(std::chrono::milliseconds{random.below(100)}); break;
      case 3: carry_one(link.back, random, [&](const bytes& frame) { link.acknowledge(frame); }); break;
      case 4: {
        if (gives_up && random.chance(1, 20)) link.out.give_up();
        if (const auto next = link.out.poll_packet(link.now)) link.out.handle_not_sent(*next);
        break;
      }
      default: carry_one(link.forward, random, [&](const bytes& frame) { link.arrive(frame); });
    }
  }
  link.run();
  RC_ASSERT(link.out.is_idle());
  RC_ASSERT(link.out.held_bytes() == 0U);
  RC_ASSERT((gives_up || link.unsure.empty()));
  std::map<std::string, std::uint64_t> last;
  for (const std::uint64_t number : link.delivered) RC_ASSERT(std::exchange(last[paths.at(number)], number) < number);
  for (const auto& [number, path] : paths) {
    const auto count = [wanted = number](const numbers& list) { return std::ranges::count(list, wanted); };
    RC_ASSERT(count(link.reported) + std::max(count(link.delivered), count(link.unsure)) == 1);
  }
}

TEST(link, sends_nothing_twice_while_nothing_is_lost) {
  one_way link;
  for (int i = 0; i < 3; ++i, link.poll()) link.add("/a");
  for (int i = 0; i < 100; ++i, link.poll()) link.tick();  // a slow line
  const auto has_body = [](const bytes& frame) { return decode_packet(frame)->kind != body_kind::none; };
  EXPECT_GT(link.forward.size(), 3U) << "the sender probes";
  for (const bytes& frame : link.forward) link.arrive(frame);
  link.poll();
  for (const bytes& frame : link.back) link.acknowledge(frame);
  link.poll();
  EXPECT_EQ(std::ranges::count_if(link.forward, has_body), 3);
  EXPECT_TRUE(link.out.is_idle());
}

TEST(link, asks_at_once_after_a_lost_connection_but_not_after_each_failed_attempt) {
  one_way link;
  link.add("/a");
  link.poll();
  for (const std::size_t expected_probes : {1U, 0U}) {
    link.forward.clear();
    link.out.handle_connection_lost();
    link.tick();
    link.poll();
    EXPECT_EQ(link.forward.size(), expected_probes);
  }
  link.run();
  EXPECT_EQ(link.delivered, numbers{1});
}

TEST(link, gives_up_after_its_timeout_and_then_carries_new_messages) {
  one_way link;
  link.add("/a");
  link.add("/a", large_bytes);
  link.poll();
  const auto late = std::exchange(link.forward, {});
  link.tick();
  link.tick(30s);
  link.poll();
  EXPECT_EQ(link.unsure, (numbers{1, 2}));
  link.add("/a");
  link.run();
  for (const bytes& frame : late) link.arrive(frame);
  EXPECT_EQ(link.delivered, numbers{3}) << "an old message must not follow a new one";
}

TEST(link, gives_up_if_the_receiver_has_forgotten_it) {
  one_way link;
  link.add("/a");
  link.run();
  link.in = receiver{large_bytes};
  link.add("/a");
  link.run();
  link.add("/a");
  link.run();
  EXPECT_EQ(link.unsure, numbers{2});
  EXPECT_EQ(link.delivered, (numbers{1, 3}));
}

TEST(link, reports_more_refusals_than_one_acknowledgement_holds) {
  one_way link;
  link.refuses = [](std::uint64_t number) { return number % 2 == 0; };
  for (int i = 0; i < 20'000; ++i) link.add("/a");
  link.poll();
  for (const bytes& frame : std::exchange(link.forward, {})) link.arrive(frame);
  link.poll();
  EXPECT_LT(link.back.front().size(), 8'000U);
  link.run(/*limit=*/10ms);
  EXPECT_EQ(link.reported.size(), 10'000U);
}

TEST(link, refuses_a_message_that_is_too_large_for_the_receiver_and_no_other) {
  one_way link;
  link.add("/a", large_bytes);
  link.add("/a");
  link.add("/a", 2'000'000);
  link.add("/a");
  link.run();
  EXPECT_EQ(link.delivered, (numbers{1, 2, 4}));
  EXPECT_EQ(link.reported, numbers{3});
}

TEST(large_message, is_overtaken_only_by_messages_that_cannot_be_for_its_receiver) {
  one_way link;
  const auto large = link.add("/a", large_bytes, {role::plain, 1});
  const auto same_path = link.add("/a", 0, {role::plain, 2});
  const auto answer_of_its_sender = link.add("/ask/1", 0, {role::answer, 1});
  const auto barrier = link.add("", 0, {role::barrier});
  const auto other_answer = link.add("/ask/2", 0, {role::answer, 3});
  const auto other_path = link.add("/b", 0, {role::plain, 4});
  link.run();
  EXPECT_EQ(link.delivered, (numbers{other_answer, other_path, large, same_path, answer_of_its_sender, barrier}));
}

TEST(large_message, stays_in_its_buffer_until_it_is_acknowledged) {
  one_way link;
  const auto buffer = std::make_shared<const bytes>(large_bytes);
  link.out.add({.to = {"/a", 1, "m"}, .content = *buffer, .buffer = buffer}, {});
  EXPECT_EQ(buffer.use_count(), 2);
  EXPECT_GT(link.out.held_bytes(), large_bytes);
  link.run();
  EXPECT_EQ(link.delivered.size(), 1U);
  EXPECT_EQ(buffer.use_count(), 1);
}

TEST(large_message, does_not_keep_a_much_larger_buffer_alive) {
  one_way link;
  const auto buffer = std::make_shared<const bytes>(2 * large_bytes);
  link.out.add({.to = {"/a", 1, "m"}, .content = byte_view{*buffer}.first(large_bytes), .buffer = buffer}, {});
  EXPECT_EQ(buffer.use_count(), 1);
}

TEST(large_message, has_larger_pieces_only_while_the_line_has_proved_fast) {
  one_way link;
  const auto largest_frame_bytes = [&] {
    link.add("/a", large_bytes);
    link.poll();
    const std::size_t out = std::ranges::max(link.forward, {}, std::ranges::size).size();
    link.run();
    return out;
  };
  EXPECT_LT(largest_frame_bytes(), 8'300U);
  link.add("/a", 1'000'000);
  link.run();
  EXPECT_EQ(largest_frame_bytes() / 1024, 32U);
  link.tick(2s);
  EXPECT_LT(largest_frame_bytes(), 8'300U);
}

/// Sends a megabyte over a line of this speed and delay. Returns how long it took, and the most bytes on the line.
std::pair<duration, std::size_t> send_megabyte(std::size_t bytes_per_tick, std::size_t delay_ticks) {
  one_way link;
  link.add("/a", 1'000'000);
  const instant start = link.now;
  std::size_t queued_bytes_max = 0;
  std::deque<std::deque<bytes>> acks(delay_ticks);
  for (std::size_t budget = 0; link.delivered.empty(); link.tick()) {
    link.poll();
    std::size_t queued_bytes = 0;
    for (const bytes& frame : link.forward) queued_bytes += frame.size();
    queued_bytes_max = std::max(queued_bytes_max, queued_bytes);
    for (budget += bytes_per_tick; !link.forward.empty() && link.forward.front().size() <= budget;
         link.forward.pop_front()) {
      budget -= link.forward.front().size();
      link.arrive(link.forward.front());
    }
    if (link.forward.empty()) budget = 0;
    link.poll();
    acks.push_back(std::exchange(link.back, {}));
    for (const bytes& frame : acks.front()) link.acknowledge(frame);
    acks.pop_front();
  }
  return {link.now - start, queued_bytes_max};
}

TEST(large_message, does_not_fill_a_slow_line_but_uses_all_of_it) {
  const auto [time, queued_bytes] = send_megabyte(/*bytes_per_tick=*/1250, /*delay_ticks=*/1);  // 1 Mbit/s
  EXPECT_LT(queued_bytes, 40'000U);
  EXPECT_LT(time, 8500ms);
}

TEST(large_message, does_not_crawl_on_a_long_slow_line) {
  EXPECT_LT(send_megabyte(/*bytes_per_tick=*/2500, /*delay_ticks=*/20).first, 7s);  // 2 Mbit/s
}

TEST(large_message, needs_few_round_trips_on_a_long_fast_line) {
  EXPECT_LT(send_megabyte(/*bytes_per_tick=*/10'000'000, /*delay_ticks=*/10).first, 800ms);
}

}  // namespace
}  // namespace muster::links
