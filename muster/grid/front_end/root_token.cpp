#include "muster/grid/front_end/root_token.hpp"

#include <filesystem>

#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/front_end/first_token.hpp"

namespace muster::grid::front_end {

root_token::root_token(const api::backend& replica, event_log& log) {
  if (!replica.settings.services.accepts_agents || replica.first_token_file.empty()) return;
  const auto file = std::filesystem::path{replica.first_token_file}.replace_filename(root_token_name);
  if (const auto token = read_or_create_token(file)) {
    hash_ = daemon::hash_of_token(*token);
  } else {
    log.write(event{severity::warning, "tokens_unreadable"}.with(
        "message", token.error().message + "; `root-token` is not accepted until you fix this and restart the agent"));
  }
}

bool root_token::is_shown_by(const api::credentials& sender) const {
  const auto given = sender.is_local ? api::parse_authorization(sender.authorization) : std::nullopt;
  return given && daemon::hash_of_token(given->secret) == hash_;
}

}  // namespace muster::grid::front_end
