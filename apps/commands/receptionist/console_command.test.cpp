#include "apps/commands/receptionist/console_command.hpp"

#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "apps/commands/receptionist/receptionist_command_line.hpp"

namespace muster::apps {
namespace {

using ::testing::HasSubstr;

template <typename Command>
Command parse(std::string_view line) {
  auto parsed = parse_console_command(line);
  EXPECT_TRUE(parsed) << parsed.error().message;
  if (!parsed || !*parsed || !std::holds_alternative<Command>(**parsed)) {
    ADD_FAILURE() << "parsed as a different command: " << line;
    return {};
  }
  return std::get<Command>(**parsed);
}

std::string error_of(std::string_view line) {
  const auto parsed = parse_console_command(line);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(console_command, parses_register_deregister_and_stop) {
  const auto command = parse<register_actor>("register printer laser");
  EXPECT_EQ(command.key, "printer");
  EXPECT_EQ(command.name, "laser");
  EXPECT_FALSE(command.outlives_actor) << "by default a registration ends when its actor stops";
  EXPECT_TRUE(parse<register_actor>("  register\tprinter laser --keep \r").outlives_actor);
  EXPECT_EQ(parse<deregister_actor>("deregister printer laser").name, "laser");
  EXPECT_EQ(parse<stop_actor>("stop laser").name, "laser");
}

TEST(console_command, parses_the_commands_that_take_a_key) {
  EXPECT_EQ(parse<find_key>("find k").key, "k");
  EXPECT_EQ(parse<subscribe_key>("subscribe k").key, "k");
  EXPECT_EQ(parse<unsubscribe_key>("unsubscribe k").key, "k");
  EXPECT_EQ(parse<watch_key>("watch k").key, "k");
}

TEST(console_command, subscribes_the_console_or_an_actor_by_name) {
  EXPECT_EQ(parse<subscribe_key>("subscribe k").name, std::nullopt);
  EXPECT_EQ(parse<subscribe_key>("subscribe k laser").name, "laser");
  EXPECT_EQ(parse<unsubscribe_key>("unsubscribe k").name, std::nullopt);
  EXPECT_EQ(parse<unsubscribe_key>("unsubscribe k laser").name, "laser");
  EXPECT_EQ(error_of("subscribe k laser ink"), "subscribe: too many arguments; usage: subscribe KEY [NAME]");
}

TEST(console_command, shows_all_keys_or_those_with_a_prefix) {
  EXPECT_EQ(parse<show_keys>("keys").prefix, "");
  EXPECT_EQ(parse<show_keys>("keys prin").prefix, "prin");
}

TEST(console_command, may_be_a_single_word) {
  (void)parse<show_members>("members");
  (void)parse<show_stats>("stats");
  (void)parse<leave_cluster>("leave");
  (void)parse<quit_console>("quit");
  (void)parse<show_commands>("help");
}

TEST(console_command, takes_keys_with_blanks_and_any_character_in_quotes) {
  EXPECT_EQ(parse<find_key>(R"(find "third floor: \"big\" \u00e9")").key, "third floor: \"big\" \xc3\xa9");
  EXPECT_EQ(parse<find_key>("find caf\xc3\xa9").key, "caf\xc3\xa9");
  EXPECT_EQ(parse<find_key>(R"(find "")").key, "") << "the receptionist validates keys, not the parser";
}

TEST(console_command, sends_the_rest_of_the_line) {
  EXPECT_EQ(parse<send_text>("send k  hello,  whoever \"you\" are ").text, "hello,  whoever \"you\" are");
  EXPECT_EQ(parse<send_text>(R"(send "a key" " two\nlines " )").text, " two\nlines ");
  EXPECT_EQ(parse<send_text>(R"(send "a key" x)").key, "a key");
}

TEST(console_command, empty_lines_and_comments_give_no_command) {
  for (const char* line : {"", "  \t", "# register a b", "  # x"}) {
    const auto parsed = parse_console_command(line);
    ASSERT_TRUE(parsed) << line;
    EXPECT_FALSE(parsed->has_value()) << line;
  }
}

TEST(console_command, an_error_names_the_mistake_and_the_usage) {
  EXPECT_EQ(error_of("regster a b"),
            "'regster' is not a command; the commands are register, deregister, stop, find, subscribe, unsubscribe, "
            "send, watch, keys, members, stats, leave, quit and help");
  EXPECT_EQ(error_of("register a"), "register: too few arguments; usage: register KEY NAME [--keep]");
  EXPECT_EQ(error_of("members all"), "members: too many arguments; usage: members");
  EXPECT_EQ(error_of("register a b --for-ever"),
            "register: '--for-ever' is not a known option; only --keep may follow the name");
  EXPECT_EQ(error_of("send k"), "send: too few arguments; usage: send KEY TEXT");
  EXPECT_THAT(error_of("find \"a"), HasSubstr("column 6: this string is not closed"));
  EXPECT_THAT(error_of("find a\"b"), HasSubstr("column 7: a quote within a word"));
  EXPECT_THAT(error_of("find \"a\"b"), HasSubstr("column 9: a space must follow"));
  EXPECT_THAT(error_of("send k \"a\" b"), HasSubstr("column 12: nothing may follow"));
  EXPECT_EQ(error_of("find \xff"), "byte 6 of the line is not valid UTF-8");
  EXPECT_EQ(error_of(std::string_view{"find a\0b", 8}), "byte 7 of the line is zero; any other character is allowed");
}

TEST(console_command, lists_all_commands_in_its_help) {
  for (const char* usage : {"register KEY NAME [--keep]", "send KEY TEXT", "quit", "help"}) {
    EXPECT_THAT(std::string{console_commands_text()}, HasSubstr(usage));
  }
}

TEST(console_command, every_command_is_in_the_help_of_muster_receptionist) {
  const std::string help = receptionist_help("muster receptionist");
  std::istringstream lines{std::string{console_commands_text()}};
  for (std::string line; std::getline(lines, line);) {
    EXPECT_THAT(help, HasSubstr("\n  " + line.substr(0, line.find("  ")) + " "));
  }
}

RC_GTEST_PROP(console_command, any_line_is_parsed_or_refused_with_a_message, ()) {
  const auto piece = rc::gen::element<std::string>("register", "send", "find", " ", "\"", "\\", "a", "#", "\t",
                                                   "\xc3\xa9", "\xff", "--keep");
  std::string line;
  for (const auto& fragment : *rc::gen::container<std::vector<std::string>>(piece)) line += fragment;
  const auto parsed = parse_console_command(line);
  RC_ASSERT((parsed || !parsed.error().message.empty()));
}

}  // namespace
}  // namespace muster::apps
