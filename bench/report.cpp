#include "bench/report.hpp"

#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string_view>

#include <Ice/Config.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <boost/json.hpp>

namespace muster::bench {

namespace {

std::string format_number(double value) {
  const auto magnitude = std::abs(value);
  if (magnitude >= 1000) return fmt::format("{:.0f}", value);
  if (magnitude >= 100) return fmt::format("{:.1f}", value);
  if (magnitude >= 1) return fmt::format("{:.2f}", value);
  return fmt::format("{:.3g}", value);
}

std::string number_or_dash(const std::vector<double>& samples) {
  return samples.empty() ? "–" : format_number(median(samples));
}

std::string ratio_or_dash(const std::vector<double>& samples, const std::vector<double>& baseline) {
  const auto value = ratio(samples, baseline);
  return value ? fmt::format("{:.2f}", *value) : "–";
}

std::string to_text(const target& goal, const std::string& unit, const baseline_names& names) {
  const auto* sign = goal.direction == target::bound::at_least ? "≥" : "≤";
  switch (goal.basis) {
    case target::kind::of_stock: return fmt::format("{} {:g} × {}", sign, goal.value, names.stock);
    case target::kind::of_constant: return fmt::format("{} {:g} × {}", sign, goal.value, names.constant);
    case target::kind::absolute: return fmt::format("{} {:g} {}", sign, goal.value, unit);
  }
  return {};
}

std::string processor_name() {
  std::ifstream file{"/proc/cpuinfo"};
  std::string line;
  while (std::getline(file, line)) {
    if (!line.starts_with("model name")) continue;
    const auto colon = line.find(':');
    return colon == std::string::npos ? line : line.substr(std::min(colon + 2, line.size()));
  }
  return "unknown";
}

boost::json::object machine() {
  utsname system{};
  ::uname(&system);
  return {{"processor", processor_name()},
          {"processors", ::sysconf(_SC_NPROCESSORS_ONLN)},
          {"kernel", std::string{system.release}},
          {"ice", ICE_STRING_VERSION}};
}

boost::json::value samples_to_json(const std::vector<double>& samples) {
  if (samples.empty()) return nullptr;
  return boost::json::object{{"median", median(samples)},
                             {"samples", boost::json::array(samples.begin(), samples.end())}};
}

boost::json::object to_json(const row& line, const baseline_names& names) {
  boost::json::object out{{"measurement", line.measurement},
                          {"what", line.label},
                          {"unit", line.unit},
                          {names.stock, samples_to_json(line.stock)},
                          {"muster", samples_to_json(line.muster)},
                          {names.constant, samples_to_json(line.constant)}};
  if (const auto value = ratio(line.muster, line.stock)) out["ratio_to_" + names.stock] = *value;
  if (const auto value = ratio(line.muster, line.constant)) out["ratio_to_" + names.constant] = *value;
  if (!line.remark.empty()) out["remark"] = line.remark;
  boost::json::array targets;
  for (const auto& goal : line.targets) {
    boost::json::object entry{{"must_be", to_text(goal, line.unit, names)}};
    if (const auto verdict = is_met(line, goal)) entry["met"] = *verdict;
    targets.push_back(std::move(entry));
  }
  out["targets"] = std::move(targets);
  return out;
}

}  // namespace

double median(std::vector<double> samples) {
  std::sort(samples.begin(), samples.end());
  const auto half = samples.size() / 2;
  return samples.size() % 2 == 1 ? samples[half] : (samples[half - 1] + samples[half]) / 2;
}

double geometric_mean(const std::vector<double>& samples) {
  double log_sum = 0;
  for (const double sample : samples) log_sum += std::log(sample);
  return std::exp(log_sum / static_cast<double>(samples.size()));
}

double quantile(std::vector<double> samples, double fraction) {
  if (samples.empty()) throw std::runtime_error{"no call was answered during the measurement"};
  const auto rank = std::max(std::ceil(fraction * static_cast<double>(samples.size())), 1.0);
  const auto it = samples.begin() + static_cast<std::ptrdiff_t>(rank) - 1;
  std::nth_element(samples.begin(), it, samples.end());
  return *it;
}

std::optional<double> ratio(const std::vector<double>& samples, const std::vector<double>& baseline) {
  if (samples.empty() || baseline.empty()) return std::nullopt;
  if (samples.size() != baseline.size()) {
    const auto baseline_median = median(baseline);
    return baseline_median > 0 ? std::optional{median(samples) / baseline_median} : std::nullopt;
  }
  std::vector<double> quotients;
  for (std::size_t n = 0; n < samples.size(); ++n) {
    if (baseline[n] > 0) quotients.push_back(samples[n] / baseline[n]);
  }
  return quotients.empty() ? std::nullopt : std::optional{median(std::move(quotients))};
}

std::optional<bool> is_met(const row& line, const target& goal) {
  std::optional<double> value;
  switch (goal.basis) {
    case target::kind::of_stock: value = ratio(line.muster, line.stock); break;
    case target::kind::of_constant: value = ratio(line.muster, line.constant); break;
    case target::kind::absolute:
      if (!line.muster.empty()) value = median(line.muster);
      break;
  }
  if (!value) return std::nullopt;
  return goal.direction == target::bound::at_least ? *value >= goal.value : *value <= goal.value;
}

std::string as_line(const row& line, const baseline_names& names) {
  std::string text = fmt::format("{}:", line.label);
  const auto add = [&](std::string_view name, const std::vector<double>& samples) {
    if (!samples.empty()) text += fmt::format(" {} {}", name, format_number(median(samples)));
  };
  add(names.stock, line.stock);
  add("muster", line.muster);
  add(names.constant, line.constant);
  return fmt::format("{} {}", text, line.unit);
}

std::string as_table(const std::vector<row>& rows, const baseline_names& names) {
  std::string text = fmt::format(
      "| what (medians) | unit | {0} | muster | muster / {0} | {1} | muster / {1} | must be | holds |\n"
      "| --- | --- | ---: | ---: | ---: | ---: | ---: | --- | --- |\n",
      names.stock, names.constant);
  for (const auto& line : rows) {
    std::string goals;
    std::string verdicts;
    for (const auto& goal : line.targets) {
      const auto verdict = is_met(line, goal);
      goals += (goals.empty() ? "" : ", ") + to_text(goal, line.unit, names);
      verdicts += (verdicts.empty() ? "" : ", ") + std::string{!verdict ? "–" : *verdict ? "yes" : "**no**"};
    }
    text += fmt::format("| {}{} | {} | {} | {} | {} | {} | {} | {} | {} |\n", line.label,
                        line.remark.empty() ? "" : fmt::format(" ({})", line.remark), line.unit,
                        number_or_dash(line.stock), number_or_dash(line.muster), ratio_or_dash(line.muster, line.stock),
                        number_or_dash(line.constant), ratio_or_dash(line.muster, line.constant), goals, verdicts);
  }
  return text;
}

std::string as_json(const std::vector<row>& rows, const std::string& command, int rounds, const baseline_names& names) {
  boost::json::array json_rows;
  for (const auto& line : rows) json_rows.push_back(to_json(line, names));
  const auto now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  const boost::json::object out{{"command", command},
                                {"at", fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(now))},
                                {"pairs", rounds},
                                {"machine", machine()},
                                {"rows", std::move(json_rows)}};
  return boost::json::serialize(out) + "\n";
}

}  // namespace muster::bench
