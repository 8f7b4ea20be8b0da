#include "muster/grid/node/processes/environment.hpp"

#include <gtest/gtest.h>

namespace muster::grid::node::processes {
namespace {

using texts = std::vector<std::string>;

TEST(environment, expands_variables_in_a_change_to_their_old_values) {
  const environment variables = environment{}.with_changes(texts{"A=1", "B_2=x", "GONE=1"});
  EXPECT_EQ(
      variables.with_changes(texts{"A=0:$A", "C=${A}b${B_2}$B_2/$NONE", "D=$ ${A $A", "E=a${}b$$NONE$-5$", "GONE"})
          .entries(),
      (texts{"A=0:1", "B_2=x", "C=1bxx/", "D= ${A $A", "E=ab-5$"}));
}

TEST(environment, describes_the_new_user_and_keeps_no_secret) {
  const auto own = environment{}.with_changes(texts{
      "HOME=/root", "USER=root", "SUDO_USER=ann", "XDG_RUNTIME_DIR=/run/0", "MUSTER_TOKEN=x", "LANG=C", "HOMEPAGE=x"});
  const account user{.name = "web", .home = "/srv/web", .shell = "/bin/sh"};
  EXPECT_EQ(own.without_secrets().without_user().with_user(user).entries(),
            (texts{"HOME=/srv/web", "HOMEPAGE=x", "LANG=C", "LOGNAME=web", "SHELL=/bin/sh", "USER=web"}));
}

TEST(environment, passes_no_unknown_variable_to_another_user) {
  const auto own = environment{}.with_changes(
      texts{"AWS_SECRET_ACCESS_KEY=x", "LC_ALL=C", "LC_PASSWORD=x", "PATH=/bin", "PATHS=x", "TZ=UTC", "https_proxy=x"});
  EXPECT_EQ(own.only_public().entries(), (texts{"LC_ALL=C", "PATH=/bin", "TZ=UTC"}));
}

TEST(environment, searches_the_path_only_for_a_bare_name) {
  const environment variables = environment{}.with_changes(texts{"PATH=/a:b:"});
  EXPECT_EQ(variables.paths_for("x"), (texts{"/a/x", "b/x", "./x"}));
  EXPECT_EQ(variables.paths_for("bin/x"), texts{"bin/x"});
  EXPECT_EQ(environment{}.paths_for("x"), (texts{"/bin/x", "/usr/bin/x"}));
}

}  // namespace
}  // namespace muster::grid::node::processes
