#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace muster::cluster {

/// Plans one attempt to connect to an address that may have several endpoints. It decides which endpoints a transport
/// tries, and whether their failures count as a refusal (`transport_receiver::handle_connection_refused`).
///
/// Not every endpoint leads to the member. For example, each machine with Docker has 172.17.0.1, where the caller
/// reaches itself, another process on its own machine, or a closed port. Without TLS, a transport cannot tell which
/// process has accepted a connection. But the member can only have been reached at an endpoint that has accepted a
/// connection before, so only refusals from those endpoints count.
class dial_plan {
 public:
  struct endpoint {
    bool is_on_this_machine{false};
    /// True if this endpoint has accepted a connection since the member joined, and the accepting process may have been
    /// that member.
    bool has_accepted{false};
  };
  enum class failure : std::uint8_t {
    refused,
    wrong_peer,  ///< the endpoint leads back to this process, or to one whose certificate has another name
    no_answer,   ///< any other failure
  };

  explicit dial_plan(std::vector<endpoint> endpoints) : endpoints_{std::move(endpoints)} {
    // A member that has an endpoint on another machine probably runs there, so try the local endpoints last. Once a
    // remote endpoint has accepted a connection, skip the local endpoints that never have.
    for (std::size_t index = 0; index < endpoints_.size(); ++index) {
      if (!endpoints_[index].is_on_this_machine) order_.push_back(index);
    }
    const bool is_elsewhere =
        std::ranges::any_of(order_, [&](std::size_t index) { return endpoints_[index].has_accepted; });
    for (std::size_t index = 0; index < endpoints_.size(); ++index) {
      const endpoint& candidate = endpoints_[index];
      if (candidate.is_on_this_machine && (candidate.has_accepted || !is_elsewhere)) order_.push_back(index);
      if (candidate.has_accepted) ++accepted_count_;
    }
  }

  /// The index of the endpoint to try now. Empty if the attempt has failed.
  [[nodiscard]] std::optional<std::size_t> current() const {
    if (position_ == order_.size() || is_refused()) return std::nullopt;
    return order_[position_];
  }

  /// Records that connecting to the `current` endpoint has failed, and moves on to the next endpoint.
  void handle_failure(failure kind) {
    const bool counts = accepted_count_ == 0 || endpoints_[order_[position_]].has_accepted;
    ++position_;
    if (counts && kind == failure::refused) ++refusal_count_;
    has_silent_endpoint_ = has_silent_endpoint_ || kind == failure::no_answer;
  }

  /// True if every endpoint that has ever accepted a connection now refuses. If no endpoint has ever accepted one, all
  /// endpoints must refuse, except those at which the wrong process answers.
  [[nodiscard]] bool is_refused() const noexcept {
    if (accepted_count_ != 0) return refusal_count_ == accepted_count_;
    return position_ == order_.size() && refusal_count_ != 0 && !has_silent_endpoint_;
  }

 private:
  std::vector<endpoint> endpoints_;
  std::vector<std::size_t> order_;  // indexes into `endpoints_`
  std::size_t position_{0};         // an index into `order_`
  std::size_t accepted_count_{0};
  std::size_t refusal_count_{0};
  bool has_silent_endpoint_{false};
};

}  // namespace muster::cluster
