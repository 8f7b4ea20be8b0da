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
  explicit standard_error(severity lowest) noexcept : lowest_{lowest} {}

  [[nodiscard]] bool wants(severity level) const noexcept override { return level >= lowest_; }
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

 private:
  const severity lowest_;
};

}  // namespace

event_log& standard_error_log() noexcept { return standard_error_log(severity::warning); }

event_log& standard_error_log(severity lowest) noexcept {
  using enum severity;
  using log_array = std::array<standard_error, 5>;
  // Construct the logs in a static buffer, so that they need no heap allocation and are never destroyed.
  alignas(log_array) static std::array<std::byte, sizeof(log_array)> storage;
  static log_array& by_level =
      *new (storage.data()) log_array{standard_error{trace}, standard_error{debug}, standard_error{info},
                                      standard_error{warning}, standard_error{error}};
  return by_level[static_cast<std::size_t>(lowest)];
}

}  // namespace muster
