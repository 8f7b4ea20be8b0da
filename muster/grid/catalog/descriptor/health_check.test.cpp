#include "muster/grid/catalog/descriptor/health_check.hpp"

#include <gtest/gtest.h>

#include <map>

namespace muster::grid::catalog::descriptor {
namespace {

std::string check_as_text(std::map<std::string, std::string> properties) {
  const auto check = read_health_check([&](const std::string& name) -> std::string_view { return properties[name]; });
  if (!check) return check.error().message;
  return *check ? fmt::format("{} {} {}", (*check)->host, (*check)->port, (*check)->path) : "none";
}

TEST(a_health_check, names_a_port_or_a_url) {
  EXPECT_EQ(check_as_text({}), "none");
  EXPECT_EQ(check_as_text({{"Muster.Check", "tcp:81"}}), "localhost 81 ");
  EXPECT_EQ(check_as_text({{"Muster.Check", "tcp:[::1]:81"}}), "::1 81 ");
  EXPECT_EQ(check_as_text({{"Muster.Check", "http://a:81/b?c=d:e#f"}}), "a 81 /b?c=d:e");
  EXPECT_EQ(check_as_text({{"Muster.Check", "https://[::1]?a"}}), "::1 443 /?a");
}

TEST(a_health_check, of_grpc_may_name_a_service) {
  EXPECT_EQ(check_as_text({{"Muster.Check", "grpc:a:81"}}), "a 81 ");
  EXPECT_EQ(check_as_text({{"Muster.Check", "grpcs:[::1]:81/shop.Till/x"}}), "::1 81 shop.Till/x");
  EXPECT_EQ(parse_check_target("grpc:a:81/").value().protocol, check_protocol::grpc);
  EXPECT_EQ(parse_check_target("grpcs:a:81").value().protocol, check_protocol::grpcs);
  for (const auto* target : {"grpc:", "grpc:81", "grpc:a/b:81", "grpc://a:81", "grpcs::81"}) {
    EXPECT_FALSE(parse_check_target(target)) << target;
  }
}

TEST(a_health_check, has_the_login_of_its_url_in_a_header) {
  const auto moved = [](std::string url, std::vector<std::string> headers = {}) {
    move_login_to_header(url, headers);
    for (const auto& header : headers) url += " " + header;
    return url;
  };
  EXPECT_EQ(moved("http://u:p@a:81/b"), "http://a:81/b Authorization: Basic dTpw");
  EXPECT_EQ(moved("https://u:%40@@a"), "https://a Authorization: Basic dTpAQA==");
  EXPECT_EQ(moved("http://u@a"), "http://a Authorization: Basic dTo=");
  EXPECT_EQ(moved("http://u:p@a", {"authorization: x"}), "http://a authorization: x");
  for (const auto* url : {"http://a/u@b", "http://%@a/", "u@a:81", ""}) EXPECT_EQ(moved(url), url);
}

TEST(a_health_check, with_an_invalid_value_is_refused_by_name) {
  for (const std::string target : {"1", "tcp:", "tcp:0", "tcp:65536", "tcp:a", "tcp://a:1", "http://", "http://a:b/",
                                   "http://u@a/", "http://a/\r\nX: y", "http://[/"}) {
    EXPECT_TRUE(check_as_text({{"Muster.Check", target}}).starts_with("Muster.Check=" + target + ": expected"))
        << target;
  }
  for (const std::string name : {"Interval", "Timeout", "Grace", "Failures", "Restart"}) {
    EXPECT_TRUE(check_as_text({{"Muster.Check", "ice"}, {"Muster.Check." + name, "-1"}})
                    .starts_with("Muster.Check." + name + "=-1: expected"));
  }
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
