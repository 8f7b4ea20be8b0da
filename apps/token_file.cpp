#include "apps/token_file.hpp"

#include <sys/stat.h>

#include "muster/grid/daemon/text_file.hpp"

namespace muster::apps {

result<api::token_table> read_tokens(const std::string& path) {
  const auto text = os::read_text_file(path, /*bytes_max=*/std::size_t{1} << 20U);
  if (!text) return fail(text.error());
  auto tokens = api::parse_tokens(*text);
  if (!tokens) return fail(tokens.error().code, "{}: {}", path, tokens.error().message);
  return tokens;
}

void token_file::refresh() {
  if (path_.empty()) return;
  struct stat status {};
  if (::stat(path_.c_str(), &status) != 0) status.st_size = -1;
  const decltype(stamp_) stamp{static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec,
                               status.st_ctim.tv_nsec};
  if (std::exchange(stamp_, stamp) == stamp && failure_.empty()) return;
  const auto tokens = read_tokens(path_);
  const auto failure = tokens ? "" : tokens.error().message;
  if (std::exchange(failure_, failure) != failure && !tokens) {
    log_.write(event{severity::warning, "tokens_unreadable"}.with("message", failure));
  }
  tokens_ = tokens.value_or(api::token_table{});
}

std::optional<api::principal> token_file::owner_of(std::string_view hash) const {
  const auto found = tokens_.find(hash);
  return found != tokens_.end() ? std::optional{found->second} : std::nullopt;
}

}  // namespace muster::apps
