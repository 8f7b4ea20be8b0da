#include "muster/grid/daemon/service_notify.hpp"

#include <optional>
#include <string>

#ifdef MUSTER_HAVE_SYSTEMD
#include <systemd/sd-daemon.h>

#include "muster/base/mutex.hpp"
#endif

namespace muster::grid::daemon {
namespace {

void notify(const std::string& state) {
#ifdef MUSTER_HAVE_SYSTEMD
  // The daemon works without the notification, so a failure is ignored.
  (void)::sd_notify(0, state.c_str());
#else
  (void)state;
#endif
}

/// sd_notify expects one NAME=value on each line, so line feeds in `status` become spaces.
std::string status_line(std::string_view status) {
  std::string out = "STATUS=";
  for (const char c : status) out += c == '\n' ? ' ' : c;
  return out;
}

struct last_status {
  checked_mutex mutex;
  std::string line MUSTER_GUARDED_BY(mutex);
};

/// Sends `fields` and a status line: the new one, which it remembers, or else the last one.
void notify_with_status(const std::string& fields, std::optional<std::string_view> status) {
  static last_status last;
  const mutex_guard lock{last.mutex};
  if (status) last.line = status_line(*status);
  if (!last.line.empty()) notify(fields + last.line);
}

}  // namespace

void notify_ready(std::string_view status) { notify_with_status("READY=1\n", status); }

void notify_status(std::string_view status) { notify_with_status("", status); }

void notify_waiting(std::string_view reason, bool counts_as_started) {
  notify((counts_as_started ? "READY=1\n" : "") + status_line("waiting: " + std::string{reason}));
}

void notify_wait_ended() { notify_with_status("", std::nullopt); }

void notify_stopping() { notify("STOPPING=1"); }

}  // namespace muster::grid::daemon
