// A program written against commit d0d1d53. It uses each name of that commit's reference, and includes no standard
// header of its own. Never edit it: if it fails, the library has broken its promise.

#include "muster/muster.hpp"

namespace receptionist = muster::receptionist;
using namespace std::chrono_literals;

class money {
 public:
  money() = default;
  explicit money(std::uint64_t cents) : cents_{cents} {}
  [[nodiscard]] std::uint64_t cents() const { return cents_; }

 private:
  std::uint64_t cents_{0};
};

template <>
struct muster::codec<money> {
  static void write(const money& value, muster::message::writer& into) { into.u64(value.cents()); }
  static money read(muster::message::reader& from) { return money{from.u64()}; }
};

struct sale {
  static constexpr std::string_view message_name = "shop.sale";
  money price;
  muster::actor_ref<std::uint64_t> reply_to;
};

namespace names {
using muster::actor_context;
using muster::message_name;
using muster::receptionist::any_subscribe_rejected;
using muster::receptionist::subscribe_rejected;
}  // namespace names

namespace {

class till : public muster::actor<sale> {
 public:
  void receive(context& /*self*/, sale sold) override {
    sales_.push_back(sold.price);
    std::uint64_t cents = 0;
    for (const money& price : sales_) cents += price.cents();
    sold.reply_to.tell(cents);
  }

 private:
  std::deque<money> sales_;
};

class silent_log : public muster::event_log {
 public:
  [[nodiscard]] bool wants(muster::severity /*level*/) const noexcept override { return false; }
  void write(const muster::event& /*entry*/) override {}
};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

template <typename Reply, typename Request, typename MakeRequest>
Reply ask(muster::actor_system& system, const muster::actor_ref<Request>& whom, MakeRequest make_request) {
  const muster::duration patience = 60s;
  return system.ask<Reply>(whom, make_request, patience).get().value();
}

muster::result<int> refuse() { return muster::fail(muster::errc::unavailable, "closed until {}", 9); }

void use_actors(muster::actor_system& system, const muster::actor_ref<sale>& counter) {
  const muster::instant start = system.now();
  const muster::any_ref untyped = counter;
  const muster::actor_address address = untyped.address();
  expect(system.resolve<sale>(address).value() == counter && system.now() >= start);

  const muster::error why = refuse().error();
  expect(why.code == muster::errc::unavailable && why.message == "closed until 9");
  try {
    system.spawn<till>("till");
    expect(false);
  } catch (const muster::refused& twice) {
    expect(std::string{twice.what()}.find("till") != std::string::npos);
  }

  std::promise<muster::dead_letter> letter;
  const auto reader = system.spawn<muster::dead_letter>("", [&](auto& self, const muster::dead_letter& dead) {
    letter.set_value(dead);
    self.stop();
  });
  muster::dead_letters& letters = system.dead_letters();
  letters.subscribe(reader);
  const auto closed = system.spawn<int>("", [](int /*number*/) {});
  system.stop(closed);
  muster::conflated_ref<int> updates{closed};
  updates.tell(1);
  expect(letter.get_future().get().to == closed);
}

void use_receptionist(muster::actor_system& system, const receptionist::handle& services,
                      const muster::actor_ref<sale>& counter) {
  const muster::service_key<sale> key{"till"};
  ask<receptionist::registered>(system, services.ref(), [&](auto reply_to) {
    return receptionist::register_{key, counter, reply_to}.while_alive();
  });
  using outcome = std::variant<receptionist::registered, receptionist::register_refused>;
  const auto of_null = ask<outcome>(system, services.ref(), [&](auto reply_to) {
    return receptionist::register_{key, {}, reply_to};
  });
  expect(std::holds_alternative<receptionist::register_refused>(of_null));

  const auto found = ask<muster::listing<sale>>(system, services.ref(), [&](auto reply_to) {
    return receptionist::find{key, reply_to};
  });
  const muster::ref_list<sale> refs = found.refs;
  const muster::any_listing of_all_types = services.lookup(muster::any_key{"till"});
  expect(refs.size() == 1 && refs[0] == counter && of_all_types.entries()[0].type == "shop.sale");

  std::promise<std::size_t> listed;
  const auto follower = system.spawn<muster::listing<sale>>("", [&](auto& self, const muster::listing<sale>& now) {
    services.tell(receptionist::unsubscribe{key, self.self()});
    listed.set_value(now.refs.size());
    self.stop();
  });
  services.tell(receptionist::subscribe{key, follower});
  expect(listed.get_future().get() == 1);

  const muster::group_router<sale> tills{services, key, muster::group_router<sale>::round_robin()};
  tills.tell({money{200}, {}});
  const std::pair<muster::actor_ref<sale>, muster::in_flight> least_busy = tills.pick_least_in_flight();
  expect(ask<std::uint64_t>(system, least_busy.first, [](auto reply_to) { return sale{money{50}, reply_to}; }) == 250);

  ask<receptionist::deregistered>(system, services.ref(), [&](auto reply_to) {
    return receptionist::deregister{key, counter, reply_to};
  });
  expect(services.lookup(key).refs.empty() && services.counters().registered == 1);
}

void use_cluster(muster::actor_system& system, const muster::cluster::node& node) {
  std::promise<muster::cluster::member_news> first_news;
  node.subscribe(system.spawn<muster::cluster::member_news>("", [&](auto& self, muster::cluster::member_news news) {
    first_news.set_value(std::move(news));
    self.stop();
  }));
  const auto news = first_news.get_future().get();
  const muster::cluster::member_snapshot& members = *news.now;
  const std::vector<muster::cluster::member_event> events = news.events;
  expect(members.self == node.self() && events.size() <= 1);
}

}  // namespace

int main() {
  silent_log log;
  const muster::actor_system_options options{.runs_on = muster::os::actor_pool::make({}).value(), .log = &log};
  muster::actor_system system{"shop", options};

  muster::cluster::options more;
  more.membership = muster::membership::options{};
  more.gossip = muster::gossip::options{};
  expect(!muster::os::read_configuration("/nonexistent/shop.conf"));
  expect(!muster::cluster::try_join(system, muster::cluster::join_options{.listen = "no endpoint"}));
  const auto node = muster::cluster::join(system, {.name = "anna", .listen = "tcp -h 127.0.0.1", .more = more});
  const auto services = receptionist::start(system, node, receptionist::options{});
  expect(receptionist::try_start(system, node).value() == services);

  const auto counter = system.spawn<till>(
      muster::spawn_options{.name = "till",
                            .mailbox = muster::mailbox_options{.capacity = 100},
                            .on_failure = muster::supervision{.on_failure = muster::supervision::action::restart}});
  use_actors(system, counter);
  use_receptionist(system, services, counter);
  use_cluster(system, *node);
  expect(system.shutdown(60s).has_value());
  fmt::print("done\n");
}
