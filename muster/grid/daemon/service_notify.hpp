#pragma once

#include <string_view>

namespace muster::os {

// Notifications to the service manager (sd_notify(3)). Without a service manager, or if built without systemd, these
// functions do nothing.

/// Reports that the daemon has started and answers requests. `systemctl status` shows the given text.
void notify_ready(std::string_view status);
/// Updates the text that `systemctl status` shows.
void notify_status(std::string_view status);
void notify_stopping();

}  // namespace muster::os
