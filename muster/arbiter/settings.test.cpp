#include "muster/arbiter/settings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/scratch_directory.hpp"

namespace muster::arbiter {
namespace {

using ::testing::HasSubstr;

class arbiter_settings : public ::testing::Test {
 protected:
  arbiter_settings() {
    for (const char* name : {"namespace", "token", "ca.crt"}) std::ofstream{account_.path() / name} << "shop\n";
  }
  [[nodiscard]] std::string refusal(options settings) const {
    if (settings.key.empty()) settings.key = "record";
    const auto complete = complete_options(std::move(settings), pod_);
    return complete ? "" : complete.error().message;
  }

  tests::scratch_directory account_;
  pod_environment pod_{"::1", "443", account_.path()};
  const std::vector<std::string> plain_{"http://localhost:1"};
  const std::vector<std::string> encrypted_{"https://localhost:1"};
};

TEST_F(arbiter_settings, a_pod_needs_only_kind_and_key) {
  const auto complete = complete_options({.kind = "kubernetes", .key = "record"}, pod_).value();
  EXPECT_THAT(complete.endpoints, ::testing::ElementsAre("https://[::1]:443"));
  EXPECT_EQ(complete.kubernetes_namespace, "shop");
  EXPECT_EQ(complete.token_file, account_.path() / "token");
  EXPECT_EQ(complete.ca_file, account_.path() / "ca.crt");
}

TEST_F(arbiter_settings, the_accounts_token_is_not_sent_without_tls) {
  EXPECT_EQ(complete_options({.kind = "kubernetes", .endpoints = plain_, .key = "a"}, pod_).value().token_file, "");
}

TEST_F(arbiter_settings, a_protection_that_would_have_no_effect_is_refused) {
  EXPECT_THAT(refusal({.kind = "etcd", .endpoints = plain_, .ca_file = "ca"}), HasSubstr("needs https"));
  EXPECT_THAT(refusal({.kind = "etcd", .endpoints = {encrypted_[0], plain_[0]}}), HasSubstr("mix http and https"));
  EXPECT_THAT(refusal({.kind = "etcd", .endpoints = encrypted_, .key_file = "k"}), HasSubstr("both a certificate"));
  EXPECT_THAT(refusal({.kind = "etcd", .endpoints = plain_, .password_file = "p"}), HasSubstr("both a user"));
  EXPECT_THAT(refusal({.kind = "etcd", .endpoints = encrypted_, .token_file = "t"}), HasSubstr("no token file"));
  EXPECT_THAT(refusal({.kind = "kubernetes", .user = "anna"}), HasSubstr("no user"));
}

TEST_F(arbiter_settings, an_error_names_what_is_wrong) {
  EXPECT_THAT(refusal({.kind = "consul"}), HasSubstr("'consul', but must be etcd or kubernetes"));
  EXPECT_THAT(refusal({.kind = "etcd"}), HasSubstr("needs endpoints"));
  EXPECT_THAT(refusal({.kind = "kubernetes", .key = "Shop"}), HasSubstr("lower-case"));
  EXPECT_THAT(refusal({.kind = "kubernetes", .timeout = {}}), HasSubstr("timeout"));
  EXPECT_THAT(refusal({.kind = "kubernetes", .token_file = account_.path() / "absent"}), HasSubstr("absent"));
}

TEST(arbiter_endpoint, has_a_scheme_a_host_a_port_and_nothing_else) {
  EXPECT_EQ(parse_endpoint("https://[::1]:2379/").value().host, "::1");
  for (const char* url : {"", "a:1", "http://a", "http://:1", "http://a:65536", "http://a:1/v3", "http://::1:1"}) {
    EXPECT_FALSE(parse_endpoint(url)) << url;
  }
  EXPECT_THAT(parse_endpoint("http://anna:secret@a:1").error().message, ::testing::Not(HasSubstr("secret")));
}

}  // namespace
}  // namespace muster::arbiter
