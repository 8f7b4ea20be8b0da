#include "apps/daemons/node_command_line.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::apps {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

result<node_command_line> node_line(const std::vector<std::string>& arguments) {
  return parse_node_command_line("muster node", arguments);
}

std::string node_line_refusal(const std::vector<std::string>& arguments) {
  const auto line = node_line(arguments);
  return line ? "not refused" : line.error().message;
}

TEST(node_command_line, the_values_of_deploy_end_at_the_next_option) {
  const auto line = node_line({"--deploy", "a.xml", "debug", "x=1=2", "ssl", "--nowarn", "--Ice.Config=c"}).value();
  ASSERT_TRUE(line.deploy);
  EXPECT_EQ(line.deploy->file, "a.xml");
  EXPECT_THAT(line.deploy->targets, ElementsAre("debug", "ssl"));
  EXPECT_THAT(line.deploy->variables, ElementsAre(Pair("x", "1=2")));
  EXPECT_FALSE(line.start.warns_of_security);
  EXPECT_THAT(line.properties, ElementsAre(Pair("Ice.Config", "c")));
  EXPECT_EQ(node_line({"--deploy=b.xml", "debug"}).value().deploy.value().file, "b.xml");
}

TEST(node_command_line, takes_the_options_of_a_daemon_and_of_a_registry) {
  const auto line =
      node_line({"--daemon", "--pidfile", "p", "--noclose", "--nochdir", "--readonly", "--initdb-from-replica", "R"})
          .value();
  EXPECT_EQ(line.daemon.pid_file, "p");
  EXPECT_TRUE(line.start == (grid::daemon::start_options{.read_only = true, .initialise_from_replica = "R"}));
  EXPECT_FALSE(line.deploy);
}

TEST(node_command_line, refuses_missing_repeated_and_unknown_arguments) {
  EXPECT_THAT(node_line_refusal({"--deploy", "--nowarn"}), HasSubstr("FILE is missing"));
  EXPECT_THAT(node_line_refusal({"--deploy", "a", "--deploy", "b"}), HasSubstr("only once"));
  EXPECT_THAT(node_line_refusal({"--deploy", "a", "=1"}), HasSubstr("'=1' has no name"));
  EXPECT_THAT(node_line_refusal({"--deploy", "a", "--Ice.Config", "c"}), HasSubstr("c: not expected here"));
  EXPECT_THAT(node_line_refusal({"--deploy", "a", "--nowran"}), HasSubstr("--nowran: no such option"));
  EXPECT_EQ(node_line_refusal({"--daemon", "--pidfile", "--nochdir"}), "--pidfile: FILE is missing before --nochdir");
}

TEST(node_command_line, the_help_uses_the_name_of_the_program) {
  const std::string help = node_help("icegridnode");
  EXPECT_THAT(help, HasSubstr("--deploy FILE [TARGET | NAME=VALUE]..."));
  EXPECT_THAT(help, HasSubstr("icegridnode --Ice.Config=node.conf"));
}

}  // namespace
}  // namespace muster::apps
