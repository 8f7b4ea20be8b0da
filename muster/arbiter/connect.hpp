#pragma once

#include <memory>
#include <string>
#include <vector>

#include "muster/base/any_duration.hpp"
#include "muster/base/arbiter.hpp"
#include "muster/base/result.hpp"
#include "muster/config/arbiter_options.hpp"

namespace muster::arbiter {

/// Creates a client (a `port`) for the arbiter's record in etcd or Kubernetes, without using the network. Fails with
/// `invalid_argument` for a bad option or a file that it cannot use.
///
/// The port's own thread executes the calls in order, and runs their callbacks. A call tries each endpoint, beginning
/// with the one that answered last, and waits `timeout` for each request. A call fails with `timed_out` if earlier
/// calls have delayed it by one `timeout` for each endpoint. Other failures are `unavailable`, `conflict` and, if a
/// write may have arrived, `outcome_unknown`. The same fault gives the same message, which contains no secret.
///
/// A write of the value that the record already has fails like any other write. But in etcd it keeps the version and
/// adds no revision, so it does not invalidate other writes that are in flight.
///
/// `lease` is how long the caller can work without an answer. After a failure, the next call waits as `call_backoff`
/// decides, which is always less than that.
///
/// The port's destructor waits only for a running callback, so a callback must not destroy the port.
[[nodiscard]] result<std::unique_ptr<port>> connect(const options& settings,
                                                    any_duration lease = std::chrono::seconds{10});

/// The URLs that `connect` would call, which may come from the environment. Empty if the options are invalid. Unlike
/// `connect`, this function does not check the TLS files.
[[nodiscard]] std::vector<std::string> endpoints_of(const options& settings);

}  // namespace muster::arbiter
