// The bytes of the messages that nodes send for themselves, as they travel between two nodes.

#include <gtest/gtest.h>

#include <future>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"
#include "muster/cluster/test_cluster.hpp"
#include "muster/cluster/wire/link_greeting.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/links/batch.hpp"
#include "muster/links/credit_window.hpp"
#include "muster/links/packet.hpp"
#include "muster/message/inbound.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/message/test_content.hpp"
#include "tests/support/golden.hpp"

namespace muster::message::wire_tests {
namespace {

using namespace std::chrono_literals;
using muster::testing::probe;
using tests::as_hex;
namespace notice = cluster::link_notice;

struct question {
  static constexpr std::string_view message_name = "test.wire.question";
  std::string text{};
  std::vector<std::int32_t> numbers{};
  std::variant<bool, double> choice{};
  actor_ref<std::string> reply_to{};
};

struct quote {
  static constexpr std::string_view message_name = "test.wire.quote";
  using reply = std::int32_t;
  std::string article;
};

struct failure_report {
  static constexpr std::string_view message_name = "test.wire.failure_report";
  error cause;
};

struct nameless {};

class raw_message final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
 public:
  raw_message(std::string_view name, byte_view content) : name_{name}, content_{content} {}
  [[nodiscard]] std::string_view name() const override { return name_; }
  void write(byte_writer& out) const override { out.raw(content_); }

 private:
  std::string_view name_;
  byte_view content_;
};

bytes golden_notice(std::string_view name, std::string_view variant = {}) {
  return tests::golden("link-notices-2").at(fmt::format("{}{}", name, variant));
}

bytes golden_unanswered(const std::string& name) { return tests::golden("unanswered-1").at(name); }

/// The nodes A and B, on a network that keeps the first message of each name.
class tapped_nodes : public ::testing::Test {
 protected:
  struct tapped_message {
    std::string path;
    bytes content;
  };

  tapped_nodes() {
    make_decodable<question>();
    const auto plain = inbound_messages();
    const auto codecs = std::make_shared<cluster::inbound_codecs>(*plain);
    codecs->set_shapes([this, plain](std::string_view name) { return other_shape_.value_or(plain->shape_of(name)); });
    nodes_.codecs = codecs;
    nodes_.network.on_send = [this](const auto&, const auto&, cluster::channel, const bytes& frame) { tap(frame); };
    nodes_.start_all(2);
    nodes_.run(1s);
  }

  /// Returns the first message of this name that has been sent since the last call.
  tapped_message take(std::string_view name) {
    nodes_.run(100ms);
    return std::exchange(on_links_, {}).at(std::string{name});
  }
  void send_from(const std::string& node, const actor_address& to, std::string_view name, const bytes& content) {
    EXPECT_TRUE(nodes_.system(node).kernel()->route()->tell(to, raw_message{name, content}));
    nodes_.run(100ms);
  }
  actor_ref<question> from_a(const any_ref& target) {
    return remote_ref_of<question>(nodes_.system("A").kernel(), target.address());
  }

  /// A `reply_to` that B has received from A.
  template <typename Answer = std::string>
  actor_ref<Answer> owed_answer() {
    return remote_ref_of<Answer>(nodes_.system("B").kernel(),
                                 {nodes_.system("A").node(), "/system/ask/1", actor_incarnation{5}});
  }
  void expect_sent_unanswered(const std::string& golden_name) {
    EXPECT_EQ(as_hex(take("muster.unanswered").content), as_hex(golden_unanswered(golden_name))) << golden_name;
  }
  /// The error of an ask whose receiver keeps the `reply_to` and stops, so that only the notice can end the ask.
  error failure_after(const std::string& golden_name) {
    const probe<question> receiver{nodes_.system("B")};
    auto answer = nodes_.system("A").ask<std::string>(
        from_a(receiver.ref()), [](const auto& reply_to) { return question{.reply_to = reply_to}; }, 1h);
    nodes_.run(100ms);
    nodes_.system("B").stop(receiver.ref());
    nodes_.run(100ms);
    EXPECT_EQ(answer.wait_for(0s), std::future_status::timeout);
    send_from("B", receiver.messages().at(0).reply_to.address(), "muster.unanswered", golden_unanswered(golden_name));
    return answer.wait_for(0s) == std::future_status::ready ? answer.get().error()
                                                            : error{errc::timed_out, "the ask still waits"};
  }

