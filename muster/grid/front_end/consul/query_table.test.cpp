#include "muster/grid/front_end/consul/query_table.hpp"

#include <gtest/gtest.h>
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace muster::grid::front_end::consul {
namespace {

/// The integration tests of Consul's interface have the answers and the blocking queries.
TEST(query_table, memory_does_not_grow_with_ever_new_names) {
  const identity self;
  query_table table{self};
  const auto state = std::make_shared<const services::snapshot>();
  std::vector<std::weak_ptr<const std::string>> bodies;
  const auto note_body = [&](const result<query_table::answer>& answer) { bodies.emplace_back(answer->body); };
  const auto write_name = [](const reading& asked) -> result<written> { return written{asked.wanted.name}; };
  for (int second = 0; second < 3600; ++second) {
    const query asked{.write = write_name, .scope = index_scope::constant, .wanted = {.name = std::to_string(second)}};
    table.handle_query(asked, {note_body, {}}, state, instant{} + std::chrono::seconds{second});
  }
  EXPECT_EQ(std::ranges::count_if(bodies, [](const auto& body) { return !body.expired(); }), 60);
}

}  // namespace
}  // namespace muster::grid::front_end::consul
