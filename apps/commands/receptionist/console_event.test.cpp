#include "apps/commands/receptionist/console_event.hpp"

#include <array>
#include <chrono>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>

namespace muster::apps {
namespace {

using namespace std::chrono_literals;
namespace json = boost::json;

const actor_address laser_address{.node = {"A", node_incarnation{18'000'000'000'000'000'000U}},
                                  .path = "/user/laser",
                                  .incarnation = actor_incarnation{7}};

console_event listing_event() {
  console_event out{"listing", {}};
  out.fields["key"] = grid::front_end::api::to_json_text("third floor");
  out.fields["refs"] = json::array{to_json(laser_address)};
  out.fields["all_refs"] = json::array{to_json(laser_address)};
  return out;
}

TEST(console_event, is_one_json_object_with_its_name_first_and_its_time_last) {
  constexpr const char* ref =
      R"({"node":"A","node_incarnation":"18000000000000000000","path":"/user/laser","incarnation":"7"})";
  EXPECT_EQ(
      to_json_line(listing_event(), instant{1234567us}),
      fmt::format(R"({{"event":"listing","key":"third floor","refs":[{0}],"all_refs":[{0}],"t_us":1234567}})", ref));
}

TEST(console_event, the_text_form_is_one_short_line) {
  EXPECT_EQ(to_text_line(listing_event(), instant{3s}, {.start_time = instant{1s - 42us}}),
            R"(   2.000042  listing      key="third floor" refs=[A/user/laser] all_refs=[A/user/laser])");
}

TEST(console_event, the_text_form_shows_the_message_type_of_a_ref) {
  json::object typed = to_json(laser_address);
  typed["type"] = "shop.till";
  json::object type_with_newline = to_json(laser_address);
  type_with_newline["type"] = grid::front_end::api::to_json_text("a\nb");
  json::object untyped = to_json(laser_address);
  untyped["type"] = "";
  EXPECT_EQ(to_text_line({"listing", {{"refs", json::array{typed, type_with_newline, untyped}}}}, instant{}, {}),
            R"(   0.000000  listing      refs=[A/user/laser(shop.till) A/user/laser("a\nb") A/user/laser])");
}

TEST(console_event, has_colours_only_on_request) {
  const console_event error{"error", {{"sentence", "what a pity"}}};
  EXPECT_EQ(to_text_line(error, instant{}, {}), R"(   0.000000  error        sentence="what a pity")");
  EXPECT_EQ(to_text_line(error, instant{}, {.has_colours = true}),
            "   0.000000  \x1b[31merror       \x1b[0m sentence=\"what a pity\"");
}

TEST(console_event, the_text_form_abbreviates_members_and_does_not_quote_help) {
  json::object member;
  member["status"] = "unreachable";
  member["node"] = "B";
  member["address"] = "tcp -h x";
  EXPECT_EQ(to_text_line({"members", {{"members", json::array{member}}}}, instant{}, {}),
            "   0.000000  members      members=[B(unreachable)]");
  EXPECT_EQ(to_text_line({"help", {{"text", "one\ntwo\n"}, {"line", 1}}}, instant{}, {}),
            "   0.000000  help        \none\ntwo\n");
}

TEST(console_event, escapes_control_characters_in_received_text) {
  const console_event received{"received", {{"text", grid::front_end::api::to_json_text("a\nb\x1b[2Jc \xff")}}};
  const auto text_line = to_text_line(received, instant{}, {});
  EXPECT_EQ(text_line.find('\n'), std::string::npos);
  EXPECT_EQ(text_line.find('\x1b'), std::string::npos);
  EXPECT_EQ(to_json_line(received, instant{}),
            "{\"event\":\"received\",\"text\":\"a\\nb\\u001b[2Jc \\\\xff\",\"t_us\":0}");
}

RC_GTEST_PROP(console_event, any_text_gives_one_line_of_valid_json, ()) {
  const auto text = *rc::gen::container<std::string>(rc::gen::arbitrary<char>());
  const auto line = to_json_line({"received", {{"text", grid::front_end::api::to_json_text(text)}}}, instant{});
  RC_ASSERT(line.find('\n') == std::string::npos);
  RC_ASSERT(json::parse(line).as_object().contains("text"));
}

}  // namespace
}  // namespace muster::apps
