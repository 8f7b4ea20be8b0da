#pragma once

#include <string>

namespace muster::metrics {

/// The content of docs/reference/metrics.md: a table of all metrics, in Markdown.
[[nodiscard]] std::string metrics_reference();

}  // namespace muster::metrics
