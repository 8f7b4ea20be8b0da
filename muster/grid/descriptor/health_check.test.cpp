#include "muster/grid/descriptor/health_check.hpp"

#include <gtest/gtest.h>

#include <map>

namespace muster::descriptor {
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
}  // namespace muster::descriptor
