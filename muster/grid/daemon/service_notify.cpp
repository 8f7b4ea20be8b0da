#include "muster/grid/daemon/service_notify.hpp"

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

}  // namespace

void notify_ready(std::string_view status) { notify("READY=1\n" + status_line(status)); }

void notify_status(std::string_view status) { notify(status_line(status)); }

void notify_stopping() { notify("STOPPING=1"); }

}  // namespace muster::os
