#pragma once

#include "messages.hpp"

namespace primes {

/// Splits each request among the workers, and adds up their answers. It never waits, so it serves many requests at
/// once.
class splitter : public muster::actor_of<count_below> {
 public:
  static constexpr std::int64_t part_count = 4;

  muster::awaitable<std::int64_t> receive(context& self, count_below request) {
    const auto sum = std::make_shared<open_sum>(self);
    const auto add = [sum](const muster::result<std::int64_t>& count) {  // runs in a turn of this actor
      if (!count) return void(sum->answer.set_error(count.error()));
      sum->total += *count;
      if (--sum->missing_parts == 0) sum->answer.set_value(sum->total);
    };
    const std::int64_t part_size = request.end / part_count;
    for (std::int64_t part = 1; part <= part_count; ++part) {
      const count_range range{(part - 1) * part_size, part == part_count ? request.end : part * part_size};
      self.ask(self.service(workers), range, self.time_left(), add);
    }
    return sum->answer.get_awaitable();
  }

 private:
  struct open_sum {
    explicit open_sum(context& self) : answer{self} {}

    muster::promise<std::int64_t> answer;
    std::int64_t total{0};
    std::int64_t missing_parts{part_count};
  };
};

}  // namespace primes
