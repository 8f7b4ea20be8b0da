#include "muster/grid/replication/store/undecided_tails.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

#include <fmt/ranges.h>

#include "muster/os/file.hpp"

namespace muster::grid::replication {
namespace {

std::filesystem::path undecided_mark_of(const std::filesystem::path& tail) {
  return tail.parent_path() / ("undecided-" + tail.filename().string());
}

}  // namespace

result<void> mark_undecided(const std::filesystem::path& tail) { return os::save_file(undecided_mark_of(tail), {}); }

result<bool> mark_decided(const std::filesystem::path& tail) {
  std::error_code failure;
  const auto mark = undecided_mark_of(tail);
  const bool was_undecided = std::filesystem::exists(mark, failure) && std::filesystem::remove(mark, failure);
  if (failure) return fail(errc::io_error, "cannot remove '{}': {}", mark.string(), failure.message());
  return was_undecided;
}

result<std::set<std::uint64_t>> read_applied(const std::filesystem::path& tail) {
  constexpr std::size_t mark_bytes_max = std::size_t{1} << 28U;
  const auto content = os::read_file(undecided_mark_of(tail), mark_bytes_max);
  if (!content && content.error().code != errc::not_found) return fail(content.error());
  std::istringstream lines{content ? std::string{content->begin(), content->end()} : ""};
  using number_reader = std::istream_iterator<std::uint64_t>;
  return std::set<std::uint64_t>{number_reader{lines}, number_reader{}};
}

result<void> note_applied(const std::filesystem::path& tail, const std::set<std::uint64_t>& numbers,
                          std::size_t total) {
  if (numbers.size() >= total) return mark_decided(tail).transform([](bool) {});
  const auto mark = undecided_mark_of(tail);
  if (std::error_code failure; !std::filesystem::exists(mark, failure)) return {};
  const auto lines = fmt::format("{}\n", fmt::join(numbers, "\n"));
  return os::save_file(mark, bytes{lines.begin(), lines.end()});
}

result<std::vector<std::string>> find_undecided_tails(const std::filesystem::path& directory) {
  std::vector<std::string> out;
  std::error_code failure;
  std::filesystem::directory_iterator entry{std::filesystem::absolute(directory, failure), failure};
  for (; !failure && entry != std::filesystem::directory_iterator{}; entry.increment(failure)) {
    const auto& file = entry->path();
    if (file.extension() == ".tail" && std::filesystem::exists(undecided_mark_of(file), failure)) out.push_back(file);
    if (failure) break;
  }
  if (failure) return fail(errc::io_error, "cannot read '{}': {}", directory.string(), failure.message());
  std::ranges::sort(out);
  return out;
}

}  // namespace muster::grid::replication