  std::optional<std::string> other_shape_;  ///< if it is set, both nodes take it for the shape of each type
  std::map<std::string, cluster::tell> before_links_;
  std::map<std::string, tapped_message> on_links_;
  cluster::testing::test_cluster nodes_;

 private:
  void tap(const bytes& frame) {
    const auto [header, payload] = cluster::decode_frame(frame).value();
    if (header.layer != cluster::channel::actors) return;
    byte_reader in{payload};
    if (in.u8() != 2) {  // the version of links
      const auto told = std::get<cluster::tell>(cluster::decode_actor_envelope(payload).value().message);
      before_links_.try_emplace(told.name, told);
      return;
    }
    (void)in.size();  // the incarnation of the receiving node
    links::batch_reader batch{links::decode_packet(in.rest()).value().body};
    while (const auto entry = batch.next()) {
      const auto& [to, content, has_credit, record, buffer] = entry->item;
      on_links_.try_emplace(std::string{to.name},
                            tapped_message{std::string{to.path}, {content.begin(), content.end()}});
    }
  }
};

TEST_F(tapped_nodes, offer_and_accept_a_link_with_the_golden_bytes) {
  for (const std::string_view name : {notice::offer, notice::accept}) {
    cluster::tell& told = before_links_.at(std::string{name});
    EXPECT_TRUE(cluster::decode_link_greeting(std::exchange(told.content, {})).is_current);
    const cluster::actor_envelope sent{.to = 3, .sequence = 4, .message = told};
    EXPECT_EQ(as_hex(encode(sent)), as_hex(golden_notice(name)));
    EXPECT_TRUE(cluster::decode_actor_envelope(golden_notice(name)).value() == sent);
  }
}

TEST_F(tapped_nodes, watch_an_actor_with_the_golden_bytes) {
  const probe<question> target{nodes_.system("B"), {.name = "a"}};
  using watcher_message = std::variant<int, terminated>;
  nodes_.system("A")
      .spawn<watcher_message>("watcher",
                              [watched = from_a(target.ref())](auto& self, const watcher_message& received) {
                                if (received.index() == 0) self.watch(watched);
                              })
      .tell(0);
  auto sent = cluster::decode_actor_envelope(take(notice::control).content).value();
  // The simulation has chosen the incarnations.
  sent.to = 3;
  std::get<cluster::watch>(sent.message).target.incarnation = 5;
  EXPECT_EQ(as_hex(encode(sent)), as_hex(golden_notice(notice::control)));
  EXPECT_TRUE(cluster::decode_actor_envelope(golden_notice(notice::control)).value() == sent);
}

TEST_F(tapped_nodes, stop_an_actor_with_the_golden_bytes) {
  for (const auto& [when, variant] : {std::pair{stop_when::drained, ":drained"}, std::pair{stop_when::now, ":now"}}) {
    const probe<question> first{nodes_.system("B")};
    nodes_.system("A").stop(from_a(first.ref()), when);
    EXPECT_EQ(take(notice::stop).content, golden_notice(notice::stop, variant));

    const probe<question> second{nodes_.system("B")};
    send_from("A", second.ref().address(), notice::stop, golden_notice(notice::stop, variant));
    EXPECT_TRUE(second.ref().is_stopped());
    on_links_.clear();
  }
}

TEST_F(tapped_nodes, announce_a_shape_with_the_golden_bytes) {
  const probe<question> receiver{nodes_.system("B")};
  from_a(receiver.ref()).tell({});
  const auto sent = take(notice::shape);
  EXPECT_EQ(as_hex(sent.content), as_hex(golden_notice(notice::shape)));
  EXPECT_EQ(sent.path, "/system/cluster/shapes");
  EXPECT_EQ(receiver.messages().size(), 1U);

  other_shape_ = "{[1][8]}";
  send_from("A", {nodes_.system("B").node(), sent.path, {}}, notice::shape, golden_notice(notice::shape));
  EXPECT_EQ(nodes_.at("B").log.values("message_type_differs", "type"), std::vector<std::string>{"test.wire.question"});
}

TEST(a_mark_and_its_credit, have_the_golden_bytes) {
  for (const auto& [name, sample] : {std::pair{notice::mark, links::progress{1, 2, 300, 0}},
                                     std::pair{notice::credit, links::progress{1, 2, 300, 4}}}) {
    EXPECT_EQ(as_hex(encode(sample)), as_hex(golden_notice(name)));
    EXPECT_EQ(links::decode_progress(golden_notice(name)), sample);
  }
}

TEST(a_late_failure_that_is_reported, has_the_golden_bytes) {
  const notice::late_failure sample{cluster::delivery_failure::stopped, "m", {300}, /*is_reported=*/true};
  EXPECT_EQ(as_hex(encode(sample)), as_hex(golden_notice(notice::undelivered)));
  EXPECT_EQ(notice::decode_late_failure(golden_notice(notice::undelivered)), sample);
}

TEST(a_late_failure_with_a_cause, has_the_golden_bytes) {
  const notice::late_failure sample{cluster::delivery_failure::undecodable, "m", {}, /*is_reported=*/false, "no"};
  const bytes golden = tests::golden("causes-1").at(std::string{notice::undelivered});
  EXPECT_EQ(as_hex(encode(sample)), as_hex(golden));
  EXPECT_EQ(notice::decode_late_failure(golden), sample);
}

TEST_F(tapped_nodes, say_why_an_ask_is_unanswered_with_the_golden_bytes) {
  (void)owed_answer();
  expect_sent_unanswered("dropped");
  {
    const actor_kernel::decoding_scope request_to{"/system/entities/cart/7"};
    (void)owed_answer();
  }
  expect_sent_unanswered("dropped_by_entity");
  owed_answer<nameless>().tell({});
  expect_sent_unanswered("unsendable");
  owed_answer().tell(std::string(2'000'000, 'x'));
  EXPECT_EQ(as_hex(take("muster.unanswered").content), as_hex(tests::golden("causes-1").at("beyond_limit")));
  EXPECT_TRUE(actor_kernel::refs::target(owed_answer())->try_fail_ask({errc::conflict, "no"}));
  expect_sent_unanswered("refused");
  actor_kernel::refs::target(owed_answer())->refuse_call({errc::unavailable, "no"});
  expect_sent_unanswered("refused_before_the_handler");
}

TEST_F(tapped_nodes, fail_an_ask_as_the_golden_bytes_say) {
  EXPECT_EQ(failure_after("dropped").code, errc::unavailable);
  EXPECT_EQ(failure_after("dropped_by_entity").code, errc::unavailable);
  EXPECT_EQ(failure_after("unsendable").code, errc::unsupported);
  EXPECT_EQ(failure_after("beyond_limit").code, errc::limit_exceeded);
  const error of_handler = failure_after("refused");
  EXPECT_EQ(of_handler, (error{errc::conflict, "no"}));
  EXPECT_FALSE(is_safe_to_repeat(of_handler));
  const error before_handler = failure_after("refused_before_the_handler");
  EXPECT_EQ(before_handler, (error{errc::unavailable, "no"}));
  EXPECT_TRUE(is_safe_to_repeat(before_handler));
}

TEST(a_call, ends_with_the_time_for_which_its_caller_waits) {
  using call = actor_kernel::call<quote>;
  const bytes golden = tests::golden("requests-2").at("quote_call");
  const instant start{1s};
  EXPECT_EQ(as_hex(testing::encode_message(call{{"tea"}, {}, {start, start + 300ns}})), as_hex(golden));

  const instant arrival{7s};
  const actor_kernel::decoding_scope scope{"/user/a", /*address=*/nullptr, /*receiver=*/nullptr, arrival};
  const call received = testing::decode_message<call>(golden).value();
  EXPECT_EQ(received.content.article, "tea");
  EXPECT_EQ(received.time.deadline, arrival + 300ns);
  const bytes without_time = tests::golden("requests-1").at("quote_call");
  EXPECT_EQ(testing::decode_message<call>(without_time).value().time.deadline, instant_never);
}

TEST(a_reply, ends_with_the_time_for_which_its_request_has_waited) {
  using reply = actor_kernel::call_reply<quote>;
  const bytes golden = tests::golden("requests-3").at("queued_reply");
  EXPECT_EQ(as_hex(testing::encode_message(reply{7, 2ms})), as_hex(golden));
  EXPECT_EQ(testing::decode_message<reply>(golden).value().queued_time, 2ms);
}

TEST(an_error_in_a_message, is_its_code_and_its_text) {
  const bytes golden = tests::golden("requests-2").at("error");
  const failure_report sent{{errc::conflict, "no", /*has_reached_no_handler=*/true}};
  EXPECT_EQ(as_hex(testing::encode_message(sent)), as_hex(golden));
  const error received = testing::decode_message<failure_report>(golden).value().cause;
  EXPECT_EQ(received, sent.cause);
  EXPECT_FALSE(is_safe_to_repeat(received));
}

}  // namespace
}  // namespace muster::message::wire_tests
