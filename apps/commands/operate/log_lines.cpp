#include "apps/commands/operate/log_lines.hpp"

#include <utility>

#include "muster/grid/node/protocol/inspection.hpp"
#include "muster/grid/node/protocol/journal_format.hpp"

namespace muster::apps::operate {

log_lines::log_lines(std::string file, receiver take)
    : is_journal_{file == grid::node::protocol::journal_log}, take_{std::move(take)}, current_{std::move(file)} {
  lines_[current_].file = current_;
}

void log_lines::add(std::string_view text) {
  constexpr std::size_t line_bytes_max = std::size_t{1} << 20U;
  unread_ += text;
  std::string_view rest = unread_;
  while (!rest.empty() && take_lead(rest) && !rest.empty()) {
    auto& line = lines_.at(current_);
    is_at_line_start_ = rest.front() == '\n';
    if (!is_at_line_start_) line.text += rest.front();
    if (is_at_line_start_ || line.text.size() > line_bytes_max) end(line);
    rest.remove_prefix(1);
  }
  unread_.erase(0, unread_.size() - rest.size());
}

bool log_lines::take_lead(std::string_view& rest) {
  if (!is_journal_ || (!is_at_line_start_ && rest.front() != grid::node::protocol::journal_break)) return true;
  const auto next = rest.substr(is_at_line_start_ ? 0 : 1);
  const auto lead = grid::node::protocol::read_journal_lead(next);
  if (!lead) return next.size() >= grid::node::protocol::journal_lead_bytes || next.contains('\n');
  current_ = lead->stream;
  auto& line = lines_[current_];
  // Finish the stream's previous line if this entry does not continue it, which means that its writer has exited.
  if (!lead->continues_line && !line.text.empty()) end(line);
  if (line.text.empty()) line = {current_, std::string{lead->time}, "", /*lacks_beginning=*/lead->continues_line};
  is_at_line_start_ = false;
  rest = next.substr(grid::node::protocol::journal_lead_bytes);
  return true;
}

void log_lines::flush(bool ends_them) {
  if (ends_them) lines_.at(current_).text += std::exchange(unread_, {});
  for (auto& [file, line] : lines_) {
    if (!line.text.empty()) ends_them ? end(line) : take_(line, /*has_ended=*/false);
  }
}

void log_lines::end(log_line& line) {
  take_(line, /*has_ended=*/true);
  line = {line.file, line.time};
}

}  // namespace muster::apps::operate
