#include "muster/grid/node/protocol/envelope.hpp"

#include <gtest/gtest.h>

#include "tests/support/golden.hpp"

namespace muster::grid::node::envelope {
namespace {

bytes sample() { return seal(uuid{{7}}, bytes{'a', '\n'}); }

bool counts_as_damaged(const bytes& file) {
  const auto is_corrupt = [&](bare_form form) {
    const auto found = open(file, form);
    return !found && found.error().code == errc::corrupt;
  };
  return is_corrupt(bare_form::binary) && is_corrupt(bare_form::text);
}

TEST(an_envelope, has_format_2) {
  const auto stored = tests::golden("envelope-2").at("file");
  EXPECT_EQ(tests::as_hex(sample()), tests::as_hex(stored));
  const auto found = open(stored).value();
  EXPECT_EQ(found.database, uuid{{7}});
  EXPECT_EQ(found.content, (bytes{'a', '\n'}));
  EXPECT_FALSE(found.is_bare);
}

TEST(an_envelope, of_a_later_format_is_not_damaged) {
  EXPECT_EQ(open(tests::golden("envelope-2").at("later_format")).error().code, errc::incompatible);
}

TEST(an_envelope, with_any_wrong_byte_passes_neither_for_a_bare_file_nor_for_a_later_format) {
  for (std::size_t index = 0; index < sample().size(); ++index) {
    for (unsigned change = 1; change <= UINT8_MAX; ++change) {
      auto file = sample();
      file[index] ^= static_cast<std::uint8_t>(change);
      ASSERT_TRUE(counts_as_damaged(file)) << tests::as_hex(file);
    }
  }
}

TEST(an_envelope, that_is_cut_short_or_wiped_is_damaged) {
  for (auto file = sample(); !file.empty();) {
    file.pop_back();
    EXPECT_TRUE(counts_as_damaged(file)) << file.size();
    EXPECT_TRUE(counts_as_damaged(bytes(file.size(), 0))) << file.size();
    EXPECT_TRUE(counts_as_damaged(bytes(file.size(), 0xff))) << file.size();
  }
}

TEST(a_bare_file, opens_only_in_the_form_that_a_release_gave_it) {
  const bytes binary{1, 0, 200};
  const bytes text{'4', ' ', '2', '\n'};
  EXPECT_EQ(open(binary, bare_form::binary).value().content, binary);
  EXPECT_EQ(open(text, bare_form::text).value().content, text);
  EXPECT_FALSE(open(binary, bare_form::text));
  EXPECT_FALSE(open(text, bare_form::binary));
}

}  // namespace
}  // namespace muster::grid::node::envelope
