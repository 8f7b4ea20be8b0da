// Routers and topics on one node.
#include <stdexcept>

#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"
#include "muster/routing/topic.hpp"

namespace muster::bench::scale {
namespace {

using job_router = group_router<job>;

void measure_choices(const meter& rows, node& home) {
  const job message{"user-4711"};
  const auto choose = [&](std::string_view label, const job_router& chooser, growth expected = growth::constant) {
    rows.repeated(label, [&] { (void)chooser.pick(message); }, expected);
  };
  const auto service = home.service(jobs);
  const auto user_of = [](const job& sent) { return std::string_view{sent.user}; };
  choose("choose by round robin", service);
  choose("choose at random", {home.receptionist(), jobs, job_router::random(1)});
  // Rendezvous hashing ranks every actor.
  choose("choose with by_hash", {home.receptionist(), jobs, job_router::by_hash(user_of)}, growth::linear);
  choose("choose with prefers_local", home.service(jobs, {.prefers_local = true}));
  rows.repeated("choose the least in flight", [&] { (void)service.pick_least_in_flight(); });
}

void measure_routers(const meter& rows, std::size_t size) {
  node& home = start_node();
  offer_workers(home, size);
  measure_choices(rows, home);
  const auto service = home.service(jobs);
  std::vector<in_flight> requests;
  while (requests.size() < size) requests.push_back(service.pick_least_in_flight().second);
  rows.repeated("choose the least in flight while all are busy", [&] { (void)service.pick_least_in_flight(); });
  rows.repeated("broadcast", [&] { events.await(size, [&] { service.broadcast({}); }); }, growth::linear);
}

void measure_backoff(const meter& rows, std::size_t size) {
  node& home = start_node();
  offer_workers(home, size);
  const auto failing = home.offer(jobs, {.on_failure = {.backoff = distant}},
                                  [](const job&) { throw std::runtime_error{"the database is down"}; });
  failing.tell({});
  await_listed(home, size + 1);
  await_state([&] { return receptionist::backoffs_of(*home.system().kernel()).contains(failing); });
  measure_choices(rows, home);
}

void measure_full_service(const meter& rows, std::size_t size) {
  node& home = start_node();
  for (std::size_t i = 0; i < size; ++i) home.offer(queries, spawn_full_actor(home));
  await_listed(home, size, queries);
  const auto ask = [&] { check_rejected(home.service(queries).ask(query{}, distant).get()); };
  rows.repeated("an ask that no actor takes", ask, growth::linear);
}

void measure_stale_service(const meter& rows, std::size_t size) {
  node& home = start_node();
  std::vector<actor_ref<query>> refs;
  while (refs.size() <= size) refs.push_back(home.spawn<query>("", [](query) { return 1; }));
  // Without `while_alive`, the registrations outlast their actors.
  for (const auto& ref : refs) home.receptionist().tell(receptionist::register_{queries, ref});
  await_listed(home, refs.size(), queries);
  const auto ask = [&] { checked(home.service(queries).ask(query{}, distant).get()); };
  rows.repeated("an ask while all actors run", ask);
  refs.pop_back();
  for (const auto& ref : refs) home.system().stop(ref);
  await_state([&] { return std::ranges::all_of(refs, [](const auto& ref) { return ref.is_stopped(); }); });
  rows.repeated("an ask when all but one have stopped", ask, growth::linear);
}

void measure_topics(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto refs = spawn_workers(home, size);
  const topic<job> news{home, "news"};
  rows.each("subscribe to one topic", size, [&] {
    for (const auto& ref : refs) checked(news.subscribe(ref));
  });
  rows.repeated("publish to all", [&] { events.await(size, [&] { news.publish({}); }); }, growth::linear);
  const auto room = [&](std::size_t number) { return topic<job>{home, fmt::format("room-{}", number)}; };
  rows.each("subscribe to a new topic", size, [&] {
    for (std::size_t i = 0; i < size; ++i) checked(room(i).subscribe(refs[i]));
    await_state([&] { return room(size - 1).node_count() == 1; });
  });
  rows.each("publish to one of N topics", size, [&] {
    events.await(size, [&] {
      for (std::size_t i = 0; i < size; ++i) room(i).publish({});
    });
  });
  rows.each("stop a subscriber", size, [&] {
    for (const auto& ref : refs) home.system().stop(ref);
    await_state([&] { return news.node_count() == 0; });
  });
}

}  // namespace

std::vector<feature> routing_features() {
  return {{"routers", 100, "actors under a router's key", measure_routers},
          {"backoff", 100, "actors beside one that waits for its restart", measure_backoff},
          {"full-service", 100, "actors with a full mailbox", measure_full_service},
          {"stale-service", 100, "stopped actors that are still listed", measure_stale_service},
          {"topics", 1'000, "subscribers", measure_topics}};
}

}  // namespace muster::bench::scale
