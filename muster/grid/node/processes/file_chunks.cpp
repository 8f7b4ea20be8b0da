#include "muster/grid/node/processes/file_chunks.hpp"

#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>

#include "muster/base/utf8.hpp"
#include "muster/grid/node/processes/regular_file.hpp"

namespace muster::grid::node::processes {
namespace {

using protocol::file_chunk;
using protocol::file_position;

constexpr std::uint64_t preceding_bytes_max = 256;
constexpr std::uint64_t scan_block_bytes = 65536;

/// True if the text is an incomplete UTF-8 character. The process that writes the file may still add the rest.
bool is_unfinished_character(std::string_view text) {
  const auto leading_ones = [](char byte) { return std::countl_one(static_cast<unsigned char>(byte)); };
  const int length = leading_ones(text.front());
  return length <= 4 && std::ssize(text) < length &&
         std::ranges::all_of(text.substr(1), [&](char byte) { return leading_ones(byte) == 1; });
}

/// Cuts the text to the whole characters that fit in `bytes_max` bytes, and replaces bytes that are not UTF-8 with '?'.
/// Returns true if `bytes_max` was too small for the whole text.
///
/// The administrator receives each line as an Ice string, without its line break. So `bytes_max` must cover the text of
/// each line, plus `line_overhead_bytes` for the string's length prefix.
bool fit_text(std::string& text, std::size_t bytes_max) {
  std::size_t used = protocol::line_overhead_bytes;
  std::size_t end = 0;
  while (end < text.size()) {
    const auto rest = std::string_view{text}.substr(end);
    std::size_t length = utf8_length(rest);
    if (length == 0) {
      if (is_unfinished_character(rest)) break;
      text[end] = '?';
      length = 1;
    }
    used += text[end] == '\n' ? protocol::line_overhead_bytes : length;
    if (used > bytes_max) break;
    end += length;
  }
  text.resize(end);
  return used > bytes_max;
}

std::unexpected<error> position_lost() {
  return fail(errc::not_found, "the file was truncated or replaced since the last read");
}
bool has_lost_position(const result<file_chunk>& chunk) { return !chunk && chunk.error().code == errc::not_found; }

class text_file {
 public:
  static result<text_file> open(const std::filesystem::path& path) {
    auto opened = open_regular_file(path);
    if (!opened) return fail(opened.error());
    text_file file;
    file.path_ = path;
    file.fd_ = std::move(opened->fd);
    file.size_ = opened->size;
    return file;
  }

  [[nodiscard]] bytes identity() const { return os::file_identity(fd_.get()); }
  [[nodiscard]] bool is_empty() const noexcept { return size_ == 0; }

  /// Finds where the last `count` lines begin, and subtracts the number of lines found from `count`. A negative count
  /// means all lines, and is left unchanged.
  [[nodiscard]] result<file_position> find_last_lines(std::int32_t& count, std::uint64_t not_before = 0) const {
    const auto first = not_before <= size_ ? not_before : 0;
    if (count < 0 || is_empty()) return position_at(first);
    if (count == 0) return position_at(size_);
    // Skip the last byte, because a final line break does not begin a new line.
    for (std::uint64_t end = size_ - 1; end > first;) {
      const auto begin = end - std::min(end - first, scan_block_bytes);
      const auto block = read(begin, end - begin);
      if (!block) return fail(block.error());
      for (auto index = block->size(); index > 0; --index) {
        if ((*block)[index - 1] == '\n' && --count == 0) return position_at(begin + index);
      }
      end = begin;
    }
    --count;
    return position_at(first);
  }

  /// Reads at `from`, which may have been recorded in another file. Fails with `not_found` unless `from.preceding`
  /// matches this file. The preceding bytes and the new text are fetched in a single read, so that a truncation cannot
  /// come between them.
  [[nodiscard]] result<file_chunk> read_after(const file_position& from, std::uint32_t bytes_max) const {
    const std::size_t known = from.preceding.size();
    if (from.offset > size_ || known != std::min(from.offset, preceding_bytes_max)) return position_lost();
    const auto content = read(from.offset - known, known + std::min<std::uint64_t>(bytes_max, size_ - from.offset));
    if (!content) return fail(content.error());
    if (!content->starts_with(std::string(from.preceding.begin(), from.preceding.end()))) return position_lost();
    auto text = content->substr(known);
    const bool is_chunk_full = fit_text(text, bytes_max);
    const std::size_t end = known + text.size();
    const auto last = std::string_view{*content}.substr(0, end).substr(end - std::min(end, preceding_bytes_max));
    file_position next{identity(), from.offset + text.size(), bytes(last.begin(), last.end())};
    return file_chunk{std::move(text), std::move(next), /*is_at_end=*/!is_chunk_full};
  }

