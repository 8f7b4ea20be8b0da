#include "muster/grid/front_end/first_token.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>

#include "muster/base/trim.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/daemon/new_file.hpp"
#include "muster/grid/daemon/text_file.hpp"

namespace muster::grid::front_end {
namespace {

constexpr std::string_view first_token_name = "admin";
/// How often to check at startup whether the replica is serving. The interval is short, because a script needs the
/// first admin token as soon as it is.
constexpr duration first_token_poll_at_start = std::chrono::milliseconds{5};
constexpr duration first_token_retry_delay = std::chrono::milliseconds{250};

bool has_known_token(const std::string& file, const catalog::state& stored) {
  const auto token = parse_first_token(daemon::read_text_file(file, first_token_bytes_max).value_or(""));
  return token && stored.tokens().get(daemon::hash_of_token(*token)) != nullptr;
}

}  // namespace

std::optional<std::string> parse_first_token(std::string_view text) {
  constexpr std::size_t size_min = 32;
  const auto token = trim(text, " \t\r\n");
  const bool is_word = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (!is_word || token.size() < size_min || text.size() > first_token_bytes_max) return std::nullopt;
  return std::string{token};
}

result<std::string> read_or_create_token(const std::string& file) {
  const auto text = daemon::read_text_file(file, first_token_bytes_max);
  if (text) {
    if (auto token = parse_first_token(*text)) return *std::move(token);
    return fail(errc::invalid_argument,
                "'{}' has no token of at least 32 characters; remove the file to get a new token", file);
  }
  if (text.error().code != errc::not_found) return fail(text.error());
  auto token = daemon::make_bearer_token();
  return daemon::create_new_file(file, token + '\n', daemon::secret_file_mode).transform([&] { return token; });
}

bool needs_first_token(const registry::published_state& state, const std::string& file) {
  const auto& stored = state.view.state;
  return !file.empty() && state.accepts_changes &&
         (stored.tokens().empty() || (state.origin.is_just_restored && !has_known_token(file, stored)));
}

void first_token::start() {
  if (!replica_.first_token_file.empty()) strand_.post([this] { attempt(); });
}

void first_token::attempt() {
  const auto state = replica_.runtime.current();
  if (!state->is_serving) {
    const bool is_starting = strand_.now() - started_at_ < std::chrono::seconds{10};
    return attempt_in(is_starting ? first_token_poll_at_start : first_token_retry_delay);
  }
  if (state->origin.awaits_role) {
    return attempt_in(first_token_retry_delay);  // this replica may still become the master
  }
  const auto& file = replica_.first_token_file;
  if (name_.empty() && !state->view.state.tokens().empty()) {
    if (!needs_first_token(*state, file)) return;
    // Move the old file aside instead of reusing its token, which may have been revoked or may belong to another grid.
    std::error_code failure;
    auto kept_as = file + ".old";
    for (int number = 2; std::filesystem::exists(kept_as, failure); ++number) {
      kept_as = fmt::format("{}.old-{}", file, number);
    }
    std::filesystem::rename(file, kept_as, failure);
    if (failure && failure != std::errc::no_such_file_or_directory) {
      return handle_outcome(fail(errc::io_error, "cannot rename '{}': {}", file, failure.message()));
    }
    name_ = fmt::format("{}-{}", first_token_name, state->term.number);
  }
  if (!state->accepts_changes) return attempt_in(first_token_retry_delay);
  const auto token = read_or_create_token(file);
  if (!token) return handle_outcome(fail(token.error()));
  replica_.administration->add_token(
      {.user = "muster"},
      {name_.empty() ? std::string{first_token_name} : name_, "admin", daemon::hash_of_token(*token)},
      [this](const registry::admin_result<void>& outcome) {
        strand_.post([this, outcome] { outcome ? handle_outcome({}) : handle_outcome(fail(outcome.error().cause)); });
      });
}

void first_token::handle_outcome(const result<void>& outcome) {
  if (outcome) return log_.write(event{severity::info, "first_token_stored"}.with("file", replica_.first_token_file));
  if (const auto& message = outcome.error().message; std::exchange(logged_failure_, message) != message) {
    log_.write(event{severity::warning, "first_token_failed"}.with(
        "message", "cannot store the first admin token, and will retry: " + message));
  }
  attempt_in(first_token_retry_delay);
}

void first_token::attempt_in(duration delay) {
  strand_.at(strand_.now() + delay, [this] { attempt(); });
}

}  // namespace muster::grid::front_end
