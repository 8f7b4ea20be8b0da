#include "apps/tool_command_line.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::apps {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

template <typename Command>
Command parse(std::vector<std::string> arguments) {
  auto parsed = parse_command_line(arguments);
  EXPECT_TRUE(parsed) << parsed.error().message;
  if (!parsed || !std::holds_alternative<Command>(*parsed)) {
    ADD_FAILURE() << "the arguments were parsed as a different command";
    return {};
  }
  return std::get<Command>(*parsed);
}

std::string refusal_of(std::vector<std::string> arguments) {
  const auto parsed = parse_command_line(arguments);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(command_line, shows_an_overview_without_arguments) {
  for (const char* word : {"registry", "receptionist", "  db  ", "ping", "--version"}) {
    EXPECT_THAT(parse<show_text>({}).text, HasSubstr(word));
    EXPECT_THAT(parse<show_text>({"--help"}).text, HasSubstr(word));
  }
  EXPECT_THAT(parse<show_text>({"db"}).text, HasSubstr("restore FOLDER DATABASE"));
  (void)parse<show_version>({"-v"});
}

TEST(command_line, passes_the_arguments_of_registry_unchanged) {
  EXPECT_THAT(parse<run_registry>({"registry", "--help", "--Ice.Config=x"}).arguments,
              ElementsAre("--help", "--Ice.Config=x"));
}

TEST(command_line, passes_the_arguments_of_receptionist_unchanged) {
  EXPECT_THAT(parse<run_receptionist>({"receptionist", "--name", "A"}).arguments, ElementsAre("--name", "A"));
}

TEST(command_line, takes_the_paths_of_each_database_verb) {
  EXPECT_EQ(parse<backup_database>({"db", "backup", "a", "b"}).folder, "b");
  EXPECT_EQ(parse<restore_database>({"db", "restore", "a", "b"}).database, "b");
  EXPECT_EQ(parse<show_database>({"db", "stat", "a"}).database, "a");
  EXPECT_EQ(parse<check_database>({"db", "check", "a"}).database, "a");
  EXPECT_FALSE(parse<show_diverged_tail>({"db", "diverged", "f"}).should_apply);
  const auto applied = parse<show_diverged_tail>({"db", "diverged", "--Ice.Default.Locator=x", "--apply", "f"});
  EXPECT_TRUE(applied.should_apply);
  EXPECT_THAT(applied.only, IsEmpty());
  EXPECT_THAT(parse<show_diverged_tail>({"db", "diverged", "--only", "42,45", "f"}).only, ElementsAre(42, 45));
  EXPECT_THAT(refusal_of({"db", "diverged", "--only", "a", "f"}), HasSubstr("--only"));
  EXPECT_EQ(applied.file, "f");
  EXPECT_THAT(applied.properties, ElementsAre(Pair("Ice.Default.Locator", "x")));
}

TEST(command_line, parses_the_timeout_and_locator_of_ping) {
  EXPECT_EQ(parse<ping_replica>({"ping", "--locator", "L:tcp -p 1"}).timeout, 5s);
  EXPECT_EQ(parse<ping_replica>({"ping", "--locator", "L:tcp -p 1", "--timeout", "0.5"}).timeout, 500ms);
  EXPECT_EQ(parse<ping_replica>({"ping", "--locator=L:tcp -p 1"}).locator, "L:tcp -p 1");
  EXPECT_EQ(parse<ping_replica>({"ping"}).locator, "") << "the locator may come from the properties";
  EXPECT_THAT(refusal_of({"ping", "--locator", "x", "--timeout", "0"}), HasSubstr("--timeout"));
}

TEST(command_line, a_time_may_have_a_unit_and_a_bare_number_keeps_its_meaning) {
  EXPECT_EQ(parse<ping_replica>({"ping", "--timeout", "2"}).timeout, 2s);
  EXPECT_EQ(parse<ping_replica>({"ping", "--timeout", "2e1"}).timeout, 20s);
  EXPECT_EQ(parse<ping_replica>({"ping", "--timeout", "2m"}).timeout, 120s);
  EXPECT_EQ(parse<ping_replica>({"ping", "--timeout", "1001ms"}).timeout, 1001ms);
  EXPECT_THAT(refusal_of({"ping", "--timeout", "2h"}), HasSubstr("--timeout: expected a time from 1ms to 1h"));
  EXPECT_EQ(parse<make_authority>({"tls", "authority", "ca", "--days", "30"}).days, 30);
  EXPECT_EQ(parse<make_authority>({"tls", "authority", "ca", "--days", "48h"}).days, 2);
  EXPECT_THAT(refusal_of({"tls", "authority", "ca", "--days", "36h"}), HasSubstr("--days: expected whole days"));
}

TEST(command_line, a_token_may_have_the_name_of_a_verb_or_of_a_typo) {
  EXPECT_EQ(parse<make_token>({"token", "ls"}).suggestion, "did you mean `muster token list`?");
  EXPECT_EQ(parse<make_token>({"token", "deployer"}).suggestion, "");
  EXPECT_EQ(parse<make_token>({"token", "list", "--file", "f"}).name, "list");
  EXPECT_EQ(parse<make_token>({"token", "--right", "admin", "create"}).name, "create");
}

TEST(command_line, ping_takes_properties_and_requires_a_locator_with_endpoints) {
  EXPECT_THAT(parse<ping_replica>({"ping", "--IceSSL.CAs=x", "--locator", "L:ssl -p 1", "--Ice.Config=f"}).properties,
              ElementsAre(Pair("IceSSL.CAs", "x"), Pair("Ice.Config", "f")));
  EXPECT_EQ(refusal_of({"ping", "--locator", "a b"}),
            "muster ping: --locator 'a b': 'b' is not a proxy option; the options are -f -e -p -t -o -O -d -D -s; "
            "expected <instance>/Locator:<endpoints>; muster ping --help explains it");
  EXPECT_THAT(refusal_of({"ping", "--locator", "X/Locator"}), HasSubstr("it has no endpoint; expected"));
}

TEST(command_line, explains_each_verb_with_an_example) {
  for (const char* verb : {"backup", "restore", "stat", "check", "diverged"}) {
    const std::string text = parse<show_text>({"db", verb, "--help"}).text;
    EXPECT_THAT(text, HasSubstr(std::string{"  muster db "} + verb)) << verb;
    EXPECT_THAT(text, HasSubstr("EXIT STATUS")) << verb;
  }
  EXPECT_THAT(parse<show_text>({"ping", "-h"}).text, HasSubstr("  muster ping --locator"));
  for (const auto& arguments : std::vector<std::vector<std::string>>{{}, {"db"}, {"ping", "-h"}}) {
    EXPECT_THAT(parse<show_text>(arguments).text, HasSubstr("2 wrong usage"));
  }
}

TEST(command_line, names_a_missing_or_unexpected_argument) {
  EXPECT_EQ(refusal_of({"serve"}), "serve: no such verb; did you mean `muster servers`?");
  EXPECT_EQ(refusal_of({"db", "drop"}), "muster db: drop: no such verb; muster db --help lists the verbs");
  EXPECT_EQ(refusal_of({"db", "backup", "a"}),
            "muster db backup: FOLDER is required; muster db backup --help shows what is allowed");
  EXPECT_THAT(refusal_of({"db", "stat", "a", "b"}), HasSubstr("muster db stat --help explains it"));
}

}  // namespace
}  // namespace muster::apps
