#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/request_outcome.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

class kernel_state;

/// Logs the start and the end of each overload. An overload begins when a receiver rejects a message because of its
/// deadline or a full queue. It ends after `quiet_time` without a rejection. Thread-safe.
class overload_log {
 public:
  static constexpr duration quiet_time = std::chrono::seconds{5};
  /// The most overloads that are tracked at a time. Further ones are not logged.
  static constexpr std::size_t overloads_max = 32;

  explicit overload_log(kernel_state& kernel) noexcept : kernel_{kernel} {}

  /// Records a rejected message, and logs if it begins an overload. `kind` is not copied, so it must be a string
  /// literal.
  void handle_refusal(std::string_view kind, std::string_view name, request_outcome reason);

 private:
  using receiver = std::pair<std::string_view, std::string>;  // the receiver's kind and name
  struct overload {
    instant first_refusal;
    instant last_refusal;
    std::uint64_t refused_count{0};
  };

  void set_alarm(receiver overloaded, instant last_refusal);
  void handle_alarm(const receiver& overloaded);

  kernel_state& kernel_;
  guarded<std::map<receiver, overload>> overloads_;
};

}  // namespace muster::actor_kernel
