#include "muster/grid/node/processes/removed_data.hpp"

#include <algorithm>
#include <climits>
#include <cstdio>
#include <tuple>

#include "muster/config/number_text.hpp"

namespace muster::grid::node::processes {
namespace {

constexpr const char* removal_clock_file = ".clock";

}  // namespace

removed_data::removed_data(const directory& folder, std::chrono::seconds kept_time, instant now)
    : folder_{folder},
      kept_time_{kept_time},
      opened_at_{now},
      earlier_running_time_{
          config::parse_integer(folder.read(removal_clock_file, /*bytes_max=*/15).value_or("")).value_or(0)} {
  // The stored clock lags behind, but a new entry must sort after all others.
  for (const auto& kept : list()) earlier_running_time_ = std::max(earlier_running_time_, kept.removed_at);
}

result<std::string> removed_data::keep(const directory& parent, const std::string& name, const std::string& label,
                                       instant now) const {
  const auto kept_name = fmt::format("{}-{}", running_time(now).count(), label).substr(0, NAME_MAX);
  if (::renameat(parent.fd(), name.c_str(), folder_.fd(), kept_name.c_str()) == 0) return folder_.path_of(kept_name);
  return parent.failure("set aside", name);
}

std::vector<removed_data::entry> removed_data::list() const {
  std::vector<entry> out;
  for (const auto& name : folder_.names().value_or(std::vector<std::string>{})) {
    const auto time_ms = config::parse_integer(name.substr(0, name.find('-')));
    if (time_ms) out.push_back({std::chrono::milliseconds{*time_ms}, name});
  }
  std::ranges::sort(out);
  return out;
}

bool removed_data::has_expired(const entry& kept, instant now) const {
  return running_time(now) - kept.removed_at >= kept_time_;
}

void removed_data::store_clock(instant now) const {
  // Round the time down, so that the file is written only once a minute.
  const std::chrono::milliseconds rounded = std::chrono::floor<std::chrono::minutes>(running_time(now));
  std::ignore = folder_.write(removal_clock_file, std::to_string(rounded.count()), /*owner=*/std::nullopt);
}

std::chrono::milliseconds removed_data::running_time(instant now) const {
  return earlier_running_time_ + std::chrono::ceil<std::chrono::milliseconds>(now - opened_at_);
}

bool is_short_of_space(std::uintmax_t available_bytes, std::uintmax_t capacity_bytes) {
  constexpr std::uintmax_t ample_bytes = std::uintmax_t{1} << 30U;
  return available_bytes < std::min(capacity_bytes / 10, ample_bytes);
}

}  // namespace muster::grid::node::processes
