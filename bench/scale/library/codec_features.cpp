// Encoding and decoding of messages that hold a container.
#include <map>
#include <stdexcept>

#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"
#include "muster/message/sendable.hpp"

namespace muster::bench::scale {
namespace {

struct point {
  double x;
  double y;
  double z;
};

template <typename Items>
struct parcel {
  static constexpr std::string_view message_name = "bench.parcel";
  Items items;
};

template <typename Items>
void measure_container(const meter& rows, std::string_view name, Items items) {
  using codec = message::content_codec<parcel<Items>>;
  const parcel<Items> original{std::move(items)};
  const auto encode = [&] {
    byte_writer into;
    codec::write(original, into);
    return std::move(into).take();
  };
  const auto decode = [encoded = encode()] {
    message::reader from{encoded};
    if (!codec::read(from)) throw std::runtime_error{"a message cannot be decoded"};
  };
  const auto copy = [&] {
    parcel<Items> copied = original;
    asm volatile("" : : "r"(&copied) : "memory");  // keeps the compiler from omitting the copy
  };
  rows.repeated(fmt::format("encode {}", name), encode, growth::linear);
  rows.repeated(fmt::format("decode {}", name), decode, growth::linear);
  rows.row(fmt::format("encode {}, relative to a copy", name), "copies",
           [&] { return rows.time_per_call_us(encode) / rows.time_per_call_us(copy); });
}

void measure_codec(const meter& rows, std::size_t size) {
  std::map<std::string, int> table;
  while (table.size() < size) table.emplace(fmt::format("key-{}", table.size()), 1);
  measure_container(rows, "a vector of numbers", std::vector<double>(size));
  measure_container(rows, "a vector of small structs", std::vector<point>(size));
  measure_container(rows, "a vector of strings", std::vector<std::string>(size, "twelve bytes"));
  measure_container(rows, "a map", std::move(table));
}

}  // namespace

std::vector<feature> codec_features() { return {{"codec", 3'000, "items in one message", measure_codec}}; }

}  // namespace muster::bench::scale
