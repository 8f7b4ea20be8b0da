#include "muster/grid/ice/admin/facet_log.hpp"

#include <utility>

#include "muster/base/log_line.hpp"

namespace muster::grid::ice {

void facet_log::attach_logger(std::shared_ptr<Ice::Logger> logger) {
  const mutex_guard lock{mutex_};
  logger_ = std::move(logger);
}

void facet_log::write(const event& entry) {
  // `is_echo` prevents recursion: `logger_` passes each message to the `Logger` admin facet, but also back to this
  // function.
  thread_local bool is_echo = false;
  if (is_echo || !wants(entry.level)) return;
  log_.write(entry);
  if (entry.name.starts_with("ice_")) return;  // Ice itself logged this event, so the facet already has it.

  const auto line = to_log_line(entry);
  const mutex_guard lock{mutex_};
  if (!logger_) return;
  is_echo = true;
  try {
    switch (entry.level) {
      case severity::error: logger_->error(line); break;
      case severity::warning: logger_->warning(line); break;
      default: logger_->trace(std::string{entry.name}, line);
    }
  } catch (const std::exception&) {
    // Ice could not start the thread that sends to remote loggers. Ignore that, because `log_` already has the event.
  }
  is_echo = false;
}

}  // namespace muster::grid::ice
