#include "muster/grid/node_protocol/message_codec.hpp"

#include <bit>
#include <cmath>
#include <concepts>
#include <limits>
#include <type_traits>
#include <utility>

#include <boost/pfr/core.hpp>

#include "muster/base/tagged_codec.hpp"

namespace muster::node_protocol {
namespace {

template <typename T>
concept record = std::is_aggregate_v<T>;

template <typename T>
concept enumeration = std::is_enum_v<T>;

class message_writer {
 public:
  [[nodiscard]] bytes take() && { return std::move(out_).take(); }

  void put(bool value) { out_.u8(value ? 1 : 0); }
  template <std::integral Integer>
  void put(Integer value) {
    out_.size(static_cast<std::make_unsigned_t<Integer>>(value));  // `size` writes any number as a varint
  }
  template <enumeration Enum>
  void put(Enum value) {
    out_.u8(static_cast<std::uint8_t>(value));
  }
  void put(duration value) { put(value.count()); }
  void put(const std::string& text) { out_.string(text); }
  void put(const bytes& content) { out_.blob(content); }
  void put(const uuid& id) { out_.id(id); }
  void put(const catalog::encoded_proxy& proxy) { out_.blob(proxy.content()); }
  void put(const load_averages& load) {
    for (const float average : load) put(std::bit_cast<std::uint32_t>(average));
  }
  template <typename T>
  void put(const std::optional<T>& value) {
    put(value.has_value());
    if (value) put(*value);
  }
  template <typename T>
  void put(const std::vector<T>& items) {
    out_.size(items.size());
    for (const auto& item : items) put(item);
  }
  template <typename... T>
  void put(const std::variant<T...>& choice) {
    out_.u8(static_cast<std::uint8_t>(choice.index()));
    std::visit([this](const auto& alternative) { this->put(alternative); }, choice);
  }
  void put(const server_condition& /*sent at the end of its report*/) {}
  void put(const report& message) {
    put(message.servers);
    if (!message.node) return;
    put(*message.node);
    for (const auto& server : message.servers) put<server_condition>(server.condition);
  }
  template <record Record>
  void put(const Record& value) {
    boost::pfr::for_each_field(value, [this](const auto& member) { this->put(member); });
  }

 private:
  byte_writer out_;
};

class message_reader {
 public:
  explicit message_reader(byte_view input) : in_{input} {}

  [[nodiscard]] result<void> finish() const { return in_.finish("a message between a node and a replica"); }

  void get(bool& value) { value = get_bool(in_); }
  template <std::integral Integer>
  void get(Integer& value) {
    const auto number = in_.size();  // `size` reads a varint
    require(number <= std::numeric_limits<std::make_unsigned_t<Integer>>::max());
    value = static_cast<Integer>(number);
  }
  // The second argument of `get_enum` is the highest valid enumerator.
  void get(errc& code) { code = get_enum(in_, errc::unsupported); }
  void get(server_state& state) { state = get_enum(in_, server_state::destroyed); }
  void get(descriptor::activation_mode& mode) { mode = get_enum(in_, descriptor::activation_mode::session); }
  void get(server_fault& fault) { fault = get_enum(in_, server_fault::keeps_crashing); }
  void get(call_mode& mode) { mode = get_enum(in_, call_mode::idempotent); }
  void get(file_kind& kind) { kind = get_enum(in_, file_kind::log); }
  void get(duration& value) {
    duration::rep count = 0;
    get(count);
    value = duration{count};
    // Limit the duration: the receiver adds several such durations to an instant, and the sum must not overflow.
    require(count >= 0 && value <= std::chrono::seconds{std::numeric_limits<std::int32_t>::max()});
  }
  void get(std::string& text) { text = in_.string(); }
  void get(bytes& content) {
    const auto view = in_.blob();
    content.assign(view.begin(), view.end());
  }
  void get(uuid& id) { id = in_.id(); }
  void get(catalog::encoded_proxy& proxy) {
    auto decoded = catalog::encoded_proxy::read(in_.blob());
    require(decoded.has_value());
    if (decoded) proxy = *std::move(decoded);
  }
  void get(load_averages& load) {
    for (float& average : load) {
      std::uint32_t bits = 0;
      get(bits);
      average = std::bit_cast<float>(bits);
      require(std::isfinite(average));  // Replicas sort nodes by their load, and a NaN would break the sort.
    }
  }
  template <typename T>
  void get(std::optional<T>& value) {
    if (get_bool(in_)) get(value.emplace());
  }
  template <typename T>
  void get(std::vector<T>& items) {
    for (auto remaining = in_.count(); remaining != 0 && !in_.failed(); --remaining) get(items.emplace_back());
  }
  template <typename... T>
  void get(std::variant<T...>& choice) {
    require(
        get_alternative(in_, in_.u8(), choice, [this](byte_reader&, auto& alternative) { this->get(alternative); }));
  }
  void get(server_condition& /*sent at the end of its report*/) {}
  void get(report& message) {
    get(message.servers);
    if (in_.at_end()) return;
    get(message.node.emplace());
    for (auto& server : message.servers) get<server_condition>(server.condition);
  }
  template <record Record>
  void get(Record& value) {
    boost::pfr::for_each_field(value, [this](auto& member) { this->get(member); });
  }

 private:
  void require(bool is_valid) {
    if (!is_valid) in_.set_failed();
  }

  byte_reader in_;
};

template <typename Message>
bytes write_message(const Message& message) {
  message_writer out;
  out.put(message);
  return std::move(out).take();
}

template <typename Message>
result<Message> read_message(byte_view input) {
  message_reader in{input};
  Message message;
  in.get(message);
  if (auto finished = in.finish(); !finished) return fail(std::move(finished).error());
  return message;
}

}  // namespace

bytes encode(const to_replica& message) { return write_message(message); }
bytes encode(const to_node& message) { return write_message(message); }

result<to_replica> decode_to_replica(byte_view input) { return read_message<to_replica>(input); }
result<to_node> decode_to_node(byte_view input) { return read_message<to_node>(input); }

bytes encode_inspection(const inspection& message) { return write_message(message); }
result<inspection> decode_inspection(byte_view input) { return read_message<inspection>(input); }

bytes encode_running_server(const running_server& server) { return write_message(server); }

result<running_server> decode_running_server(byte_view input) {
  auto server = read_message<running_server>(input);
  if (server && server->format != running_server{}.format) {
    return fail(errc::incompatible, "the record has a later format");
  }
  return server;
}

}  // namespace muster::node_protocol
