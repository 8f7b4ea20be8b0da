#include "muster/cluster/driver/metrics_text.hpp"

#include <chrono>
#include <iterator>

#include <fmt/format.h>

#include "muster/actor/kernel/work_metrics.hpp"
#include "muster/base/control_characters.hpp"

namespace muster::cluster {
namespace {

double in_seconds(duration time) { return std::chrono::duration<double>{time}.count(); }

}  // namespace

metrics_text& metrics_text::begin(std::string_view name, std::string_view help, std::string_view type) {
  name_ = name;
  fmt::format_to(std::back_inserter(text_), "# HELP muster_cluster_{0} {1}\n# TYPE muster_cluster_{0} {2}\n", name,
                 help, type);
  return *this;
}

metrics_text& metrics_text::begin(std::string_view name, std::string_view help) {
  return begin(name, help, name.ends_with("_total") ? "counter" : "gauge");
}

metrics_text& metrics_text::begin_histogram(std::string_view name, std::string_view help) {
  return begin(name, help, "histogram");
}

template <typename Value>
metrics_text& metrics_text::write(std::string_view suffix, std::string_view labels, Value value) {
  const std::string braced = labels.empty() ? std::string{} : fmt::format("{{{}}}", labels);
  fmt::format_to(std::back_inserter(text_), "muster_cluster_{}{}{} {}\n", name_, suffix, braced, value);
  return *this;
}

metrics_text& metrics_text::sample(std::string_view labels, std::uint64_t value) { return write({}, labels, value); }

metrics_text& metrics_text::sample(std::string_view labels, duration value) {
  return write({}, labels, in_seconds(value));
}

metrics_text& metrics_text::sample(std::string_view labels, const actor_kernel::time_histogram& times) {
  const auto& bounds_us = actor_kernel::time_histogram::bounds_us;
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < times.buckets.size(); ++i) {
    count += times.buckets[i];
    const std::string bound =
        i < bounds_us.size() ? fmt::to_string(in_seconds(std::chrono::microseconds{bounds_us[i]})) : "+Inf";
    write("_bucket", fmt::format("{},{}", labels, metric_label("le", bound)), count);
  }
  constexpr double ns_per_second = 1e9;
  write("_sum", labels, static_cast<double>(times.sum_ns) / ns_per_second);
  return write("_count", labels, count);
}

std::string metric_label(std::string_view name, std::string_view value) {
  std::string out = fmt::format("{}=\"", name);
  // Make the value printable first, because Prometheus rejects all metrics of a node if one label is not valid UTF-8.
  for (const char c : printable(value)) {
    if (c == '\\' || c == '"') out += '\\';
    out += c;
  }
  return out + '"';
}

}  // namespace muster::cluster
