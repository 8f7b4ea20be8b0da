#include "muster/message/shape_of.hpp"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "muster/cluster/test_cluster.hpp"
#include "muster/cluster/wire/shape_notice.hpp"
#include "muster/links/batch.hpp"
#include "muster/message/inbound.hpp"

namespace muster::message::shape_tests {

struct sealed {
  int value{0};
};

}  // namespace muster::message::shape_tests

template <>
struct muster::codec<muster::message::shape_tests::sealed> {
  static void write(const message::shape_tests::sealed& item, message::writer& into) {
    message::write(into, item.value);
  }
  static message::shape_tests::sealed read(message::reader& from) { return {message::read<int>(from)}; }
};

namespace muster::message::shape_tests {
namespace {

using namespace std::chrono_literals;

template <typename A>
struct one {
  A first{};
};
template <typename A, typename B>
struct two {
  A first{};
  B second{};
};
struct tree {
  std::vector<tree> children;
};
struct labelled_tree {
  std::vector<labelled_tree> children;
  std::string label;
};
enum class colour : std::int32_t { red };

namespace before {
enum class action { charge, refund };
enum plain { low, high };
enum class letter : char { a = 'a', b = 'b' };
}  // namespace before
namespace after {
enum class appended { charge, refund, erase };
enum class renamed { pay, refund };
enum class inserted { charge, hold, refund };
enum class swapped { refund, charge };
enum plain { low, middle, high };
enum class letter : char { a = 'a', b = 'c' };
}  // namespace after

template <typename A, typename B>
bool fit() {
  const bool fits = cluster::shapes_fit(shape_of<A>(), shape_of<B>());
  EXPECT_EQ(cluster::shapes_fit(shape_of<B>(), shape_of<A>()), fits);
  return fits;
}

TEST(a_shape, has_the_letters_of_the_protocol) {
  using mixed = two<std::map<std::string, double>, std::variant<bool, std::pair<float, any_ref>, sealed>>;
  EXPECT_EQ(shape_of<mixed>(), "{[[1]d]<(1)(fr)({?})>}");
  EXPECT_EQ((shape_of<one<std::array<char, 1'000'000>>>().size()), cluster::shape_bytes_max);
}

TEST(a_shape, fits_after_each_change_that_the_guide_allows) {
  EXPECT_TRUE((fit<one<int>, two<int, std::string>>()));
  EXPECT_TRUE((fit<two<std::vector<one<int>>, bool>, two<std::vector<two<int, tree>>, bool>>()));
  EXPECT_TRUE((fit<two<std::variant<int>, bool>, two<std::variant<int, one<double>>, bool>>()));
  EXPECT_TRUE((fit<tree, labelled_tree>()));
  EXPECT_TRUE((fit<two<one<int>, bool>, two<sealed, bool>>()));
}

TEST(a_shape, is_the_same_for_types_with_the_same_bytes) {
  EXPECT_TRUE((fit<two<colour, std::string>, two<unsigned, std::vector<std::uint8_t>>>()));
  EXPECT_TRUE((fit<two<std::set<int>, duration>, two<std::vector<int>, std::int64_t>>()));
}

TEST(a_shape, does_not_fit_if_a_member_is_retyped_moved_or_removed) {
  EXPECT_FALSE((fit<two<int, int>, two<std::int64_t, int>>()));
  EXPECT_FALSE((fit<one<int>, one<float>>()));
  EXPECT_FALSE((fit<two<int, std::string>, two<std::string, int>>()));
  EXPECT_FALSE((fit<two<int, std::string>, one<std::string>>()));
  EXPECT_FALSE((fit<two<one<int>, int>, two<two<int, int>, bool>>()));
  EXPECT_FALSE((fit<one<std::vector<int>>, one<std::vector<std::pair<int, int>>>>()));
  EXPECT_FALSE((fit<one<std::variant<int, bool>>, one<std::variant<bool, int>>>()));
}

TEST(a_shape, does_not_fit_if_an_enumerator_is_renumbered) {
  EXPECT_TRUE((fit<one<before::action>, one<after::appended>>()));
  EXPECT_TRUE((fit<one<before::action>, one<after::renamed>>()));
  EXPECT_FALSE((fit<one<before::action>, one<after::inserted>>()));
  EXPECT_FALSE((fit<one<before::plain>, one<after::plain>>()));
  EXPECT_FALSE((fit<one<before::letter>, one<after::letter>>()));
  EXPECT_FALSE(
      (fit<two<one<int>, std::vector<before::action>>, two<two<int, after::inserted>, std::vector<after::swapped>>>()));
  EXPECT_TRUE((fit<two<one<int>, before::action>, two<two<int, after::inserted>, before::action>>()));
}

TEST(a_shape, does_not_fit_if_a_unit_has_changed) {
  using namespace std::chrono;
  EXPECT_FALSE((fit<one<seconds>, one<milliseconds>>()));
  EXPECT_FALSE((fit<one<std::optional<minutes>>, one<std::optional<hours>>>()));
  EXPECT_FALSE((fit<one<sys_seconds>, one<sys_time<milliseconds>>>()));
  EXPECT_FALSE((fit<one<std::chrono::duration<double>>, one<std::chrono::duration<double, std::milli>>>()));
  EXPECT_TRUE((fit<one<seconds>, one<std::chrono::duration<std::int32_t, std::ratio<2, 2>>>>()));
}

TEST(a_shape, has_the_same_notes_with_every_compiler) {
  EXPECT_EQ(shape_of<before::action>(), "4#c0ca2371=0;#32eb045f=1;");
  EXPECT_EQ(shape_of<before::plain>(), "4#4f516a81=0;#3dddb9fd=1;");
  EXPECT_EQ(shape_of<before::letter>(), "1#e40c292d=97;#e70c2de5=98;");
  EXPECT_EQ(shape_of<std::chrono::milliseconds>(), "8#0=1/1000;");
}

TEST(a_shape_notice, begins_as_that_of_0_9_0_and_is_never_a_large_message) {
  const std::string shape = shape_of<one<std::array<before::action, 10'000>>>();
  const std::string letters = "{" + std::string(cluster::shape_bytes_max - 1, '4');
  const std::string name(links::name_bytes_max, 'n');
  const bytes notice = cluster::encode_shape_notice({name, shape});
  EXPECT_TRUE(std::ranges::starts_with(notice, cluster::encode_shape_notice({name, letters})));
  EXPECT_EQ(cluster::decode_shape_notice(notice).shape, shape);
  EXPECT_LE(notice.size(), links::full_batch_bytes);
  EXPECT_TRUE(cluster::shapes_fit(shape, letters));
}

struct pay {
  static constexpr std::string_view message_name = "test.shapes.pay";
  using reply = int;
  std::int32_t account{0};
  std::int32_t cents{0};
};

/// The node A says that its type `name` has another shape.
class two_versions : public cluster::testing::test_cluster {
 public:
  two_versions(std::string_view name, const std::string& shape) {
    make_decodable<pay>();
    const auto plain = inbound_messages();
    const auto changed = std::make_shared<cluster::inbound_codecs>(*plain);
    changed->set_shapes([=](std::string_view asked) { return asked == name ? shape : plain->shape_of(asked); });
    codecs = changed;
    start("A");
    codecs = plain;
    start("B", {"A"});
    run(2s);
    const auto bank = system("B").spawn<pay>("", [this](const pay& wanted) { return booked += wanted.cents; });
    bank_ = remote_ref_of<pay>(system("A").kernel(), bank.address());
  }

