#include "muster/message/ice_values.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include <Ice/InputStream.h>
#include <Ice/LocalException.h>
#include <Ice/OutputStream.h>
#include <Ice/Value.h>
#include <Ice/ValueFactory.h>

#include "muster/message/ice_streams.hpp"

namespace muster::message {
namespace {

/// Upper estimates of the memory that Ice uses for a proxy and for each endpoint.
constexpr std::size_t proxy_memory_bytes = 1024;
constexpr std::size_t endpoint_memory_bytes = 512;
/// The encoded size of the smallest possible endpoint: a type and an empty encapsulation.
constexpr std::size_t endpoint_bytes_min = 8;
constexpr std::uint32_t encapsulation_bytes_min = 6;

/// An upper estimate of the memory that Ice uses for each encoded byte of structs, sequences and dictionaries. A
/// dictionary from strings to sequences needs almost this much.
constexpr std::size_t memory_bytes_per_input_byte = 64;
/// The estimated memory of a class instance, including Ice's bookkeeping. On the wire it may take only three bytes.
constexpr std::size_t instance_memory_bytes = 1024;
/// The most class instances that one call of `read_graph` reads. This limits two recursions that Ice.ClassGraphDepthMax
/// does not cover. One is the destruction of a long chain of instances. The other happens when Ice skips the slice of
/// an unknown class: Ice still reads the instances that the slice refers to.
constexpr std::size_t instances_max = 5'000;

struct too_many_instances final : std::exception {
  [[nodiscard]] const char* what() const noexcept override { return "too many instances"; }
};

/// Counts the Slice class instances that Ice decodes. Before Ice creates an instance or skips a slice, it asks this
/// manager for a factory. The returned factory only counts and creates nothing, so Ice falls back to the factories that
/// slice2cpp has generated.
class instance_counter final : public Ice::ValueFactoryManager {
 public:
  explicit instance_counter(reader& from) : from_{from} {}

  void add(Ice::ValueFactory, const std::string&) override {}
  [[nodiscard]] Ice::ValueFactory find(const std::string& id) const noexcept override {
    // `count` may throw, but `find` must not. So the returned factory does the counting. Ice first asks with the
    // type id of the class, and then with an empty id for the default factory. Answer only the second request.
    if (!id.empty()) return {};
    return [this](const std::string&) {
      count();
      return std::shared_ptr<Ice::Value>{};
    };
  }
  void count() const {
    ++count_;
    if (count_ > charged_count_) {
      from_.keep(instance_memory_bytes);  // charges the reader's memory budget
      charged_count_ = count_;
    }
    if (from_.failed() || count_ > instances_max) throw too_many_instances{};
  }
  /// Prepares for a second pass over the same instances, whose memory is already charged to the reader's budget.
  void restart() { count_ = 0; }

