#include "muster/cluster/wire/actor_messages.hpp"

#include <type_traits>
#include <utility>

#include "muster/base/codec.hpp"

namespace muster::cluster {
namespace {

constexpr std::size_t leb128_bytes_max = 10;

void write(byte_writer& writer, const actor_key& key) {
  writer.string(key.path);
  writer.size(key.incarnation);
}

actor_key read_key(byte_reader& reader) {
  actor_key out;
  const auto path = reader.string();
  out.incarnation = reader.size();
  if (path.size() > path_bytes_max) {
    reader.set_failed();
    return {};
  }
  out.path = path;
  return out;
}

std::string read_name(byte_reader& reader) {
  const auto name = reader.string();
  if (name.size() > message_name_bytes_max) {
    reader.set_failed();
    return {};
  }
  return std::string{name};
}

template <typename Enum>
Enum read_enum(byte_reader& reader, Enum last) {
  const auto value = reader.u8();
  if (value > static_cast<std::uint8_t>(last)) reader.set_failed();
  return static_cast<Enum>(value);
}

struct body_writer {
  byte_writer& writer;

  void operator()(const tell& message) const {
    write(writer, message.to);
    writer.string(message.name);
    writer.blob(message.content);
  }
  void operator()(const undelivered& message) const {
    write(writer, message.to);
    writer.string(message.name);
    writer.u8(static_cast<std::uint8_t>(message.reason));
  }
  void operator()(const stop_request& message) const {
    write(writer, message.target);
    writer.u8(static_cast<std::uint8_t>(message.when));
  }
  template <typename WatchMessage>
  void operator()(const WatchMessage& message) const {
    write(writer, message.target);
    writer.size(message.round);
  }
};

template <typename Message>
Message read_body(byte_reader& reader) {
  Message out;
  if constexpr (std::is_same_v<Message, tell>) {
    out.to = read_key(reader);
    out.name = read_name(reader);
    const auto content = reader.blob();
    out.content.assign(content.begin(), content.end());
  } else if constexpr (std::is_same_v<Message, undelivered>) {
    out.to = read_key(reader);
    out.name = read_name(reader);
    out.reason = read_enum(reader, delivery_failure::undecodable);
  } else {
    out.target = read_key(reader);
    if constexpr (std::is_same_v<Message, stop_request>) {
      out.when = read_enum(reader, stop_when::now);
    } else {
      out.round = reader.size();
    }
  }
  return out;
}

template <std::size_t... Kinds>
bool read_body_of_kind(std::size_t kind, byte_reader& reader, actor_message& out, std::index_sequence<Kinds...>) {
  return ((kind == Kinds && (out = read_body<std::variant_alternative_t<Kinds, actor_message>>(reader), true)) || ...);
}

}  // namespace

std::string_view to_string(delivery_failure value) noexcept {
  switch (value) {
    case delivery_failure::stopped: return "stopped";
    case delivery_failure::full: return "full";
    case delivery_failure::unhandled: return "unhandled";
    case delivery_failure::undecodable: return "undecodable";
  }
  return "unknown";
}

bytes encode(const actor_envelope& envelope) {
  byte_writer writer;
  if (const auto* const told = std::get_if<tell>(&envelope.message)) {
    writer.reserve(told->content.size() + tell_overhead_bytes_max(told->to.path, told->name));
  }
  writer.u8(envelope_version);
  writer.size(envelope.to);
  writer.size(envelope.sequence);
  writer.u8(static_cast<std::uint8_t>(envelope.message.index()));
  std::visit(body_writer{writer}, envelope.message);
  return std::move(writer).take();
}

result<actor_envelope> decode_actor_envelope(byte_view input) {
  byte_reader reader{input};
  if (const auto version = reader.u8(); version != envelope_version && !reader.failed()) {
    return fail(errc::incompatible,
                "a message for actors has version {}, but this release supports only version {}; upgrade this node",
                version, envelope_version);
  }
  actor_envelope out;
  out.to = reader.size();
  out.sequence = reader.size();
  const auto kind = reader.u8();
  if (!read_body_of_kind(kind, reader, out.message, std::make_index_sequence<std::variant_size_v<actor_message>>{})) {
    return fail(errc::incompatible,
                "a message for actors is of kind {}, which this release does not support; upgrade this node", kind);
  }
  if (auto finished = reader.finish("a message for actors"); !finished) return fail(std::move(finished).error());
  if (out.sequence == 0) return fail(errc::corrupt, "a message for actors has the invalid sequence number 0");
  return out;
}

std::size_t tell_overhead_bytes_max(std::string_view path, std::string_view name) noexcept {
  // The version and the kind take one byte each. Six numbers are in LEB128: the incarnations of the receiving node and
  // of the receiving actor, the sequence number, and the lengths of the path, the name and the content.
  return 2 + path.size() + name.size() + 6 * leb128_bytes_max;
}

}  // namespace muster::cluster
