#include "muster/grid/daemon/text_file.hpp"

#include <sys/mman.h>

#include <cerrno>

#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::daemon {

result<std::string> read_text_file(const std::filesystem::path& file, std::size_t bytes_max, lone_cr line_ends) {
  const auto content = os::read_file(file, bytes_max);
  if (!content) return fail(content.error());
  const std::string text{content->begin(), content->end()};
  if (text.contains('\0')) {
    return fail(errc::invalid_argument, "'{}' contains NUL bytes, so it may be UTF-16: save it as UTF-8",
                file.string());
  }
  // Refuse "a\rb", whose lines are separated by CR alone. Accept "a\r", a single line with a trailing CR.
  if (line_ends == lone_cr::refused && !text.contains('\n') && text.find('\r') < trim_back(text, " \t\r").size()) {
    return fail(errc::invalid_argument, "the lines of '{}' end with CR alone: save it with LF or CR LF", file.string());
  }
  return std::string{without_byte_order_mark(text)};
}

result<os::file_descriptor> file_in_memory(std::string_view text) {
  os::file_descriptor file{::memfd_create("text", MFD_CLOEXEC)};
  if (!file) return os::storage_failure(errno, "cannot create a file in memory");
  const auto written =
      os::write_all(file.get(), {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()}, "memory");
  if (!written) return fail(written.error());
  return file;
}

}  // namespace muster::grid::daemon
