#include "muster/grid/daemon/service_notify.hpp"

#include <mutex>
#include <string>

#ifdef MUSTER_HAVE_SYSTEMD
#include <systemd/sd-daemon.h>
#endif

namespace muster::os {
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

// NOLINTBEGIN(cppcoreguidelines-avoid-non-const-global-variables): a process has one service manager
std::mutex readiness_mutex;
bool has_notified_ready = false;
// NOLINTEND(cppcoreguidelines-avoid-non-const-global-variables)

}  // namespace

void notify_ready(std::string_view status) {
  const std::lock_guard lock{readiness_mutex};
  has_notified_ready = true;
  notify("READY=1\n" + status_line(status));
}

void notify_waiting(std::string_view reason, bool counts_as_started) {
  const std::lock_guard lock{readiness_mutex};
  if (!has_notified_ready) {
    notify((counts_as_started ? "READY=1\n" : "") + status_line("waiting: " + std::string{reason}));
  }
}

void notify_status(std::string_view status) { notify(status_line(status)); }

void notify_stopping() { notify("STOPPING=1"); }

}  // namespace muster::os
