#include <gtest/gtest.h>

#include <map>
#include <string>

#include "muster/base/base64.hpp"
#include "muster/grid/front_end/exchanges.hpp"

namespace muster::grid::front_end {
namespace {

enum class sent_from : std::uint8_t { loopback, proxy, elsewhere };

struct admission_case {
  api::front_end_kind kind;
  sent_from place;
  std::map<std::string, std::string, std::less<>> headers;
  api::right needed;
  /// "NAME RIGHT" if the request gets in, or else the status. A "?" marks credentials that a verifier may yet accept.
  std::string expected;
  api::right anonymous{api::right::none};
};

result<std::optional<api::principal>> find_test_token(std::string_view token) {
  if (token == "early") return fail(errc::unavailable, "the tokens are not known yet");
  if (token == "reader") return api::principal{"rita", api::right::read};
  if (token == "root") return api::principal{"ada", api::right::admin};
  return std::nullopt;
}

std::string outcome_of(const admission_case& row) {
  // 192.0.2.0/24 is reserved for documentation, so no machine has that address.
  daemon::http_request request{"GET", "/api/v1/status", row.headers,
                               row.place == sent_from::elsewhere ? "192.0.2.77" : "127.0.0.1",
                               row.place != sent_from::elsewhere};
  if (row.place == sent_from::proxy) request.headers["x-forwarded-for"] = "192.0.2.77";
  request.headers.try_emplace("host", "grid.example.org:8500");
  const api::admission_rules rules{row.kind, row.anonymous, {{"grid.example.org"}, "consul", "Hosts"}};
  const auto sender = sender_of(request, rules, /*uses_tls=*/false);
  if (!sender) return std::to_string(api::to_response(sender.error()).status);
  const auto [user, unknown] = api::judge(rules, *sender, row.needed, find_test_token);
  if (user) return fmt::format("{} {}", user->name, to_string(user->right));
  return fmt::format("{}{}", user.error().status, unknown ? "?" : "");
}

TEST(admission, follows_one_table_at_replicas_and_agents) {
  using enum api::front_end_kind;
  using enum api::right;
  using enum sent_from;
  using header = std::pair<const std::string, std::string>;
  const auto token = [](const std::string& secret) { return header{"authorization", "Bearer " + secret}; };
  const auto login = [](const std::string& text) { return header{"authorization", "Basic " + to_base64(text)}; };
  const header foreign_host{"host", "rebound.example.com"};
  const header foreign_page{"origin", "http://other.example.com"};

  const std::vector<admission_case> table{
      // Without credentials, only an agent trusts its own machine, and only as far as registering.
      {replica, loopback, {}, read, "401"},
      {replica, elsewhere, {}, read, "anonymous read", read},
      {replica, elsewhere, {}, register_services, "401", read},
      {agent, loopback, {}, register_services, "anonymous register"},
      {agent, loopback, {}, admin, "401"},
      {agent, proxy, {}, read, "401"},
      {agent, elsewhere, {}, read, "401"},
      {agent, elsewhere, {}, register_services, "anonymous register", register_services},
      // A token has its own right, also as a password.
      {replica, elsewhere, {token("root")}, admin, "ada admin"},
      {agent, elsewhere, {token("root")}, admin, "ada admin"},
      {replica, proxy, {login("any:reader")}, read, "rita read"},
      {agent, proxy, {login("any:reader")}, read, "rita read"},
      {replica, elsewhere, {token("reader")}, register_services, "403", register_services},
      {agent, elsewhere, {token("reader")}, register_services, "403"},
      // Only an agent ignores credentials that it does not need.
      {replica, loopback, {token("wrong")}, read, "401?", read},
      {agent, loopback, {token("wrong")}, read, "anonymous register"},
      {agent, loopback, {token("reader")}, register_services, "anonymous register"},
      {agent, loopback, {token("early")}, read, "anonymous register"},
      {agent, elsewhere, {token("wrong")}, read, "401?"},
      {agent, elsewhere, {token("early")}, read, "503"},
      {replica, elsewhere, {login("ann:secret")}, admin, "401?"},
      {replica, elsewhere, {{"authorization", "Digest x"}}, read, "401", read},
      // Under a foreign name, only a bearer token counts.
      {replica, loopback, {foreign_host}, read, "403", read},
      {agent, loopback, {foreign_host}, read, "403", read},
      {replica, loopback, {foreign_host, login("any:root")}, read, "403"},
      {agent, loopback, {foreign_host, login("any:root")}, read, "403"},
      {agent, loopback, {foreign_host, token("wrong")}, read, "401?", read},
      {agent, loopback, {foreign_host, token("reader")}, register_services, "403"},
      {replica, elsewhere, {foreign_host, token("root")}, admin, "ada admin"},
      {agent, elsewhere, {foreign_host, token("root")}, admin, "ada admin"},
      // A page of another origin never gets in.
      {replica, loopback, {foreign_page, token("root")}, read, "403"},
      {agent, loopback, {foreign_page, token("root")}, read, "403"},
      {agent, loopback, {{"sec-fetch-site", "cross-site"}}, read, "403"},
      {agent, loopback, {{"origin", "http://grid.example.org:8500"}}, read, "anonymous register"},
  };
  for (std::size_t row = 0; row < table.size(); ++row) {
    EXPECT_EQ(outcome_of(table[row]), table[row].expected) << "row " << row;
  }
}

TEST(admission, grants_nothing_without_a_token_if_the_grid_requires_one) {
  using enum api::right;
  const auto admits = [](api::front_end_kind kind, api::right anonymous, const api::credentials& sender) {
    const api::admission_rules rules{.kind = kind, .anonymous = anonymous, .grid_requires_token = [] { return true; }};
    return api::judge(rules, sender, read, find_test_token).admission.has_value();
  };
  using enum api::front_end_kind;
  EXPECT_FALSE(admits(agent, register_services, {.granted = register_services}));
  EXPECT_FALSE(admits(agent, none, {.authorization = "Bearer wrong", .granted = register_services}));
  EXPECT_TRUE(admits(agent, none, {.authorization = "Bearer reader"}));
  EXPECT_TRUE(admits(agent, none, {.granted = register_services, .renews_check = true}));
  // A replica ignores what an agent has granted, but keeps its own setting.
  EXPECT_FALSE(admits(replica, none, {.granted = register_services, .renews_check = true}));
  EXPECT_TRUE(admits(replica, read, {}));
}

}  // namespace
}  // namespace muster::grid::front_end
