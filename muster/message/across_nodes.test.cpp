// Tests messages between actors on two nodes of a cluster, without hand-written codecs.

#if __has_include(<MusterTest/parts.h>)  // a build of the library alone has no Ice
#include <MusterTest/parts.h>
#else
#include "muster/message/ice_streams.hpp"
class Ice::InputStream {};
#endif
#include <gtest/gtest.h>

#include <functional>
#include <future>
#include <memory>

#include "muster/actor/test_system.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/node.hpp"
#include "muster/cluster/test_transport.hpp"
#include "muster/message/inbound.hpp"
#include "muster/message/remote_actor.hpp"

namespace muster::message::testing {
namespace {

using namespace std::chrono_literals;
using muster::testing::manual_executor;
using muster::testing::probe;
using muster::testing::recording_log;

struct credit {
  static constexpr std::string_view message_name = "across.credit";
  std::int32_t amount{0};
};
struct query {
  static constexpr std::string_view message_name = "across.query";
  actor_ref<std::int32_t> reply_to;
};
using account_message = std::variant<credit, query>;

struct parcel {
  static constexpr std::string_view message_name = "across.parcel";
  std::string label;
  actor_ref<credit> payee;
  any_ref sender;
  actor_ref<parcel> recipient;
};
struct choice {
  static constexpr std::string_view message_name = "across.choice";
  actor_ref<std::variant<std::int32_t, std::string>> reply_to;
};
struct unsendable {
  int x{0};
};

/// Has the message name of `credit`, but different members.
struct forged {
  static constexpr std::string_view message_name = "across.credit";
  std::string text;
};
/// Has the message name of `query`, but its `reply_to` has another type.
struct forged_query {
  static constexpr std::string_view message_name = "across.query";
  actor_ref<std::string> reply_to;
};
/// Is never passed to `make_decodable`, so no node can decode it.
struct unheard_of {
  static constexpr std::string_view message_name = "across.unheard_of";
};

/// Decoding an instance of a Slice class needs an Ice input stream. This fake counts the requests for one. It returns
/// null, so the decoding fails.
class counting_streams final : public ice_streams {
 public:
  [[nodiscard]] std::unique_ptr<Ice::InputStream> make_stream(byte_view) const override {
    ++request_count;
    return nullptr;
  }
  mutable int request_count{0};
};

/// Lets this process decode these types, as a `service_key` would. It is enough to instantiate `make_decodable`.
[[maybe_unused]] void never_called() {
  make_decodable<account_message>();
  make_decodable<parcel>();
  make_decodable<choice>();
}

class two_nodes : public ::testing::Test {
 protected:
  struct process {
    process(const std::string& name, two_nodes& fixture)
        : system{name, {.runs_on = fixture.executor_, .log = &log, .shutdown_timeout = 10s}} {
      cluster::options settings;
      settings.name = name;
      settings.cluster = "shop";
      settings.seeds = {"at-a"};
      node = cluster::join(system, settings,
                           {.over = fixture.network_.make_transport("at-" + name, name),
                            .codecs = inbound_messages(fixture.streams_),
                            .wall_clock_ms = 1'000'000,
                            .seed = 5});
    }
    [[nodiscard]] std::uint64_t dead_letter_count(dead_letter_reason reason) {
      return system.dead_letters().count(reason);
    }

    recording_log log;
    actor_system system;
    std::shared_ptr<cluster::node> node;
  };

  two_nodes() {
    EXPECT_TRUE(
        run_until([&] { return a_.node->members()->members.size() == 2 && b_.node->members()->members.size() == 2; }));
  }

  bool run_until(const std::function<bool()>& done) { return executor_->run_until(done, executor_->now() + 20s); }
  template <typename T>
  bool becomes_ready(std::future<T>& future) {
    return run_until([&] { return future.wait_for(0s) == std::future_status::ready; });
  }
  /// Returns a ref through which node A reaches an actor on node B.
  template <typename M>
  actor_ref<M> remote_to(const any_ref& target) {
    return remote_ref_of<M>(a_.system.kernel(), target.address());
  }
  actor_ref<account_message> start_account() {
    return b_.system.spawn<account_message>("account", [this](const account_message& message) {
      if (const auto* deposit = std::get_if<credit>(&message)) balance_ += deposit->amount;
      if (const auto* request = std::get_if<query>(&message)) request->reply_to.tell(balance_);
    });
  }

