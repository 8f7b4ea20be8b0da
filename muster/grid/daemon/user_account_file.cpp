#include "muster/grid/daemon/user_account_file.hpp"

#include <algorithm>

#include "muster/base/trim.hpp"
#include "muster/grid/daemon/text_file.hpp"

namespace muster::grid::daemon {
namespace {

constexpr std::string_view blanks = " \t\r";

}  // namespace

result<user_accounts> load_user_accounts(const std::filesystem::path& file) {
  const auto content = read_text_file(file, user_account_file_bytes_max);
  if (!content) {
    return fail(content.error().code, "{}; expected a file with a line 'account user' for each user",
                content.error().message);
  }
  return parse_user_accounts(*content, file.string());
}

result<user_accounts> parse_user_accounts(std::string_view text, std::string_view file_name) {
  user_accounts out;
  for (std::size_t line_number = 1; !text.empty(); ++line_number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trim(text.substr(0, std::min(text.find_first_of("#\n"), end)), blanks);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty()) continue;
    const std::size_t gap = line.find_first_of(blanks);
    if (gap == std::string_view::npos) {
      return fail(errc::invalid_argument, "{} line {}: '{}' has no user; expected an account, a space and a user",
                  file_name, line_number, line);
    }
    out.insert_or_assign(std::string{trim(line.substr(gap), blanks)}, std::string{line.substr(0, gap)});
  }
  return out;
}

}  // namespace muster::grid::daemon
