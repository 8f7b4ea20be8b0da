// The integration tests of sessions cover their timeouts, limits and the update lock.

#include "muster/grid/registry/clients/session_registry.hpp"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace muster::grid::registry {
namespace {

/// A strand that runs its functions when the test says so.
class stepped_strand final : public executor {
 public:
  result<void> try_post(task function) override {
    queue_.push_back(std::move(function));
    return {};
  }
  bool post(task function) override { return try_post(std::move(function)).has_value(); }
  void at_turn_end(task /*hook*/) override {}
  void wake_at(instant /*deadline*/) override {}
  [[nodiscard]] instant now() const override { return {}; }

  void run() {
    for (auto& function : std::exchange(queue_, {})) function();
  }

 private:
  std::vector<task> queue_;
};

struct token_login : ::testing::Test {
  using hashes = std::vector<std::string>;

  /// Adds an administrator's token. Through the result, a test can change the token without changing the map.
  catalog::access_token& add_token(const std::string& hash) {
    auto* record = new catalog::named<catalog::stored_token>{hash, {.content = {.right = "admin", .hash = hash}}};
    tokens.set(record);
    return record->value.content;
  }

  /// Creates a session, and ends the turn as `registry::replica_runtime` does.
  void log_in(const std::string& hash) {
    sessions.create({.kind = session::session_kind::admin,
                     .user = "alice",
                     .on_ended = [this, hash] { ended.push_back(hash); },
                     .token_hash = hash},
                    [](const result<session::session_id>& id) { EXPECT_TRUE(id.has_value()); });
    strand.run();
    sessions.follow_tokens(tokens);
  }

  stepped_strand strand;
  daemon::metrics::registry_metrics counters;
  session_registry sessions{strand, counters, session::session_options{}};
  catalog::token_map tokens;
  hashes ended;
};

TEST_F(token_login, does_not_check_the_tokens_of_all_other_sessions) {
  auto& decoy = add_token("decoy");
  add_token("valid");
  log_in("decoy");
  decoy.right = "read";  // from now on, any check of the first session ends it
  log_in("valid");
  EXPECT_EQ(ended, hashes{});
  add_token("new");
  sessions.follow_tokens(tokens);
  EXPECT_EQ(ended, hashes{"decoy"}) << "a change of the tokens checks all sessions";
}

TEST_F(token_login, ends_if_its_token_was_removed_while_the_request_was_queued) {
  add_token("valid");
  log_in("valid");
  log_in("removed");
  EXPECT_EQ(ended, hashes{"removed"});
}

}  // namespace
}  // namespace muster::grid::registry
