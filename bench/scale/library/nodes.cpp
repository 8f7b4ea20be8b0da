#include "bench/scale/library/nodes.hpp"

#include <stdexcept>

namespace muster::bench::scale {

node& start_node(cluster::join_options settings) {
  constexpr std::size_t subscribers_max = 1'000'000;
  const auto limits =
      receptionist::options{}.max_subscribers_per_key(subscribers_max).max_subscribers_total(subscribers_max);
  return *new node{std::move(settings), {.log = nullptr, .receptionist = limits}};
}

node& join_node(const node& seed) {
  node& joined = start_node({.seeds = {seed.address()}});
  await_state([&] { return joined.receptionist().lookup(jobs).is_complete(); });
  return joined;
}

void shut_down(node& home) { checked(home.system().shutdown(std::chrono::seconds{50})); }

std::vector<actor_ref<job>> spawn_workers(node& home, std::size_t count) {
  std::vector<actor_ref<job>> refs;
  events.await(count, [&] {
    while (refs.size() < count) refs.emplace_back(home.spawn<worker>("")).tell({});
  });
  return refs;
}

std::vector<actor_ref<job>> offer_workers(node& home, std::size_t count) {
  const std::size_t goal = listed_count(home) + count;
  auto refs = spawn_workers(home, count);
  for (const auto& ref : refs) home.offer(jobs, ref);
  await_listed(home, goal);
  return refs;
}

void spawn_watchers(node& home, const any_ref& target, std::size_t count) {
  const step watch{[&](step::context& self) {
    self.watch(target);
    events.count();
  }};
  events.await(count, [&] {
    for (std::size_t i = 0; i < count; ++i) home.spawn<puppet>("").tell(watch);
  });
}

actor_ref<listing<job>> spawn_listing_counter(node& home) {
  return home.spawn<listing<job>>("", [](const listing<job>&) { events.count(); });
}

actor_ref<query> spawn_full_actor(node& home) {
  const auto ref = home.spawn<sleeper>({.mailbox = {.capacity = 1}});
  events.await(1, [&] { (void)home.system().ask(ref, query{}, distant); });
  (void)home.system().ask(ref, query{}, distant);
  return ref;
}

std::size_t listed_count(const node& reader, const any_key& key) { return reader.receptionist().lookup(key).size(); }

void await_listed(const node& reader, std::size_t count, const any_key& key) {
  await_state([&] { return listed_count(reader, key) == count; });
}

void check_rejected(const result<int>& answer) {
  if (answer) throw std::runtime_error{"an actor with a full mailbox has answered"};
  if (answer.error().code != errc::limit_exceeded) throw refused{answer.error()};
}

void key_changer::change() {
  const auto to = home_.receptionist().ref();
  is_registered_ = !is_registered_;
  if (is_registered_) {
    const auto request = [&](auto reply_to) { return receptionist::register_{jobs, subject_, reply_to}; };
    checked(home_.system().ask<receptionist::registered>(to, request, distant).get());
  } else {
    const auto request = [&](auto reply_to) { return receptionist::deregister{jobs, subject_, reply_to}; };
    checked(home_.system().ask<receptionist::deregistered>(to, request, distant).get());
  }
}

}  // namespace muster::bench::scale
