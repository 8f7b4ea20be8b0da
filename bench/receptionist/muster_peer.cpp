#include "bench/receptionist/muster_peer.hpp"

#include <malloc.h>

#include <algorithm>
#include <future>
#include <iostream>
#include <set>
#include <stdexcept>
#include <thread>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "bench/receptionist/first_message.hpp"
#include "bench/receptionist/local_actors.hpp"
#include "bench/receptionist/remote_messages.hpp"

namespace muster::bench {

namespace {

using namespace std::chrono_literals;
using receptionist::deregistered;
using receptionist::registered;

constexpr std::size_t key_characters = 16;
constexpr auto answer_timeout = 30s;

std::string key_name(const std::string& prefix, std::size_t number) {
  return fmt::format("{}{:0{}}", prefix, number, key_characters - prefix.size());
}

std::vector<service_key<work>> make_keys(const std::string& prefix, std::size_t count) {
  std::vector<service_key<work>> keys;
  keys.reserve(count);
  for (std::size_t i = 0; i < count; ++i) keys.emplace_back(key_name(prefix, i));
  return keys;
}

/// Waits for `count` acknowledgements.
class ack_counter {
 public:
  ack_counter(actor_system& system, std::size_t count)
      : ref_{system.spawn<registered>("",
                                      [remaining = count, done = done_](const registered&) mutable {
                                        if (--remaining == 0) done->set_value();
                                      })},
        system_{system} {}
  ~ack_counter() { system_.stop(ref_); }
  ack_counter(const ack_counter&) = delete;
  ack_counter& operator=(const ack_counter&) = delete;

  [[nodiscard]] const actor_ref<registered>& ref() const noexcept { return ref_; }
  void wait() { done_->get_future().wait(); }

 private:
  std::shared_ptr<std::promise<void>> done_ = std::make_shared<std::promise<void>>();
  actor_ref<registered> ref_;
  actor_system& system_;
};

/// Registers and deregisters one actor `count` times in total, under `key_count` keys in parallel.
class churner final : public actor<std::variant<registered, deregistered>> {
 public:
  churner(receptionist::handle services, actor_ref<work> actor, std::size_t count, std::size_t key_count,
          std::shared_ptr<std::promise<void>> done)
      : services_{std::move(services)},
        actor_{std::move(actor)},
        left_to_start_{count},
        left_to_finish_{count},
        key_count_{key_count},
        done_{std::move(done)} {}

  void on_start(context& self) override {
    for (const auto& key : make_keys("churn-", key_count_)) start_cycle(self, key);
  }
  void receive(context& self, message_type message) override {
    if (const auto* ack = std::get_if<registered>(&message)) {
      services_.tell(receptionist::deregister{ack->key, actor_, self.self()});
      return;
    }
    if (--left_to_finish_ == 0) return done_->set_value();
    start_cycle(self, service_key<work>{std::get<deregistered>(message).key});
  }

 private:
  void start_cycle(context& self, const service_key<work>& key) {
    if (left_to_start_ == 0) return;
    --left_to_start_;
    services_.tell(receptionist::register_{key, actor_, self.self()});
  }

