#include "muster/grid/front_end/dns/responder.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sstream>

namespace muster::grid::front_end::dns {
namespace {

/// tests/integration/test_dns.py has the answers. These tests are about an agent's view, with only some services.
class partial_view : public ::testing::Test {
 protected:
  static bytes query_for(std::string_view name, record_type type = record_type::a) {
    bytes out{'i', 'd', 1, 0, 0, 1, 0, 0, 0, 0, 0, 0};
    std::istringstream labels{std::string{name}};
    for (std::string label; std::getline(labels, label, '.');) {
      out.push_back(static_cast<std::uint8_t>(label.size()));
      out.insert(out.end(), label.begin(), label.end());
    }
    out.insert(out.end(), {0, 0, static_cast<std::uint8_t>(type), 0, 1});
    return out;
  }
  static response_code code_of(const bytes& reply) { return static_cast<response_code>(reply.at(3) % 16); }

  void add(const std::string& name, const std::string& address) {
    catalog::registration record;
    record.instance.id = name;
    record.instance.address = address;
    services::service whole{name, ++view_.index};
    whole.instances.put(name, {.record = std::make_shared<const catalog::registration>(record)});
    view_.by_name.put(name, whole);
  }
  lookups lookups_of(std::string_view name, record_type type = record_type::a) {
    return responder_.lookups_of(query_for(name, type), /*sender=*/{}, view_);
  }
  bytes answer(std::string_view name) {
    return responder_.answer(query_for(name), /*sender=*/{}, carrier::udp, &view_);
  }

  services::view view_;
  responder responder_{{.dns = {.domain = "example", .networks = {config::ip_network{}}}}, /*seed=*/1};
};

TEST_F(partial_view, a_query_looks_up_each_name_that_it_may_mean) {
  EXPECT_EQ(lookups_of("WEB.service.dc1.example"), lookups{{"web"}});
  EXPECT_EQ(lookups_of("_web._blue.service.consul", record_type::srv), lookups{{"web"}});
  EXPECT_EQ(lookups_of("blue.a.web.service.consul"), (lookups{{"blue.a.web", "a.web", "web"}}));
  add("a.web", "192.0.2.1");
  EXPECT_EQ(lookups_of("blue.a.web.service.consul"), (lookups{{"blue.a.web", "a.web"}}));
}

TEST_F(partial_view, other_names_and_refused_queries_look_up_nothing) {
  for (const auto* name : {"service.consul", "c0000201.addr.dc1.consul", "web.service.test"}) {
    EXPECT_EQ(lookups_of(name), lookups{}) << name;
  }
  const auto stranger = *config::parse_ip_address("192.0.2.1");
  EXPECT_EQ(responder_.lookups_of(query_for("web.service.consul"), stranger, view_), lookups{});
  EXPECT_EQ(responder_.lookups_of(bytes{1, 2}, /*sender=*/{}, view_), lookups{});
}

TEST_F(partial_view, a_service_that_arrives_brings_its_aliases) {
  EXPECT_EQ(lookups_of("one.service.consul"), lookups{{"one"}});
  add("one", "two.service.consul.");
  EXPECT_EQ(lookups_of("one.service.consul"), (lookups{{"one", "two"}}));
  EXPECT_EQ(lookups_of("one.service.consul", record_type::srv), lookups{{"one"}});
  add("two", "a.node.consul");
  EXPECT_EQ(lookups_of("one.service.consul"), (lookups{{"one", "two"}, {"a"}}));
  add("two", "one.service.consul");
  EXPECT_EQ(lookups_of("one.service.consul"), (lookups{{"one", "two"}}));
  add("two", "192.0.2.1");
  EXPECT_EQ(answer_count(answer("one.service.consul")), 2U);
}

TEST_F(partial_view, a_summary_ends_the_search_and_makes_its_parent_exist) {
  EXPECT_EQ(code_of(answer("web.service.consul")), response_code::no_such_name);
  view_.summaries.put("a.web", {"a.web"});
  ++view_.catalog_index;
  EXPECT_EQ(lookups_of("blue.a.web.service.consul"), (lookups{{"blue.a.web", "a.web"}}));
  EXPECT_EQ(code_of(answer("web.service.consul")), response_code::no_error);
}

TEST_F(partial_view, a_node_resolves_to_the_current_address_of_its_host) {
  EXPECT_EQ(code_of(answer("a.lan.node.consul")), response_code::no_such_name);
  add("web", "a.lan.node.consul");
  for (const int last : {1, 2}) {
    view_.hosts.put("a.lan",
                    std::make_shared<const catalog::host>(catalog::host{"A.lan", fmt::format("192.0.2.{}", last)}));
    for (const auto* name : {"a.lan.node.consul", "A.LAN.node.dc1.example", "web.service.consul"}) {
      const auto reply = answer(name);
      EXPECT_EQ(bytes(reply.end() - 4, reply.end()), (bytes{192, 0, 2, static_cast<std::uint8_t>(last)})) << name;
    }
  }
  EXPECT_EQ(code_of(answer("lan.node.consul")), response_code::no_error);
  EXPECT_EQ(code_of(answer("node.consul")), response_code::no_error);
  EXPECT_EQ(code_of(answer("b.lan.node.consul")), response_code::no_such_name);
}

TEST_F(partial_view, memory_does_not_grow_with_ever_new_names) {
  for (int second = 0; second < 3600; ++second) {
    responder_.forget_unused(instant{} + std::chrono::seconds{second});
    answer(fmt::format("name{}.service.consul", second));
    ASSERT_LE(responder_.kept_count(), 3U * 60U) << second;
  }
}

TEST_F(partial_view, a_server_failure_repeats_the_id_and_the_question) {
  auto expected = query_for("web.service.consul");
  const auto reply = server_failure(expected);
  expected[2] |= 0x80U;
  expected[3] = 2;
  EXPECT_EQ(reply, expected);
  EXPECT_EQ(code_of(reply), response_code::server_failure);
  EXPECT_TRUE(server_failure(reply).empty());
}

}  // namespace
}  // namespace muster::grid::front_end::dns
