#pragma once

#include <string_view>

namespace muster::grid::daemon {

// Notifications to the service manager (sd_notify(3)). Without a service manager, or if built without systemd, these
// functions do nothing.

/// Reports that the daemon has started and answers requests. `systemctl status` shows the given text.
void notify_ready(std::string_view status);
/// Updates the text that `systemctl status` shows.
void notify_status(std::string_view status);
/// Shows what the daemon waits for, in place of the status. With `counts_as_started`, the service manager goes on,
/// because the wait may have no end.
void notify_waiting(std::string_view reason, bool counts_as_started);
/// Shows the status again that `notify_waiting` has replaced, if there is one.
void notify_wait_ended();
void notify_stopping();

}  // namespace muster::grid::daemon