  std::shared_ptr<counting_streams> streams_{std::make_shared<counting_streams>()};
  std::shared_ptr<manual_executor> executor_{std::make_shared<manual_executor>(/*seed=*/3)};
  cluster::testing::memory_network network_{executor_, /*seed=*/3};
  process a_{"a", *this};
  process b_{"b", *this};
  std::int32_t balance_{0};
};

TEST_F(two_nodes, ask_each_other) {
  const auto account = remote_to<account_message>(start_account());
  account.tell(credit{30});
  const actor_ref<credit> payments = account;
  payments.tell(credit{12});
  auto answer = a_.system.ask<std::int32_t>(
      account, [](auto reply_to) { return query{reply_to}; }, 5s);
  ASSERT_TRUE(becomes_ready(answer));
  EXPECT_EQ(answer.get(), result<std::int32_t>{42});
}

TEST_F(two_nodes, need_two_frames_for_an_ask) {
  const auto account = remote_to<account_message>(start_account());
  (void)executor_->run_until([] { return false; }, executor_->now() + 1s);
  std::size_t frames = 0;
  network_.on_send = [&](const auto&, const auto&, cluster::channel kind, const bytes&) {
    frames += kind == cluster::channel::actors ? 1U : 0U;
  };
  for (int i = 0; i < 4; ++i) {
    auto answer = a_.system.ask<std::int32_t>(
        account, [](auto reply_to) { return query{reply_to}; }, 5s);
    ASSERT_TRUE(becomes_ready(answer));
  }
  network_.on_send = {};
  EXPECT_EQ(frames, 8U);
}

TEST_F(two_nodes, fail_an_ask_at_once_if_its_receiver_drops_it_and_stops_or_if_the_answer_is_too_large) {
  const auto stops = b_.system.spawn<choice>("stops", [](auto& self, const choice&) { self.stop(); });
  const auto talks = b_.system.spawn<choice>(
      "talks", [](const choice& received) { received.reply_to.tell(std::string(2'000'000, 'x')); });
  for (const auto& [target, code] : {std::pair{stops, errc::unavailable}, std::pair{talks, errc::limit_exceeded}}) {
    auto reply = a_.system.ask<std::variant<std::int32_t, std::string>>(
        remote_to<choice>(target), [](auto reply_to) { return choice{reply_to}; }, 1h);
    ASSERT_TRUE(becomes_ready(reply));
    EXPECT_EQ(reply.get().error().code, code);
  }
}

TEST_F(two_nodes, answer_with_one_of_several_messages) {
  const auto chooser =
      b_.system.spawn<choice>("chooser", [](const choice& received) { received.reply_to.tell(std::string{"both"}); });
  using answer = std::variant<std::int32_t, std::string>;
  auto reply = a_.system.ask<answer>(
      remote_to<choice>(chooser), [](auto reply_to) { return choice{reply_to}; }, 5s);
  ASSERT_TRUE(becomes_ready(reply));
  EXPECT_EQ(reply.get(), result<answer>{std::string{"both"}});
}

TEST_F(two_nodes, send_refs_that_can_be_told_watched_and_compared) {
  probe<parcel> receiver{b_.system, {.name = "receiver"}};
  probe<credit> payee{a_.system, {.name = "payee"}};
  probe<parcel> sender{a_.system, {.name = "sender"}};
  remote_to<parcel>(receiver.ref()).tell({"x", payee.ref(), sender.ref(), remote_to<parcel>(receiver.ref())});
  ASSERT_TRUE(run_until([&] { return !receiver.messages().empty(); }));
  const parcel received = receiver.messages().front();
  EXPECT_EQ(received.label, "x");
  EXPECT_EQ(received.payee.address(), payee.ref().address());
  EXPECT_TRUE(received.payee.is_remote());
  EXPECT_EQ(received.sender.address(), sender.ref().address());
  EXPECT_EQ(received.recipient, receiver.ref()) << "a ref sent back to its own node resolves to the local actor";
  EXPECT_FALSE(received.recipient.is_remote());
  received.payee.tell({7});
  EXPECT_TRUE(run_until([&] { return !payee.messages().empty(); }));
  EXPECT_EQ(payee.messages().front().amount, 7);

  const auto has_terminated = std::make_shared<bool>(false);
  b_.system
      .spawn<std::variant<int, terminated>>(
          "w",
          [target = received.sender, has_terminated](auto& self, const std::variant<int, terminated>& message) {
            if (message.index() == 0) self.watch(target);
            *has_terminated = message.index() == 1;
          })
      .tell(0);  // any int makes this actor watch `target`
  executor_->run();
  a_.system.stop(sender.ref());
  EXPECT_TRUE(run_until([&] { return *has_terminated; }));
}

TEST_F(two_nodes, transmit_null_refs) {
  probe<parcel> receiver{b_.system, {.name = "receiver"}};
  remote_to<parcel>(receiver.ref()).tell({"nobody", {}, {}, {}});
  ASSERT_TRUE(run_until([&] { return !receiver.messages().empty(); }));
  EXPECT_FALSE(receiver.messages().front().payee);
  EXPECT_FALSE(receiver.messages().front().sender);
}

TEST_F(two_nodes, do_not_send_unsendable_messages) {
  probe<std::variant<credit, unsendable>> receiver{b_.system, {.name = "receiver"}};
  const auto remote_receiver = remote_to<std::variant<credit, unsendable>>(receiver.ref());
  remote_receiver.tell(unsendable{});
  EXPECT_EQ(a_.dead_letter_count(dead_letter_reason::unsendable), 1U);
  const auto outcome = remote_receiver.try_tell(unsendable{});
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, errc::unsupported);
  EXPECT_NE(outcome.error().message.find("message_name"), std::string::npos) << outcome.error().message;
  remote_receiver.tell(credit{1});
  EXPECT_TRUE(run_until([&] { return receiver.messages().size() == 1; })) << "the sendable alternative still arrives";
}

TEST_F(two_nodes, drop_malformed_messages_and_notify_the_sender) {
  const auto account = start_account();
  remote_to<forged>(account).tell({""});  // node B reads it as a `credit`, and finds too few bytes for `amount`
  ASSERT_TRUE(run_until([&] { return a_.dead_letter_count(dead_letter_reason::unhandled) == 1; }));
  remote_to<unheard_of>(account).tell({});
  ASSERT_TRUE(run_until([&] { return a_.dead_letter_count(dead_letter_reason::unhandled) == 2; }));
  remote_to<parcel>(account).tell({});
  ASSERT_TRUE(run_until([&] { return a_.dead_letter_count(dead_letter_reason::unhandled) == 3; }))
      << "this actor does not accept parcels";
  std::uint64_t undelivered = 0;
  b_.node->inspect([&](const cluster::node_core& core) { undelivered = core.actors().counters().undelivered; });
  executor_->run();
  EXPECT_EQ(undelivered, 3U);
  account.tell(credit{5});
  executor_->run();
  EXPECT_EQ(balance_, 5) << "the actor still works";
}

#if __has_include(<MusterTest/parts.h>)
struct with_instance {
  static constexpr std::string_view message_name = "across.with_instance";
  std::shared_ptr<MusterTest::Room> room;
};

TEST_F(two_nodes, read_class_instances_with_the_configured_streams) {
  make_decodable<with_instance>();
  probe<with_instance> receiver{b_.system, {.name = "receiver"}};
  remote_to<with_instance>(receiver.ref()).tell({std::make_shared<MusterTest::Room>()});
  ASSERT_TRUE(run_until([&] { return a_.dead_letter_count(dead_letter_reason::unhandled) == 1; }))
      << "`counting_streams` gives node B no stream, so B should fail to decode the message";
  EXPECT_EQ(streams_->request_count, 1);
  EXPECT_TRUE(receiver.messages().empty());
}
#endif

TEST_F(two_nodes, reject_a_ref_with_the_wrong_message_type) {
  const auto account = start_account();
  // `reply_to` claims that the account on node B accepts strings, which it does not.
  remote_to<forged_query>(account).tell({remote_to<std::string>(account)});
  EXPECT_TRUE(run_until([&] { return a_.dead_letter_count(dead_letter_reason::unhandled) == 1; }));
}

TEST(inbound_messages_of_a_process, are_registered_during_static_initialisation) {
  for (const auto* const name : {"across.credit", "across.query", "across.parcel", "across.choice", "int", "string"}) {
    EXPECT_NE(find_inbound(name), nullptr) << name;
  }
  EXPECT_EQ(find_inbound("across.unheard_of"), nullptr);
}

TEST(inbound_messages_of_a_process, report_two_types_that_share_a_name_and_decode_neither) {
  // The table belongs to the process, so only a child may spoil it.
  const auto add_rival = [] {
    add_inbound({message_name<forged>, actor_kernel::compiler_name<forged>(), &decode_and_deliver<forged>});
    fmt::print(stderr, "{}", check_message_names().error().message);
    std::_Exit(find_inbound("across.credit") == nullptr ? 0 : 1);
  };
  EXPECT_TRUE(check_message_names());
  EXPECT_EXIT(add_rival(), ::testing::ExitedWithCode(0),
              "two message types have the name 'across.credit'.*credit.*forged");
}

}  // namespace
}  // namespace muster::message::testing
