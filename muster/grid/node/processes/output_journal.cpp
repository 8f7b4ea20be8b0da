#include "muster/grid/node/processes/output_journal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstdio>
#include <tuple>
#include <utility>

#include "muster/base/time_text.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/processes/output_file.hpp"
#include "muster/grid/node/protocol/journal_format.hpp"

namespace muster::grid::node::processes {
namespace {

/// Limits the size of one write, so that a burst of short lines cannot grow the file far beyond its limit. The file is
/// rotated only between writes.
constexpr std::size_t journal_write_bytes = 65536;

/// The length of the incomplete UTF-8 character at the end of the text, or 0.
std::size_t unfinished_bytes_of(std::string_view text) {
  for (std::size_t count = 1; count <= std::min<std::size_t>(text.size(), 3); ++count) {
    const auto length = std::countl_one(static_cast<unsigned char>(text[text.size() - count]));
    if (length != 1) return std::cmp_greater(length, count) && length <= 4 ? count : 0;
  }
  return 0;
}

}  // namespace

output_journal::output_journal(std::filesystem::path path, std::uint64_t bytes_max, const struct stat& model)
    : path_{std::move(path)}, bytes_max_{bytes_max}, model_{model} {
  open();
}

void output_journal::open() {
  auto file = open_output_file(path_, model_);
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return;
  char last = '\n';
  if (status.st_size != 0) std::ignore = ::pread(file.get(), &last, 1, status.st_size - 1);
  open_line_of_ = last != '\n' ? std::optional<std::string>{""} : std::nullopt;
  file_ = std::move(file);
}

void output_journal::reopen_if_gone() {
  if (!file_ || is_at(path_, file_)) return;
  file_ = {};
  for (auto& [name, state] : streams_) state.is_within_line = false;
  open();
}

void output_journal::rotate() {
  struct stat status{};
  if (bytes_max_ == 0 || ::fstat(file_.get(), &status) != 0) return;
  if (std::cmp_less(status.st_size, open_line_of_ ? 2 * bytes_max_ : bytes_max_)) return;
  if (open_line_of_) {
    write("\n");
    streams_[*open_line_of_].is_within_line = false;
  }
  if (std::rename(path_.c_str(), (path_.string() + ".1").c_str()) != 0) std::ignore = ::ftruncate(file_.get(), 0);
  file_ = {};
}

void output_journal::write(std::string_view text) {
  // Close the file after a failed write. The next `open` then checks whether the last line is complete.
  if (!os::write_all(file_.get(), {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()}, "output")) {
    file_ = {};
  }
}

void output_journal::append(std::string_view stream, std::string_view text, std::int64_t time_ms) {
  auto& state = streams_[std::string{stream}];
  const auto whole = std::exchange(state.held, {}).append(text);
  state.held = whole.substr(whole.size() - unfinished_bytes_of(whole));
  const auto lead = fmt::format("{} {}", to_time_text(time_ms), stream);
  for (std::string_view rest{whole.data(), whole.size() - state.held.size()}; !rest.empty();) {
    if (file_) rotate();
    if (!file_) open();
    if (!file_) return;
    std::string out;
    if (open_line_of_ && open_line_of_ != stream) out += open_line_of_->empty() ? '\n' : protocol::journal_break;
    for (bool has_lead = open_line_of_ == stream; !rest.empty() && out.size() < journal_write_bytes; has_lead = false) {
      const auto line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
      if (!has_lead) out.append(lead) += state.is_within_line ? '+' : ' ';
      out += line;
      state.is_within_line = !line.ends_with('\n');
      rest.remove_prefix(line.size());
    }
    open_line_of_ = state.is_within_line ? std::optional<std::string>{stream} : std::nullopt;
    write(out);
  }
}

std::filesystem::path journal_path_of(const catalog::descriptor::server_plan& plan) {
  const auto value_of = catalog::descriptor::properties_of(plan);
  std::filesystem::path out{value_of("Ice.StdOut")};
  const bool has_one =
      !catalog::descriptor::read_program_traits(value_of).uses_ice && out.filename() == plan.id + ".out";
  return has_one ? out.replace_extension(".lines") : std::filesystem::path{};
}

}  // namespace muster::grid::node::processes
