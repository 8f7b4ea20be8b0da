#include "muster/net/certificate_check.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

#include "muster/net/tls_context.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::net {
namespace {

using ::testing::HasSubstr;

class own_chain : public ::testing::Test {
 protected:
  using verdict = cluster::certificate_status::verdict;
  static constexpr std::int64_t hour_s = 3600;
  static constexpr std::int64_t day_s = 24 * hour_s;

  own_chain() {
    issue("root", "", 3650);
    issue("upper", "root", 1000);
  }

  void run(const std::string& command) const {
    ASSERT_EQ(std::system(fmt::format("cd {} && {}", directory_.path().string(), command).c_str()), 0) << command;
  }
  void issue(std::string_view name, std::string_view issuer, int days, std::string_view options = "") const {
    run(
        fmt::format("openssl req -x509 -newkey ed25519 -nodes -subj /CN={0} -days {1} -keyout {0}.key -out {0} {2} {3} "
                    "2>/dev/null",
                    name, days, issuer.empty() ? "" : fmt::format("-CA {0} -CAkey {0}.key", issuer), options));
  }
  /// The process has the certificate "own".
  void install(std::string_view intermediates, std::string_view trusted) const {
    run(fmt::format("cat own {} >cert.pem && cat {} >ca.pem", intermediates, trusted));
  }
  [[nodiscard]] cluster::certificate_status check(std::int64_t after_s = 60, tls_use use = tls_use::cluster) const {
    return check_certificate(*make_tls_context(properties_).value(), properties_, needs_of(use),
                             std::time(nullptr) + after_s);
  }

  tests::scratch_directory directory_;
  config::property_map properties_{{"IceSSL.DefaultDir", directory_.path()},
                                   {"IceSSL.CAs", "ca.pem"},
                                   {"IceSSL.CertFile", "cert.pem"},
                                   {"IceSSL.KeyFile", "own.key"}};
};

TEST_F(own_chain, may_have_two_intermediates_unless_the_user_has_set_a_limit) {
  issue("lower", "upper", 500);
  issue("own", "lower", 365);
  install("lower upper", "root");
  EXPECT_EQ(check().message, "");
  properties_["IceSSL.VerifyDepthMax"] = "3";
  EXPECT_THAT(check().message, HasSubstr("4 certificates, but IceSSL.VerifyDepthMax is 3"));
}

TEST_F(own_chain, names_the_missing_intermediate) {
  issue("own", "upper", 365);
  install("", "root");
  EXPECT_EQ(check().found, verdict::untrusted);
  EXPECT_THAT(check().message, HasSubstr("the issuer '/CN=upper' is missing"));
  EXPECT_EQ(check(60, tls_use::https).found, verdict::valid);
}

TEST_F(own_chain, names_the_missing_root_and_says_whom_it_admits) {
  issue("own", "upper", 365);
  install("", "upper");
  EXPECT_THAT(check().message, HasSubstr("add its issuer '/CN=root'"));
  EXPECT_THAT(check().message, HasSubstr("used only for Muster"));
}

TEST_F(own_chain, needs_only_the_purposes_of_its_role) {
  issue("own", "root", 365, "-addext extendedKeyUsage=serverAuth");
  install("", "root");
  EXPECT_EQ(check().found, verdict::unsuitable);
  EXPECT_THAT(check(60, tls_use::guest).message, HasSubstr("clientAuth"));
  EXPECT_EQ(check(60, tls_use::https).found, verdict::valid);
}

TEST_F(own_chain, names_an_intermediate_that_restricts_the_purpose) {
  issue("web", "root", 500, "-addext extendedKeyUsage=serverAuth");
  issue("own", "web", 365);
  install("web", "root");
  EXPECT_THAT(check().message, HasSubstr("'/CN=web' in its chain is not valid for client authentication"));
}

TEST_F(own_chain, expires_with_its_earliest_certificate) {
  issue("own", "upper", 2000);
  install("upper", "root");
  EXPECT_EQ((check().expires_s - std::time(nullptr) + hour_s) / day_s, 1000);
  EXPECT_EQ(check(985 * day_s).found, verdict::valid);
  EXPECT_THAT(check(987 * day_s).message, HasSubstr("'/CN=upper' in its chain expires at"));
  EXPECT_EQ(check(1001 * day_s).found, verdict::lapsed);
}

TEST_F(own_chain, of_an_https_port_is_not_usable_with_an_expired_intermediate) {
  issue("own", "upper", 2000);
  install("upper", "root");
  const auto context = make_tls_context(properties_, tls_use::https).value();
  const auto later_s = std::time(nullptr) + 1001 * day_s;
  EXPECT_EQ(check_certificate(*context, properties_, needs_of(tls_use::https), later_s).found, verdict::lapsed);
}

TEST_F(own_chain, of_one_day_is_expiring_only_in_its_last_quarter) {
  issue("own", "root", 1);
  install("", "root");
  EXPECT_THAT(check(-hour_s).message, HasSubstr("is not valid yet"));
  EXPECT_EQ(check(17 * hour_s).found, verdict::valid);
  EXPECT_EQ(check(19 * hour_s).found, verdict::expiring);
  EXPECT_EQ(check(25 * hour_s).found, verdict::lapsed);
}

TEST_F(own_chain, ignores_expired_certificates_that_it_does_not_use) {
  issue("former", "", 1);
  issue("own", "root", 365);
  install("former", "former root");
  EXPECT_EQ(check(2 * day_s).message, "");
}

}  // namespace
}  // namespace muster::net