  result<int> ask() {
    auto answer = system("A").ask(bank_, pay{7, 100});
    run(1s);
    return answer.get();
  }

  int booked{0};

 private:
  actor_ref<pay> bank_;
};

TEST(a_changed_request, is_refused_and_not_misread_also_after_the_link_was_given_up) {
  two_versions nodes{"test.shapes.pay#c", "{{84}r}"};
  nodes.split({"A"});
  (void)nodes.system("A").ask(remote_ref_of<pay>(nodes.system("A").kernel(), {nodes.system("B").node(), "/user/x", {}}),
                              pay{});
  nodes.run(7s);
  nodes.network.heal_all();
  ASSERT_TRUE(nodes.run_until([&] { return nodes.all_joined(); }, 30s));
  for (int i = 0; i < 2; ++i) {
    const error failure = nodes.ask().error();
    EXPECT_TRUE(failure.code == errc::incompatible && is_safe_to_repeat(failure)) << failure.message;
  }
  EXPECT_EQ(nodes.booked, 0);
  EXPECT_EQ(nodes.at("B").log.values("message_type_differs", "type"), std::vector<std::string>{"test.shapes.pay#c"});
}

TEST(a_changed_answer, fails_its_ask_at_once_and_is_not_safe_to_repeat) {
  two_versions nodes{"test.shapes.pay#r", "{8}"};
  const error failure = nodes.ask().error();
  EXPECT_TRUE(failure.code == errc::incompatible && !is_safe_to_repeat(failure)) << failure.message;
}

TEST(a_longer_request, is_handled) {
  two_versions nodes{"test.shapes.pay#c", "{{44[1]}r}"};
  EXPECT_EQ(nodes.ask(), 100);
}

}  // namespace
}  // namespace muster::message::shape_tests
