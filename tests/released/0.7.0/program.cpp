// A program written against release 0.7.0. It uses what this release added to the library, and includes no standard
// header of its own. It links muster::actors. Never edit it: if it fails, the library has broken its promise.

#include "muster/muster.hpp"

using namespace std::chrono_literals;

struct job {
  static constexpr std::string_view message_name = "shop.job";
  int number{0};
};

namespace {

constexpr auto patience = 60s;
constexpr int job_count = 10'000;  // more than a mailbox holds
const muster::cluster_key<job> printers{"printers"};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

void wait_until(const std::function<bool()>& holds, int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!holds()) {
    expect(std::chrono::steady_clock::now() < deadline, line);
    std::this_thread::sleep_for(10ms);  // tidy: allow, because it polls a condition
  }
}

muster::result<void> send_jobs(muster::node& node) {
  const auto found = node.receptionist().find_complete(printers, patience).get();
  if (!found) return muster::fail(found.error());
  if (found->refs.empty()) return muster::fail(muster::errc::not_found, "no printer is running");
  const auto printer = found->refs[0];
  for (int number = 0; number < job_count; ++number) {
    if (auto room = muster::wait_for_room(node.system(), printer, patience); !room) return room;
    printer.tell(job{number});
  }
  return node.finish();
}

void use_batch_job() {
  std::atomic<int> printed{0};
  const muster::node shop{{.properties = {{"cluster.guest-backlog-bytes-max", "1048576"},
                                          {"cluster.guest-backlog-total-bytes-max", "2097152"}}}};
  shop.offer(printers, [&](const job& next) { expect(next.number == printed++); });
  wait_until([&] { return !shop.receptionist().lookup(printers).refs.empty(); });
  muster::node guest{{.seeds = {shop.address()}, .guest = true}, {.shutdown_timeout = patience}};
  expect(send_jobs(guest).has_value());
  wait_until([&] { return printed == job_count; });
}

void use_batch_job_without_receiver() {
  const muster::node shop;
  muster::node guest{{.seeds = {shop.address()}, .guest = true}, {.shutdown_timeout = 2s}};
  guest.service(printers).tell(job{});
  expect(!guest.finish());
}

void use_receptionist_options() {
  const muster::node node{
      {.properties = {{"cluster.receptionist.repeat-when-complete", "true"}}},
      {.receptionist = muster::receptionist::options{}.repeat_when_complete(false).max_subscribers_per_key(10)}};
  expect(node.receptionist().find_complete(printers, patience).get().value().is_complete());
}

}  // namespace

int main() {
  use_batch_job();
  use_batch_job_without_receiver();
  use_receptionist_options();
  fmt::print("done\n");
}
