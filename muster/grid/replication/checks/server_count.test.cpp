#include "muster/grid/replication/checks/server_count.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <vector>

namespace muster::grid::replication {
namespace {

constexpr int usual_port = 4061;

server_claims listening_at(const std::string& host, int port = usual_port) {
  return {.advertised = {{host, port}}, .owned = {host, "127.0.0.1", "::1"}};
}

TEST(an_address, that_leads_to_a_server_behind_nat_counts_only_if_the_server_advertises_it) {
  server_survey survey{"a", {{"a", listening_at("172.17.0.2")}, {"b", listening_at("172.17.0.2")}}};
  EXPECT_EQ(count_servers_at({"", "10.0.0.1", usual_port, "a"}, survey), reach::forwarded);
  EXPECT_EQ(count_servers_at({"", "10.0.0.2", usual_port, "b"}, survey), reach::forwarded);
  survey.servers["a"].advertised = {{"10.0.0.1", usual_port}};
  survey.servers["b"].advertised = {{"B.example", usual_port}};
  EXPECT_EQ(count_servers_at({"", "10.0.0.1", usual_port}, survey), reach::answered);
  EXPECT_EQ(count_servers_at({"b.example", "10.0.0.2", usual_port, "b"}, survey), reach::answered);
}

TEST(an_address, is_forwarded_if_only_its_host_belongs_to_the_server) {
  const server_survey survey{"a", {{"a", listening_at("10.0.0.1")}}};
  EXPECT_EQ(count_servers_at({"", "10.0.0.1", /*port=*/5000, "a"}, survey), reach::forwarded);
  EXPECT_EQ(count_servers_at({"", "10.0.0.1", /*port=*/5000}, survey), reach::not_reached);
}

TEST(an_address, of_the_other_ip_version_counts_in_any_notation) {
  server_survey survey{"a", {{"a", listening_at("10.0.0.1")}, {"b", listening_at("10.0.0.2")}}};
  survey.servers["b"].owned.insert("fd00::2");
  EXPECT_EQ(count_servers_at({"", "fd00:0::2", usual_port}, survey), reach::answered);
  EXPECT_EQ(count_servers_at({"all", "fd00::3", usual_port}, survey), reach::not_reached);
}

TEST(a_name_for_loopback, means_the_asker_unless_nothing_else_reaches_the_asker) {
  const server_survey survey{"a", {{"a", listening_at("10.0.0.1")}}};
  for (const char* host : {"127.0.1.1", "127.0.0.1", "::1"}) {
    EXPECT_EQ(count_servers_at({"own", host, usual_port}, survey), reach::answered) << host;
  }
  EXPECT_EQ(count_servers_at({"", "127.0.0.2", usual_port}, survey), reach::not_reached);
  EXPECT_EQ(count_servers_at({"own", "127.0.1.1", /*port=*/5061}, survey), reach::not_reached);
  EXPECT_EQ(count_servers_at({"all", "127.0.1.1", usual_port}, {"a", {{"a", listening_at("127.0.0.1")}}}),
            reach::not_reached);
}

/// Servers with the same --join list, of which no two claim the same entry. All have the same private address.
struct random_network {
  static constexpr int no_server = -1;

  random_network() {
    const auto server_count = *rc::gen::inRange(1, 6);
    for (int index = 0; index < server_count; ++index) servers.push_back(listening_at("172.17.0.2"));
    grid_of.assign(servers.size(), no_server);
    for (auto count = *rc::gen::inRange(1, 6); count > 0; --count) {
      const auto host = fmt::format(fmt::runtime(*rc::gen::element("10.0.0.{}", "fd00::{}")), count);
      const int claimant = *rc::gen::inRange(no_server, server_count);
      addresses.emplace_back(host, claimant);
      if (claimant == no_server) continue;
      auto& claims = servers.at(static_cast<std::size_t>(claimant));
      if (*rc::gen::arbitrary<bool>()) {
        claims.owned.insert(host);
      } else {
        claims.advertised.emplace(host, usual_port);
      }
    }
  }

  /// Runs `muster bootstrap`, and returns whether it creates a grid. `route` gives the server to which an address leads
  /// this time. The servers that have answered join the new grid.
  template <typename Route>
  bool bootstrap(int asker, const Route& route) {
    std::set<int> heard{asker};
    std::vector<probed_address> probes;
    for (const auto& [host, claimant] : addresses) {
      probes.push_back({"", host, usual_port});
      const int reached = route(claimant);
      if (reached == no_server) continue;
      heard.insert(reached);
      probes.back().answered_by = std::to_string(reached);
    }
    server_survey survey{std::to_string(asker)};
    for (const int one : heard) {
      if (grid_of.at(static_cast<std::size_t>(one)) != no_server) return false;
      survey.servers[std::to_string(one)] = servers.at(static_cast<std::size_t>(one));
    }
    const auto is_counted = [&](const auto& probe) { return count_servers_at(probe, survey) == reach::answered; };
    if (!std::ranges::all_of(probes, is_counted)) return false;
    for (const int one : heard) grid_of.at(static_cast<std::size_t>(one)) = asker;
    return true;
  }

  [[nodiscard]] int any_server(int first = 0) const {
    return *rc::gen::inRange(first, static_cast<int>(servers.size()));
  }

  std::vector<server_claims> servers;
  std::vector<std::pair<std::string, int>> addresses;  ///< each host of --join, and the server that claims it
  std::vector<int> grid_of;                            ///< for each server, the one that has created its grid
};

RC_GTEST_PROP(counting_servers, never_allows_a_second_grid_wherever_the_addresses_lead, ()) {
  random_network network;
  int grid_count = 0;
  for (int attempt = 0; attempt < 20; ++attempt) {
    const int asker = network.any_server();
    const auto route = [&](int claimant) {
      return *rc::gen::element(claimant, asker, random_network::no_server, network.any_server());
    };
    grid_count += network.bootstrap(asker, route) ? 1 : 0;
  }
  RC_ASSERT(grid_count <= 1);
}

RC_GTEST_PROP(counting_servers, allows_the_first_grid_if_each_address_leads_to_the_server_that_claims_it, ()) {
  random_network network;
  std::erase_if(network.addresses, [](const auto& address) { return address.second == random_network::no_server; });
  const int asker = network.any_server();
  const bool reaches_itself = *rc::gen::arbitrary<bool>();
  RC_ASSERT(network.bootstrap(
      asker, [&](int claimant) { return claimant != asker || reaches_itself ? claimant : random_network::no_server; }));
}

}  // namespace
}  // namespace muster::grid::replication
