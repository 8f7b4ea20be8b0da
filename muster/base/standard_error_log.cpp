#include "muster/base/standard_error_log.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <new>

#include <fmt/format.h>

#include "muster/base/log_line.hpp"
#include "muster/base/time_text.hpp"

namespace muster {
namespace {

class standard_error final : public event_log {
 public:
  [[nodiscard]] bool wants(severity level) const noexcept override { return level >= severity::warning; }
  void write(const event& entry) override {
    if (!wants(entry.level)) return;
    // tidy: allow, because the default log reads the system clock only for the timestamps of its lines
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const std::string line =
        fmt::format("{} muster: {}: {}\n", to_time_text(std::chrono::floor<std::chrono::milliseconds>(now).count()),
                    to_string(entry.level), to_log_line(entry));
    // Write each line with a single call, so that lines of several threads do not mix.
    (void)std::fwrite(line.data(), 1, line.size(), stderr);
  }
};

}  // namespace

event_log& standard_error_log() noexcept {
  // Construct the log in a static buffer, so that it needs no heap allocation and is never destroyed.
  alignas(standard_error) static std::array<std::byte, sizeof(standard_error)> storage;
  static event_log& instance = *new (storage.data()) standard_error;
  return instance;
}

}  // namespace muster