  receptionist::handle services_;
  actor_ref<work> actor_;
  std::size_t left_to_start_;
  std::size_t left_to_finish_;
  std::size_t key_count_;
  std::shared_ptr<std::promise<void>> done_;
};

}  // namespace

muster_peer::muster_peer(muster_node& node) : node_{node}, followed_{std::make_shared<followed_keys>()} {
  spawn(/*count=*/1);
  follower_ = node_.system().spawn<listing<work>>("follower", [followed = followed_](const listing<work>& current) {
    const auto size = current.refs.size();
    const auto arrival_ns = now_ns();
    followed->put(current.key.id(), size, arrival_ns);
  });
  const auto to_number = [](const std::string& word) { return static_cast<std::size_t>(std::stoull(word)); };
  commands_ = {
      {"members", [=, this](const words& args) { return node_.await_members(to_number(args.at(1))), numbers{}; }},
      {"host",
       [this](const words&) {
         singleton_ = host_singleton(node_);
         return numbers{};
       }},
      {"singleton", [this](const words& args) { return numbers{await_singleton(node_, singleton_, args.at(1))}; }},
      {"spawn", [=, this](const words& args) { return spawn(to_number(args.at(1))); }},
      {"follow", [=, this](const words& args) { return follow(args.at(1)); }},
      {"await", [=, this](const words& args) { return numbers{followed_->await(args.at(1), to_number(args.at(2)))}; }},
      {"register", [=, this](const words& args) { return register_one(args.at(1)); }},
      {"deregister", [=, this](const words& args) { return deregister_one(args.at(1)); }},
      {"fill", [=, this](const words& args) { return fill(args.at(1), to_number(args.at(2))); }},
      {"crowd", [=, this](const words& args) { return register_all(args.at(1)); }},
      {"count",
       [=, this](const words& args) {
         return numbers{static_cast<std::int64_t>(keys_with_actors(args.at(1), to_number(args.at(2))).size())};
       }},
      {"sample",
       [=, this](const words& args) { return sample(args.at(1), to_number(args.at(2)), to_number(args.at(3))); }},
      {"gone", [=, this](const words& args) { return await_no_actors(args.at(1), to_number(args.at(2))); }},
      {"lookup", [=, this](const words& args) { return lookup(args.at(1), to_number(args.at(2))); }},
      {"find", [=, this](const words& args) { return find(args.at(1), to_number(args.at(2))); }},
      {"churn", [=, this](const words& args) { return churn(to_number(args.at(1)), to_number(args.at(2))); }},
      {"echo", [this](const words&) { return register_echo_actor(node_), numbers{}; }},
      {"bursts",
       [=, this](const words& args) {
         return numbers{time_bursts(node_, {to_number(args.at(1)), to_number(args.at(2)), to_number(args.at(3))})};
       }},
      {"clock", [this](const words&) { return register_clock_actor(node_), numbers{}; }},
      {"first",
       [this](const words&) {
         const auto times = time_messages(node_);
         return numbers{times.first_ns, times.later_ns, times.round_trip_ns};
       }},
      {"settle", [](const words&) { return (void)::malloc_trim(0), numbers{}; }},
      {"heap", [=, this](const words&) { return heap_bytes(); }},
      {"traffic",
       [=, this](const words&) {
         const auto sent = node_.sent();
         return numbers{static_cast<std::int64_t>(sent.frames_sent), static_cast<std::int64_t>(sent.bytes_sent),
                        static_cast<std::int64_t>(sent.gossip_bytes_sent)};
       }},
  };
  add_actor_commands();
}

void muster_peer::add_actor_commands() {
  const auto count_in = [](const words& args) { return static_cast<std::size_t>(std::stoull(args.back())); };
  for (const auto kind : {service_actors::registered, service_actors::plain}) {
    commands_[kind == service_actors::plain ? "plain" : "registered"] = [=, this](const words& args) {
      return numbers{run_local_case(node_, args.at(1), count_in(args), kind)};
    };
  }
  commands_["asks"] = [=, this](const words& args) {
    const auto totals = time_remote_asks(node_, count_in(args));
    return numbers{totals.elapsed_ns, totals.tcp_segments};
  };
  commands_["payload-asks"] = [this](const words& args) {
    return numbers{time_payload_asks(node_, std::stoull(args.at(1)), std::stoull(args.at(2)))};
  };
  commands_["integers"] = [=, this](const words& args) {
    return numbers{count_bytes_of_integers(node_, count_in(args))};
  };
}

std::string muster_peer::answer(const std::string& line) {
  words parts;
  for (std::size_t begin = 0; begin <= line.size();) {
    const auto end = std::min(line.find(' ', begin), line.size());
    parts.push_back(line.substr(begin, end - begin));
    begin = end + 1;
  }
  const auto command = commands_.find(parts.at(0));
  if (command == commands_.end()) return fmt::format("error there is no command {}", parts.at(0));
  try {
    std::string text = "ok";
    for (const auto value : command->second(parts)) text += fmt::format(" {}", value);
    return text;
  } catch (const std::exception& error) {
    return fmt::format("error {}", error.what());
  }
}

muster_peer::numbers muster_peer::spawn(std::size_t count) {
  actors_.clear();
  for (std::size_t i = 0; i < count; ++i) actors_.push_back(node_.system().spawn<work>("", [](const work&) {}));
  return {};
}

muster_peer::numbers muster_peer::follow(const std::string& key) {
  node_.services().tell(receptionist::subscribe{service_key<work>{key}, follower_});
  return {};
}

muster_peer::numbers muster_peer::register_one(const std::string& key) {
  const service_key<work> service{key};
  const auto start_ns = now_ns();
  auto future = node_.system().ask<registered>(
      node_.services().ref(),
      [&](auto reply_to) { return receptionist::register_{service, actors_.front(), reply_to}; }, answer_timeout);
  if (auto answer = future.get(); !answer) throw std::runtime_error{answer.error().message};
  return {start_ns};
}

muster_peer::numbers muster_peer::deregister_one(const std::string& key) {
  const service_key<work> service{key};
  const auto start_ns = now_ns();
  auto future = node_.system().ask<deregistered>(
      node_.services().ref(),
      [&](auto reply_to) { return receptionist::deregister{service, actors_.front(), reply_to}; }, answer_timeout);
  if (auto answer = future.get(); !answer) throw std::runtime_error{answer.error().message};
  return {start_ns};
}

muster_peer::numbers muster_peer::fill(const std::string& prefix, std::size_t count) {
  const auto keys = make_keys(prefix, count);
  ack_counter acks{node_.system(), count};
  const auto start_ns = now_ns();
  for (std::size_t i = 0; i < count; ++i) {
    node_.services().tell(receptionist::register_{keys[i], actors_[i % actors_.size()], acks.ref()});
  }
  acks.wait();
  return {start_ns, now_ns()};
}

muster_peer::numbers muster_peer::register_all(const std::string& key) {
  const service_key<work> service{key};
  ack_counter acks{node_.system(), actors_.size()};
  for (const auto& actor : actors_) node_.services().tell(receptionist::register_{service, actor, acks.ref()});
  acks.wait();
  return {};
}

muster_peer::numbers muster_peer::sample(const std::string& prefix, std::size_t count, std::size_t sample_count) {
  std::set<std::string> keys{key_name(prefix, count - 1)};
  for (std::size_t i = 0; i < sample_count; ++i) keys.insert(key_name(prefix, i * count / sample_count));
  sampled_keys_.assign(keys.begin(), keys.end());
  for (const auto& key : sampled_keys_) follow(key);
  for (const auto& key : sampled_keys_) (void)followed_->await(key, /*size=*/1);
  return {};
}

muster_peer::numbers muster_peer::await_no_actors(const std::string& prefix, std::size_t count) {
  std::int64_t last_ns = 0;
  for (const auto& key : sampled_keys_) last_ns = std::max(last_ns, followed_->await(key, /*size=*/0));
  const auto remaining_keys = keys_with_actors(prefix, count);
  for (const auto& key : remaining_keys) {
    // There are too many keys to subscribe to, so poll.
    while (!node_.services().lookup(key).refs.empty()) {
      std::this_thread::sleep_for(100us);  // tidy: allow, because there is no notification to wait for
    }
  }
  return {remaining_keys.empty() ? last_ns : now_ns(), static_cast<std::int64_t>(remaining_keys.size())};
}

std::vector<service_key<work>> muster_peer::keys_with_actors(const std::string& prefix, std::size_t count) const {
  auto keys = make_keys(prefix, count);
  std::erase_if(keys, [&](const auto& key) { return node_.services().lookup(key).refs.empty(); });
  return keys;
}

muster_peer::numbers muster_peer::lookup(const std::string& key, std::size_t count) {
  const service_key<work> service{key};
  const auto size = node_.services().lookup(service).refs.size();
  const auto start_ns = now_ns();
  for (std::size_t i = 0; i < count; ++i) {
    if (node_.services().lookup(service).refs.size() != size) {
      throw std::runtime_error{"the listing changed during the lookups"};
    }
  }
  return {now_ns() - start_ns, static_cast<std::int64_t>(size)};
}

muster_peer::numbers muster_peer::find(const std::string& key, std::size_t count) {
  const service_key<work> service{key};
  const auto done = std::make_shared<std::promise<void>>();
  const auto asker = node_.system().spawn<listing<work>>("", [services = node_.services(), service, remaining = count,
                                                              done](auto& self, const listing<work>& current) mutable {
    if (current.refs.empty()) return;
    if (--remaining == 0) return done->set_value();
    services.tell(receptionist::find{service, self.self()});
  });
  const auto start_ns = now_ns();
  node_.services().tell(receptionist::find{service, asker});
  done->get_future().wait();
  const auto elapsed_ns = now_ns() - start_ns;
  node_.system().stop(asker);
  return {elapsed_ns};
}

muster_peer::numbers muster_peer::churn(std::size_t count, std::size_t key_count) {
  const auto done = std::make_shared<std::promise<void>>();
  const auto start_ns = now_ns();
  const auto worker = node_.system().spawn<churner>("", node_.services(), actors_.front(), count, key_count, done);
  done->get_future().wait();
  const auto elapsed_ns = now_ns() - start_ns;
  node_.system().stop(worker);
  return {elapsed_ns};
}

muster_peer::numbers muster_peer::heap_bytes() {
  const auto info = ::mallinfo2();
  return {static_cast<std::int64_t>(info.uordblks + info.hblkhd)};
}

int serve_as_muster_peer(const muster_node_options& settings) {
  std::ios::sync_with_stdio(false);  // makes `getline` faster
  muster_node node{settings};
  muster_peer peer{node};
  std::string line;
  while (std::getline(std::cin, line)) {
    std::cout << peer.answer(line) << std::endl;
  }
  return 0;
}

}  // namespace muster::bench
