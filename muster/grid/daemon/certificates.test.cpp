#include "muster/grid/daemon/certificates.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/scratch_directory.hpp"

namespace muster::grid::daemon {
namespace {

TEST(certificates, the_identity_is_read_back_and_an_authority_has_none) {
  const tests::scratch_directory scratch;
  const auto authority = scratch.path() / "ca";
  ASSERT_TRUE(create_authority(authority, std::chrono::days{2}));
  for (const auto role : {machine_role::agent, machine_role::server}) {
    const auto folder = scratch.path() / to_string(role);
    ASSERT_TRUE(issue_certificate({{"web-1", role}, /*hosts=*/{}, authority, folder, std::chrono::days{1}}));
    const auto identity = read_identity(folder / certificate_file);
    ASSERT_TRUE(identity) << identity.error().message;
    EXPECT_EQ(identity->name, "web-1");
    EXPECT_EQ(identity->role, role);
  }
  EXPECT_THAT(read_identity(authority / authority_file).error().message, ::testing::HasSubstr("OU=server"));
  EXPECT_EQ(read_identity(authority / authority_key_file).error().code, errc::invalid_argument);
  EXPECT_EQ(read_identity(authority / "missing").error().code, errc::not_found);
}

}  // namespace
}  // namespace muster::grid::daemon
