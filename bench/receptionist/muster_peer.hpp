#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/muster_node.hpp"
#include "bench/receptionist/singleton_host.hpp"

namespace muster::bench {

/// A Muster node that the measurements control with the commands below. pg_peer.erl accepts the same commands, except
/// those marked "muster only". PREFIX N stands for N numbered keys of 16 characters that begin with PREFIX.
///
///     members N          waits for N members
///     spawn N            starts N actors for the commands below
///     follow KEY         subscribes to the key
///     await KEY N        waits for a listing with N actors; returns its arrival time
///     register KEY       registers the first actor and waits for the acknowledgement; returns the start time
///     deregister KEY     like register, but deregisters the actor
///     fill PREFIX N      registers one actor under each key, taking the actors in turn; returns start and end times
///     crowd KEY          registers all actors under one key
///     count PREFIX N     returns how many of these keys have an actor
///     sample PREFIX N M  subscribes to M evenly spread keys and the last key, and waits until each has an actor
///     gone PREFIX N      waits until the keys of `sample` have no actor, then polls the other keys until they have
///                        none either; returns the end time, and how many keys still had an actor after the first wait
///     lookup KEY N       does N lookups; returns nanoseconds and the number of actors
///     find KEY N         sends N find messages, one at a time; returns nanoseconds
///     churn N M          registers and deregisters an actor N times, under M keys in parallel; returns nanoseconds
///     echo               registers an actor for `bursts`
///     bursts N M K       sends N bursts of M messages to the `echo` actor of another node, which answers each burst;
///                        at most K bursts are unanswered; returns nanoseconds
///     asks N             asks that `echo` actor N times; returns nanoseconds and TCP segments (muster only)
///     payload-asks N B   asks that node N times, with B bytes each way; returns nanoseconds (muster only)
///     integers N         sends N integers to the node of that actor; returns the bytes on the wire (muster only)
///     registered CASE N  runs a case with local actors whose services are registered (muster only). The cases are
///                        `start-actors` and `local-asks`, which return the nanoseconds for N of them, and
///                        `busy-sender` (local_cases.hpp)
///     plain CASE N       the same without registering (muster only)
///     version            returns the release of Erlang/OTP (pg only)
///     settle             releases free heap memory to the operating system
///     heap               returns the bytes in use
///     traffic            returns the frames, bytes and gossip bytes sent so far (muster only)
///     clock              registers an actor that answers with each message's arrival time (muster only)
///     first              times the first and later messages to the `clock` actor of another node; returns the three
///                        fields of `message_times` in first_message.hpp (muster only)
///     host               offers to run a singleton that answers with the name of its node (muster only)
///     singleton NODE     waits until that singleton answers from NODE; returns that time (muster only)
class muster_peer {
 public:
  explicit muster_peer(muster_node& node);

  /// Returns "ok NUMBER..." or "error REASON".
  [[nodiscard]] std::string answer(const std::string& line);

 private:
  using numbers = std::vector<std::int64_t>;
  using words = std::vector<std::string>;

  void add_actor_commands();
  numbers spawn(std::size_t count);
  numbers follow(const std::string& key);
  numbers register_one(const std::string& key);
  numbers deregister_one(const std::string& key);
  numbers fill(const std::string& prefix, std::size_t count);
  numbers register_all(const std::string& key);
  numbers sample(const std::string& prefix, std::size_t count, std::size_t sample_count);
  numbers await_no_actors(const std::string& prefix, std::size_t count);
  numbers lookup(const std::string& key, std::size_t count);
  numbers find(const std::string& key, std::size_t count);
  numbers churn(std::size_t count, std::size_t key_count);
  numbers heap_bytes();

  [[nodiscard]] std::vector<service_key<work>> keys_with_actors(const std::string& prefix, std::size_t count) const;

  muster_node& node_;
  std::map<std::string, std::function<numbers(const words&)>, std::less<>> commands_;
  std::vector<actor_ref<work>> actors_;
  std::shared_ptr<followed_keys> followed_;
  actor_ref<listing<work>> follower_;
  std::vector<std::string> sampled_keys_;
  actor_ref<name_request> singleton_;
};

/// Answers the commands on standard input until the input ends.
int serve_as_muster_peer(const muster_node_options& settings);

}  // namespace muster::bench
