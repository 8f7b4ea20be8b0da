// The messages and keys of the examples. A service and its clients include the same header, so their types agree.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/muster.hpp"

namespace example {

// --- hello.cpp ---

struct greeting {
  // Nodes recognise the type by this name, so never change it.
  static constexpr std::string_view message_name = "example.greeting";
  std::string text;
};

struct hello {
  static constexpr std::string_view message_name = "example.hello";
  std::string from;
  muster::actor_ref<greeting> reply_to{};  // refs work across nodes, so the answer reaches the sender
};

inline const muster::cluster_key<hello> hello_key{"hello"};

// --- workers.cpp ---

struct square {
  static constexpr std::string_view message_name = "example.square";
  std::int64_t value{0};
  std::string node_name;  // the worker's node
};

struct job {
  static constexpr std::string_view message_name = "example.job";
  std::int64_t number{0};
  muster::actor_ref<square> reply_to;
};

inline const muster::cluster_key<job> worker_key{"workers"};

// --- coordinator.cpp ---

struct ticket {
  static constexpr std::string_view message_name = "example.ticket";
  std::int64_t number{0};
  std::string node_name;  // the coordinator's node
};

struct ticket_request {
  static constexpr std::string_view message_name = "example.ticket_request";
  std::int64_t highest_seen{0};  // the highest ticket number that the asking node has seen
  muster::actor_ref<ticket> reply_to;
};

inline const muster::cluster_key<ticket_request> coordinator_key{"coordinator"};

}  // namespace example
