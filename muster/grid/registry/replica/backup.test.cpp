#include <vector>

#include <gtest/gtest.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/registry/replica/backup.hpp"

namespace muster::grid::registry {
namespace {

class a_row_stream : public ::testing::Test {
 protected:
  a_row_stream() {
    EXPECT_TRUE(
        catalog::apply(state_, catalog::put_token{{"deployer", "admin", std::string(64, 'a')}}, /*serial=*/7, rows_));
  }

  static result<std::vector<catalog::row>> read(const std::function<result<bytes>()>& next) {
    std::vector<catalog::row> rows;
    const auto outcome = read_row_stream(next, [&](std::uint8_t table, std::uint64_t key, byte_view value) {
      rows.push_back({table, key, bytes{value.begin(), value.end()}});
      return result<void>{};
    });
    return outcome.transform([&] { return rows; });
  }

  catalog::state state_;
  std::vector<catalog::row> rows_;
};

TEST_F(a_row_stream, can_be_cut_anywhere) {
  for (std::size_t size = 1; size < 200; ++size) {
    row_stream stream{state_};
    EXPECT_EQ(read([&] { return stream.next(size); }).value(), rows_);
  }
}

TEST_F(a_row_stream, that_has_lost_or_changed_a_byte_is_refused) {
  const bytes whole = row_stream{state_}.next(1000);
  for (std::size_t place = 0; place < whole.size(); ++place) {
    bytes changed = whole;
    changed[place] ^= 1U;
    EXPECT_FALSE(read([&] { return std::exchange(changed, {}); })) << place;
    bytes cut = whole;
    cut.resize(place);
    EXPECT_FALSE(read([&] { return std::exchange(cut, {}); })) << place;
  }
}

}  // namespace
}  // namespace muster::grid::registry
