#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>

#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"
#include "muster/net/tls_context.hpp"
#include "muster/os/strand.hpp"

namespace muster::net {

/// Watches the files that the `IceSSL.*` properties name, and makes a new `tls_context` when they are renewed. Files
/// that peers would refuse do not replace the context. The cluster's transport and the HTTPS ports of replicas and
/// agents use it.
///
/// It polls, because that also notices swapped symbolic links and changes on a network file system. It has its own
/// thread, because a disk may hang.
class tls_files {
 public:
  /// Receives each renewed context, on this object's thread. If it returns an error, the new files are rejected.
  using renewal_callback = std::function<result<void>(const tls_context&)>;

  /// Records the state of the files. Construct this object before the files are first read, so that it misses no
  /// change.
  tls_files(config::property_map properties, tls_use use, event_log& log);
  tls_files(const tls_files&) = delete;
  tls_files& operator=(const tls_files&) = delete;
  ~tls_files() { stop(); }

  /// Reads the files for the first time. Fails like `make_tls_context`.
  [[nodiscard]] result<void> read();
  /// The context for a new connection. It is null until the files have been read or renewed. Thread-safe.
  [[nodiscard]] tls_context current() const;

  /// Starts a thread that calls `check` once a second. Fails with `limit_exceeded`.
  [[nodiscard]] result<void> start(renewal_callback on_renewal = {});
  /// Stops the thread. Afterwards, this object logs nothing and calls no callback.
  void stop();
  /// Reloads the files if they have changed and have then been stable since the previous call, because a renewal may
  /// write them one by one. Logs one warning for each unusable version of the files. After `start`, only this object's
  /// thread may call it.
  void check();

 private:
  /// The device, inode, size and time of the last change of each file. A missing file has zeros.
  using file_states = std::map<std::filesystem::path, std::array<std::int64_t, 5>>;

  [[nodiscard]] file_states look() const;
  /// Validates the renewed context and makes it the current one. Returns when its chain expires, in seconds since 1970.
  [[nodiscard]] result<std::int64_t> take(const tls_context& renewed);
  void check_later();

  const config::property_map properties_;
  const tls_use use_;
  event_log& log_;
  renewal_callback on_renewal_;
  file_states in_use_;
  file_states last_seen_;
  bool has_warned_{false};  ///< a warning was logged for the files' state in `last_seen_`

  mutable checked_mutex mutex_;  // no other lock is taken while this one is held
  tls_context current_ MUSTER_GUARDED_BY(mutex_);

  std::optional<os::strand> thread_;
};

}  // namespace muster::net