  /// Like `read_after`, but reads from the beginning if the file has been truncated since the position was recorded.
  [[nodiscard]] result<file_chunk> read_from(const file_position& from, std::uint32_t bytes_max) const {
    auto chunk = read_after(from, bytes_max);
    return has_lost_position(chunk) ? read_after({}, bytes_max) : chunk;
  }

 private:
  [[nodiscard]] std::unexpected<error> errno_failure() const {
    const auto reason = os::system_message(errno);
    return fail(errc::unavailable, "cannot read '{}': {}", path_, reason);
  }

  [[nodiscard]] result<std::string> read(std::uint64_t offset, std::uint64_t count) const {
    std::string text(count, '\0');
    const auto bytes_read = ::pread(fd_.get(), text.data(), text.size(), static_cast<off_t>(offset));
    if (bytes_read < 0) return errno_failure();
    text.resize(static_cast<std::size_t>(bytes_read));
    return text;
  }

  [[nodiscard]] result<file_position> position_at(std::uint64_t offset) const {
    const auto count = std::min(offset, preceding_bytes_max);
    const auto preceding = read(offset - count, count);
    if (!preceding) return fail(preceding.error());
    return file_position{identity(), offset, bytes(preceding->begin(), preceding->end())};
  }

  std::string path_;
  os::file_descriptor fd_;
  std::uint64_t size_{0};
};

std::optional<text_file> find_rotated(const std::filesystem::path& path, const bytes& identity) {
  const auto stem = path.stem().string();
  std::error_code ignored;
  for (std::filesystem::directory_iterator entry{path.parent_path(), ignored}, end; entry != end;
       entry.increment(ignored)) {
    if (!entry->path().filename().string().starts_with(stem)) continue;
    if (auto file = text_file::open(entry->path()); file && file->identity() == identity) return *std::move(file);
  }
  return std::nullopt;
}

result<file_position> find_start(const std::filesystem::path& path, const text_file& file, std::int32_t lines,
                                 last_lines_in scope) {
  auto start = file.find_last_lines(lines);
  if (!start || lines == 0 || scope == last_lines_in::file) return start;
  const auto former = text_file::open(path.string() + ".1");
  return former ? former->find_last_lines(lines) : start;
}

}  // namespace

result<file_chunk> read_chunk(const std::filesystem::path& path, const protocol::file_read& request,
                              last_lines_in scope) {
  const auto file = text_file::open(path);
  if (!request.from) {
    auto start = file ? find_start(path, *file, request.last_lines, scope) : fail(file.error());
    if (!start) return fail(start.error());
    return file_chunk{.next = *std::move(start)};
  }
  const auto& from = *request.from;
  const auto bytes_max = std::clamp(request.bytes_max, protocol::chunk_bytes_min, protocol::chunk_bytes_max);
  if (file && file->identity() == from.file) {
    if (auto chunk = file->read_after(from, bytes_max); !has_lost_position(chunk)) return chunk;
    const auto copy = text_file::open(path.string() + ".1");
    auto rest = copy ? copy->read_after(from, bytes_max) : fail(copy.error());
    if (rest) rest->is_at_end = false;
    return rest && !rest->text.empty() ? rest : file->read_after({}, bytes_max);
  }

  if (const auto rotated = find_rotated(path, from.file)) {
    auto rest = rotated->read_from(from, bytes_max);
    // Stay with the rotated file until the new file has content, because the writer may still append to the old one.
    if (!rest || !file || file->is_empty()) return rest;
    rest->is_at_end = false;
    if (!rest->text.empty()) return rest;
  } else if (const auto former = text_file::open(path.string() + ".1"); former && scope == last_lines_in::both_files) {
    // Two rotations have overtaken the reader. Go on with the oldest lines that are left, on a new line.
    auto rest = former->read_after({}, bytes_max);
    if (rest) rest->is_at_end = false;
    if (rest && !from.preceding.empty() && from.preceding.back() != '\n') rest->text.insert(0, 1, '\n');
    return rest;
  }
  if (!file) return fail(file.error());
  return file->read_after({}, bytes_max);
}

result<file_chunk> read_last_lines(const std::filesystem::path& path, std::uint64_t not_before) {
  const auto file = text_file::open(path);
  std::int32_t count = 3;
  const auto start = file ? file->find_last_lines(count, not_before) : fail(file.error());
  return start ? file->read_from(*start, /*bytes_max=*/1000) : fail(start.error());
}

}  // namespace muster::grid::node::processes
