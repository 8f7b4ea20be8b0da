#include "muster/grid/node/advertised_endpoints.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/ice_encoding.hpp"

namespace muster::grid::node {
namespace {

constexpr std::string_view inner_host = "172.17.0.2";
constexpr std::string_view outer_host = "198.51.100.7";

catalog::encoded_proxy tcp_proxy(const std::vector<std::pair<std::string_view, int>>& endpoints) {
  bytes out{1, 'x', 0, 0, 0, 0, 1, 0, 1, 1};
  catalog::append_size(out, endpoints.size());
  for (const auto& [host, port] : endpoints) {
    bytes content{1, 1};
    catalog::append_string(content, host);
    catalog::append_i32(content, port);
    catalog::append_i32(content, /*timeout in milliseconds*/ 60'000);
    content.push_back(0);  // no compression
    catalog::append(out, bytes{1, 0});
    catalog::append_i32(out, static_cast<std::int32_t>(content.size()) + 4);
    catalog::append(out, content);
  }
  return catalog::encoded_proxy::read(out).value();
}

/// What a node behind NAT reports of an adapter that belongs to the second of two IceBox services.
catalog::encoded_proxy reported_for(const catalog::encoded_proxy& registered,
                                    std::vector<catalog::descriptor::property> properties) {
  properties.push_back({"A.AdapterId", "a"});
  const catalog::descriptor::server_plan plan{
      .adapters = {{"other", "A"}, {"a", "A"}},
      .communicators = {{"One", {{"A.AdapterId", "other"}, {"A.PublishedEndpoints", "tcp -h elsewhere -p 1"}}},
                        {"Two", std::move(properties)}}};
  std::vector<protocol::active_adapter> adapters{{"a", registered}};
  advertise_endpoints(adapters, plan,
                      {.facts = {.hostname = "box"},
                       .bound_address = std::string{inner_host},
                       .advertised_address = std::string{outer_host}});
  return adapters.front().proxy;
}

TEST(advertised_endpoints, a_server_behind_nat_is_not_reported_at_its_inner_addresses) {
  EXPECT_EQ(reported_for(tcp_proxy({{"10.8.0.1", 80}, {inner_host, 80}, {inner_host, 40'000}}),
                         {{"A.Endpoints", "tcp -p 80:tcp -h 172.17.0.2"}}),
            tcp_proxy({{outer_host, 80}, {outer_host, 40'000}}));
  EXPECT_EQ(reported_for(tcp_proxy({{"box", 80}}), {{"A.Endpoints", "tcp"}}), tcp_proxy({{outer_host, 80}}));
}

TEST(advertised_endpoints, another_host_of_the_descriptor_stays) {
  EXPECT_EQ(reported_for(tcp_proxy({{"10.8.0.1", 80}, {inner_host, 80}, {"127.0.0.1", 81}}),
                         {{"A.Endpoints", "tcp -h 10.8.0.1 -p 80:tcp -h 172.17.0.2 -p 80:tcp -h localhost"}}),
            tcp_proxy({{"10.8.0.1", 80}, {outer_host, 80}, {"127.0.0.1", 81}}));
  EXPECT_EQ(reported_for(tcp_proxy({{"box", 80}}), {{"A.Endpoints", "tcp -p 80"}, {"Ice.Default.Host", "box"}}),
            tcp_proxy({{"box", 80}}));
}

TEST(advertised_endpoints, published_endpoints_of_the_descriptor_stay) {
  const auto registered = tcp_proxy({{inner_host, 80}});
  EXPECT_EQ(reported_for(registered, {{"A.PublishedEndpoints", "tcp -h 172.17.0.2 -p 80"}}), registered);
}

TEST(advertised_endpoints, a_local_caller_gets_the_inner_address_only_for_the_machines_own_servers) {
  const std::vector<protocol::active_adapter> own{{"a", tcp_proxy({{inner_host, 80}})}};
  EXPECT_EQ(with_local_hosts(tcp_proxy({{outer_host, 80}, {outer_host, 81}, {"10.8.0.1", 80}}), outer_host, own),
            tcp_proxy({{inner_host, 80}, {outer_host, 81}, {"10.8.0.1", 80}}));
}

}  // namespace
}  // namespace muster::grid::node
