#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apps/commands/receptionist/console.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/os/line_writer.hpp"

namespace muster::apps {

/// Writes each event as a line to a file descriptor, and notifies an actor (see `attach`) when writing fails.
class console_output final : public event_sink {
 public:
  struct options {
    int fd{1};
    bool writes_json{false};
    text_style style{};
    std::size_t bytes_max{std::size_t{16} * 1024 * 1024};  ///< the limit for output that is queued but not yet written
  };

  [[nodiscard]] static result<std::shared_ptr<console_output>> open(const options& settings);

  /// Sets the actor to notify when writing fails. If writing has already failed, the actor is notified immediately.
  void attach(actor_ref<output_failed> listener);
  bool write(const console_event& entry, instant now) override;
  [[nodiscard]] bool is_drained() const override { return lines_->is_empty(); }
  /// Waits until everything has been written, but not longer than `timeout`.
  bool drain(duration timeout) { return lines_->drain(timeout); }

 private:
  explicit console_output(const options& settings) : options_{settings} {}
  void report_failure(int error_number);

  const options options_;
  checked_mutex mutex_;
  actor_ref<output_failed> listener_ MUSTER_GUARDED_BY(mutex_);
  std::optional<std::string> failure_ MUSTER_GUARDED_BY(mutex_);
  std::unique_ptr<os::line_writer> lines_;  // declared last, because its thread uses the members above
};

}  // namespace muster::apps
