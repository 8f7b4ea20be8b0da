#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/instant.hpp"

namespace muster::actor_kernel {
struct time_histogram;
}

namespace muster::cluster {

/// Writes metrics in Prometheus' text format. Each name gets the prefix "muster_cluster_". Internal to this folder.
class metrics_text {
 public:
  /// Begins a metric. A name that ends in "_total" is a counter, any other a gauge.
  metrics_text& begin(std::string_view name, std::string_view help);
  metrics_text& begin_histogram(std::string_view name, std::string_view help);

  // Each `sample` adds a value to the current metric. `labels` is a comma-separated list of results of `metric_label`.
  metrics_text& sample(std::string_view labels, std::uint64_t value);
  metrics_text& sample(std::string_view labels, duration value);
  metrics_text& sample(std::string_view labels, const actor_kernel::time_histogram& times);

  [[nodiscard]] std::string take() { return std::move(text_); }

 private:
  metrics_text& begin(std::string_view name, std::string_view help, std::string_view type);
  template <typename Value>
  metrics_text& write(std::string_view suffix, std::string_view labels, Value value);

  std::string_view name_;
  std::string text_;
};

/// Returns `name="value"`. The value is escaped, so it may contain any bytes.
[[nodiscard]] std::string metric_label(std::string_view name, std::string_view value);

}  // namespace muster::cluster