 private:
  reader& from_;
  mutable std::size_t count_{0};
  mutable std::size_t charged_count_{0};
};

/// Returns an upper bound on the number of class instances in `content` that have no type name but have an indirection
/// table (Ice's list of the instances that a slice refers to). Ice reads such a table recursively before it asks for a
/// factory, so `instance_counter` cannot limit that recursion. This function searches for the byte pattern of such
/// instances. Other bytes can match the pattern by chance, but too rarely to affect a real message.
std::size_t count_nameless_instances(byte_view content) noexcept {
  constexpr unsigned table_and_size_flags = 0x18;
  constexpr unsigned type_id_mask = 3;  // the kind of type id: 0 none, 1 string, 2 index, 3 compact id
  std::size_t out = 0;
  for (std::size_t offset = 1; offset < content.size(); ++offset) {
    const unsigned flags = content[offset];
    // An instance begins with the byte 1 and then its flags. Inside an indirection table Ice also accepts 0 instead
    // of 1. Ignore instances with a compact id, because the compact id resolver in `read_graph` counts them.
    if (content[offset - 1] > 1 || (flags & table_and_size_flags) != table_and_size_flags ||
        (flags & type_id_mask) == 3) {
      continue;
    }
    byte_view rest = content.subspan(offset + 1);
    if ((flags & type_id_mask) != 0) {
      if (rest.empty()) break;
      const bool is_long = rest.front() == 255;  // Ice encodes a large size or index as 255 and four more bytes
      const std::size_t size = is_long ? 5 : 1;
      // Ignore an instance with a type name, because `instance_counter` counts it.
      if (((flags & type_id_mask) == 1 && rest.front() != 0 && !is_long) || rest.size() < size) continue;
      rest = rest.subspan(size);
    }
    reader slice{rest};
    const std::uint32_t size = slice.u32();
    if (!slice.failed() && size >= sizeof(size) && size <= content.size()) ++out;
  }
  return out;
}

/// Skips a proxy and returns false if it is null. In encoding 1.1 a proxy consists of its identity, facet path, mode,
/// secure flag, protocol and encoding versions, and then either endpoints or an adapter id.
bool skip_proxy(reader& from) {
  const bool has_name = !from.string().empty();
  const bool has_category = !from.string().empty();
  if (!has_name) {
    if (has_category) from.set_failed("an Ice proxy is malformed");
    return false;
  }
  const std::size_t facet_count = from.count(/*item_bytes_min=*/1);
  if (facet_count > 1) from.set_failed("an Ice proxy is malformed");
  if (facet_count == 1) static_cast<void>(from.string());
  static_cast<void>(from.u8());
  static_cast<void>(from.boolean());
  static_cast<void>(from.u32());
  const std::size_t endpoint_count = from.count(endpoint_bytes_min);
  from.keep(proxy_memory_bytes + endpoint_count * endpoint_memory_bytes);
  if (endpoint_count == 0) static_cast<void>(from.string());
  for (std::size_t remaining = endpoint_count; remaining != 0 && !from.failed(); --remaining) {
    static_cast<void>(from.u16());
    const std::uint32_t size = from.u32();
    if (size < encapsulation_bytes_min) {
      from.set_failed("an Ice proxy is malformed");
    } else {
      static_cast<void>(from.raw(size - sizeof(size)));
    }
  }
  return true;
}

/// Calls `read` with an Ice stream over `content`. Marks `from` as failed if no such stream is available, or if `read`
/// throws.
template <typename Read>
void read_with_ice(reader& from, byte_view content, Read&& read) {
  if (from.failed()) return;
  try {
    const auto stream = from.streams() == nullptr ? nullptr : from.streams()->make_stream(content);
    if (stream == nullptr) {
      return from.set_failed("a proxy or a Slice class cannot be read without an Ice communicator");
    }
    read(*stream);
  } catch (...) {
    // Fail the read on any exception: from Ice, from `instance_counter`, from an instance's own code or from an
    // allocation.
    from.set_failed_by_exception();
  }
}

}  // namespace

void write_with_ice(writer& into, const void* value, ice_write_function write) {
  try {
    Ice::OutputStream stream;
    stream.setFormat(Ice::FormatType::SlicedFormat);
    write(stream, value);
    stream.writePendingValues();
    const auto [begin, end] = stream.finished();
    into.raw({begin, static_cast<std::size_t>(end - begin)});
  } catch (...) {
    into.set_failed("Ice could not write a Slice value");
  }
}

void read_proxy(reader& from, void* value, ice_read_function read) {
  const byte_view input = from.rest();
  if (!skip_proxy(from)) return;
  const byte_view content = input.first(input.size() - from.rest().size());
  read_with_ice(from, content, [&](Ice::InputStream& stream) {
    read(stream, value);
    if (stream.pos() != content.size()) from.set_failed("an Ice proxy is malformed");
  });
}

void read_graph(reader& from, void* value, ice_read_function read) {
  const byte_view content = from.raw(from.rest().size());
  from.keep(content.size() * memory_bytes_per_input_byte);
  const auto counter = std::make_shared<instance_counter>(from);
  const auto read_all = [&](Ice::InputStream& stream) {
    stream.setValueFactoryManager(counter);
    // For an unknown compact type id, Ice calls this resolver but asks for no factory. So count here too.
    stream.setCompactIdResolver([counter](int) {
      counter->count();
      return std::string{};
    });
    read(stream, value);
    stream.readPendingValues();
  };
  bool has_unknown_class = false;
  read_with_ice(from, content, [&](Ice::InputStream& stream) {
    stream.setSliceValues(false);  // throw on an unknown class
    try {
      read_all(stream);
    } catch (const Ice::NoValueFactoryException&) {
      has_unknown_class = true;
    }
  });
  if (from.failed() || !has_unknown_class) return;
  // Read the value again, now letting Ice skip unknown classes, which may come from a newer version of the program.
  // First limit the number of instances without a type name, because Ice recurses through them unseen by `counter`.
  if (count_nameless_instances(content) > instances_max) {
    return from.set_failed("a Slice value has too many class instances");
  }
  counter->restart();
  read_with_ice(from, content, read_all);
}

}  // namespace muster::message
