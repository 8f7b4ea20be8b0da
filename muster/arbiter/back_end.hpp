#pragma once

#include <memory>
#include <string>

#include "muster/arbiter/http_client.hpp"
#include "muster/base/arbiter.hpp"

namespace muster::arbiter {

/// The arbiter's record as a back end has read or written it. A default-constructed value stands for a missing record.
struct stored_record {
  record content{};
  std::string precondition{};  ///< what the back end must send to replace exactly this version
};

/// The interface to one endpoint of an arbiter, implemented for etcd and Kubernetes. Its calls block, for at most
/// `options::timeout` per HTTP request.
class back_end {
 public:
  virtual ~back_end() = default;

  [[nodiscard]] virtual result<stored_record> read() = 0;
  /// Replaces the record's value (compare-and-swap). Fails with `conflict` if the record is no longer `current`. A
  /// failed call has written nothing, unless the error is `outcome_unknown`.
  [[nodiscard]] virtual result<stored_record> replace(const stored_record& current, const std::string& value) = 0;
  /// The `Retry-After` of the latest response, or zero if there was none since this was last called.
  [[nodiscard]] virtual duration take_retry_after() = 0;
};

/// Creates a back end. `settings` must come from `complete_options`. `client` must outlive the back end.
[[nodiscard]] std::unique_ptr<back_end> make_etcd_back_end(const options& settings, duration lease,
                                                           http_client& client);
[[nodiscard]] std::unique_ptr<back_end> make_kubernetes_back_end(const options& settings, http_client& client);

}  // namespace muster::arbiter
