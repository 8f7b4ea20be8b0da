#include "muster/grid/replication/store/event_index.hpp"

#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <sstream>
#include <utility>

#include <fmt/format.h>

namespace muster::grid::replication {
namespace {

// The index is stored in an extended attribute, and on ext4 all attributes of a file must fit into 4 KiB.
constexpr std::size_t event_index_bytes_max = 4096;
constexpr std::size_t event_blocks_max = 64;
/// The time of a corrupt line. It sorts after every real time.
constexpr std::string_view unknown_event_time = "~";

/// Returns the time of an event line. The time is always the first field, so there is no need to parse the JSON.
std::string_view time_of_event(std::string_view line) {
  constexpr std::string_view prefix = R"({"time":")";
  constexpr std::size_t time_bytes = std::string_view{"2026-01-31T14:30:00.000Z"}.size();
  if (!line.starts_with(prefix) || !line.ends_with('}')) return unknown_event_time;
  line.remove_prefix(prefix.size());
  return line.find('"') == time_bytes ? line.substr(0, time_bytes) : unknown_event_time;
}

}  // namespace

bool is_event_before(std::string_view line, std::string_view since) {
  const auto time = time_of_event(line);
  return time != unknown_event_time && time < since;
}

event_index::event_index(std::filesystem::path path, std::istream& file) : path_{std::move(path)}, file_{file} {
  std::string stored(event_index_bytes_max, '\0');
  const auto size = ::getxattr(path_.c_str(), attribute_name, stored.data(), stored.size());
  can_store_ = (size >= 0 || errno == ENODATA) && ::access(path_.c_str(), W_OK) == 0;
  if (size <= 0) return;
  stored.resize(static_cast<std::size_t>(size));
  std::istringstream words{stored};
  for (block next; words >> next.end >> next.latest_time;) blocks_.push_back(next);
  if (to_attribute() != stored) blocks_.clear();
}

void event_index::extend(std::uint64_t bytes_max) {
  const auto start = indexed_bytes();
  std::error_code ignored;
  if (!can_store_ || std::filesystem::file_size(path_, ignored) < start + block_bytes_min) return;
  seek(start);
  block next{start};
  for (std::string line; next.end - start < bytes_max && std::getline(file_, line).good();) {
    next.end += line.size() + 1;
    if (const auto time = time_of_event(line); time > next.latest_time) next.latest_time = time;
    if (next.end - indexed_bytes() >= block_bytes_min) add(std::exchange(next, block{next.end}));
  }
  const auto attribute = to_attribute();
  ::setxattr(path_.c_str(), attribute_name, attribute.data(), attribute.size(), /*flags=*/0);
}

std::uint64_t event_index::skip_before(std::string_view since, std::uint64_t offset, std::uint64_t bytes_max) {
  seek(offset);
  auto current = blocks_.begin();
  std::string line;
  for (std::uint64_t read_bytes = 0; read_bytes < bytes_max; read_bytes += line.size() + 1) {
    const auto start = offset;
    for (; current != blocks_.end() && (current->end <= offset || current->latest_time < since); ++current) {
      offset = std::max(offset, current->end);
    }
    if (offset != start) seek(offset);
    if (!std::getline(file_, line).good() || !is_event_before(line, since)) break;
    offset += line.size() + 1;
  }
  return offset;
}

// If the index is full, the smallest pair of adjacent blocks is merged. That keeps the blocks similar in size.
void event_index::add(block next) {
  blocks_.push_back(std::move(next));
  if (blocks_.size() <= event_blocks_max) return;
  const auto pair_bytes = [this](auto first) { return first[1].end - (first == blocks_.begin() ? 0 : first[-1].end); };
  auto smallest = blocks_.begin();
  for (auto first = smallest; first + 1 != blocks_.end(); ++first) {
    if (pair_bytes(first) < pair_bytes(smallest)) smallest = first;
  }
  smallest[1].latest_time = std::max(smallest[0].latest_time, smallest[1].latest_time);
  blocks_.erase(smallest);
}

// Encodes the index as one line for each block, followed by a hash. The hash also covers the last indexed bytes of the
// file, so that a truncation of the file invalidates the index. If another build has a different `std::hash`, it merely
// indexes the file again.
std::string event_index::to_attribute() {
  constexpr std::uint64_t hashed_bytes_max = 8192;
  std::string text;
  for (const auto& [end, latest_time] : blocks_) text += fmt::format("{} {}\n", end, latest_time);
  std::string last_bytes(std::min(hashed_bytes_max, indexed_bytes()), '\0');
  seek(indexed_bytes() - last_bytes.size());
  file_.read(last_bytes.data(), std::ssize(last_bytes));
  last_bytes.resize(static_cast<std::size_t>(file_.gcount()));
  return text + std::to_string(std::hash<std::string>{}(text + last_bytes));
}

void event_index::seek(std::uint64_t offset) {
  file_.clear();
  file_.seekg(static_cast<std::streamoff>(offset));
}

}  // namespace muster::grid::replication
