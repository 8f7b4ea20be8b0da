#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::grid::daemon {

/// Maps each user, for example the `user` attribute of a server's descriptor, to an operating system account.
using user_accounts = std::map<std::string, std::string, std::less<>>;

inline constexpr std::size_t user_account_file_bytes_max = 16U << 20U;

/// Reads a file in the format of Ice's `IceGrid.Registry.UserAccounts`, with one line `account user` for each user. The
/// user is the whole rest of the line, because it may be a certificate's distinguished name, with spaces and quotes.
/// If a user appears twice, the later line counts. Comments begin with #.
///
/// Fails with the errors of `read_text_file`, or with `invalid_argument` and the line's number if a line does not have
/// this format.
[[nodiscard]] result<user_accounts> load_user_accounts(const std::filesystem::path& file);
[[nodiscard]] result<user_accounts> parse_user_accounts(std::string_view text, std::string_view file_name);

}  // namespace muster::grid::daemon
