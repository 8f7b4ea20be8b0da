#pragma once

#include <functional>
#include <optional>
#include <string>

#include "muster/base/result.hpp"

/// An *arbiter* is a service outside Muster, such as etcd, that keeps one record and orders the writes to it.
namespace muster::arbiter {

struct record {
  std::string version;  ///< changes with each write and is never reused; empty if the record does not exist
  std::string value;    ///< the record's content, in UTF-8

  friend bool operator==(const record&, const record&) = default;
};

/// A read or write of the arbiter's record. State machines that do no I/O return such a request, and their caller
/// executes it with `port::call`.
struct request {
  /// For a write, the expected version and the new value. For a read, nullopt.
  std::optional<record> replacement;
};

/// The interface to one record in an arbiter. Both operations are linearizable, may be called from any thread, and do
/// not block. Each calls `done` once within a time limit, on any thread but not inside the call, unless the port is
/// destroyed first.
class port {
 public:
  using answer = std::function<void(result<record>)>;

  virtual ~port() = default;

  virtual void read(answer done) = 0;
  /// Writes `next.value` if the record still has `next.version`, and answers with the new record. The error `conflict`
  /// means that nothing was written. After any other error the write may have happened, or may still happen.
  virtual void replace(record next, answer done) = 0;

  void call(request wanted, answer done) {
    wanted.replacement ? replace(*std::move(wanted.replacement), std::move(done)) : read(std::move(done));
  }
};

}  // namespace muster::arbiter
