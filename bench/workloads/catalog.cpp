#include "bench/workloads/catalog.hpp"

#include <array>

namespace muster::bench::workloads {
namespace {

template <number factor>
number times(number size) {
  return factor * size;
}

number sum_below(number size) { return size * (size - 1) / 2; }

/// Each member adds its position to the token.
number ring_checksum(number hops) { return hops / ring_members * sum_below(ring_members); }

/// Each actor of the tree sends one message.
number skynet_actors(number leaves) {
  number actors = 1;
  if (leaves > 1) split({0, leaves}, [&](leaf_range part) { actors += skynet_actors(part.count); });
  return actors;
}

/// The sum over all accounts of the account's number times its final balance.
number bank_checksum(number transfers) {
  number sum = 0;
  for (number teller = 0; teller < bank_tellers; ++teller) {
    dice random{teller};
    for (number i = 0; i < transfers / bank_tellers; ++i) {
      const payment next = next_payment(random);
      sum += (next.to - next.from) * next.cents;
    }
  }
  return sum;
}

using enum workload_id;

constexpr std::array catalog{
    workload{ping_pong, "ping_pong", 2'000'000, 2'000, 1, times<2>, sum_below},
    workload{ring, "ring", 3'600'000, 4'000, ring_members, times<1>, ring_checksum},
    workload{counting, "counting", 3'000'000, 4'000, 1, times<1>, sum_below},
    workload{many_to_one, "many_to_one", 2'500'000, 4'000, many_to_one_senders, times<1>, sum_below},
    workload{fork_throughput, "fork_throughput", 1'920'000, 4'200, fork_workers, times<1>, sum_below},
    workload{parallel_work, "parallel_work", 5'600, 160, parallel_workers, times<2>, sum_below},
    workload{skynet, "skynet", 200'000, 1'000, 1, skynet_actors, sum_below},
    workload{big, "big", 720'000, 2'400, big_members, times<2>, times<1>},
    workload{bank, "bank", 150'000, 1'000, bank_tellers, times<4>, bank_checksum},
    workload{pipeline, "pipeline", 160'000, 640, pipeline_burst, times<pipeline_stages + 1>, times<1>},
};

}  // namespace

std::span<const workload> all_workloads() { return catalog; }

}  // namespace muster::bench::workloads
