#pragma once

#include <array>
#include <csignal>
#include <string>

namespace muster::apps::operate {

/// Prints a text on standard error if SIGINT or SIGTERM terminates the process during this object's lifetime. Only one
/// instance may exist at a time.
class interrupt_notice {
 public:
  explicit interrupt_notice(std::string text);
  interrupt_notice(const interrupt_notice&) = delete;
  interrupt_notice& operator=(const interrupt_notice&) = delete;
  ~interrupt_notice();

 private:
  static constexpr std::array signals{SIGINT, SIGTERM};

  const std::string text_;
  std::array<struct sigaction, signals.size()> previous_{};
};

}  // namespace muster::apps::operate
