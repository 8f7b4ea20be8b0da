#include "muster/client/consul_json.hpp"

#include <algorithm>
#include <utility>

#include <boost/json/parser.hpp>
#include <boost/json/value.hpp>
#include <boost/json/value_from.hpp>

#include "muster/base/json_output.hpp"
#include "muster/base/named_ports.hpp"

namespace muster::client {
namespace {

namespace json = boost::json;

constexpr std::size_t answer_instances_max = 200'000;

/// Limits the memory of the JSON parser, because a parsed document can be dozens of times as large as its text.
class bounded_memory final : public json::memory_resource {
  static constexpr std::size_t block_overhead = 16;

  void* do_allocate(std::size_t size, std::size_t /*alignment*/) override {
    if (size + block_overhead > bytes_left_) throw std::bad_alloc{};
    bytes_left_ -= size + block_overhead;
    return ::operator new(size);
  }
  void do_deallocate(void* block, std::size_t size, std::size_t /*alignment*/) override {
    bytes_left_ += size + block_overhead;
    ::operator delete(block);
  }
  [[nodiscard]] bool do_is_equal(const json::memory_resource& other) const noexcept override { return this == &other; }

  std::size_t bytes_left_{std::size_t{256} << 20U};
};

/// Parses JSON within the memory limit. Returns JSON null if the text is invalid.
json::value parse_in(bounded_memory& memory, std::string_view text) {
  json::parser parser{&memory};
  parser.reset(&memory);
  boost::system::error_code failure;
  parser.write(text, failure);
  if (failure) return nullptr;
  return parser.release();
}

/// Returns the value at a JSON pointer, or JSON null if it is missing.
const json::value& member_at(const json::value& root, std::string_view pointer) {
  // Never destroyed, because a thread may still read it while the process exits.
  static const json::value* const null = new json::value;
  boost::system::error_code ignored;
  const auto* found = root.find_pointer(pointer, ignored);
  return found != nullptr ? *found : *null;
}

std::string text_of(const json::value& value) { return value.is_string() ? std::string{value.get_string()} : ""; }

std::uint16_t port_of(const json::value& value) {
  return value.is_int64() && std::in_range<std::uint16_t>(value.get_int64()) ? value.to_number<std::uint16_t>() : 0;
}

/// Reads one instance. Any field may be missing, because Consul omits zero values and writes null for an empty list.
service_instance instance_of(const json::value& entry) {
  service_instance out{.name = text_of(member_at(entry, "/Service/Service")),
                       .port = port_of(member_at(entry, "/Service/Port")),
                       .address = text_of(member_at(entry, "/Service/Address")),
                       .id = text_of(member_at(entry, "/Service/ID"))};
  if (out.address.empty()) out.address = text_of(member_at(entry, "/Node/Address"));
  if (const auto* tags = member_at(entry, "/Service/Tags").if_array()) {
    out.tags.reserve(tags->size());
    for (const auto& tag : *tags) out.tags.push_back(text_of(tag));
  }
  if (const auto* meta = member_at(entry, "/Service/Meta").if_object()) {
    for (const auto& [key, value] : *meta) out.meta.emplace(key, text_of(value));
  }
  if (const auto* list = member_at(entry, "/Service/Ports").if_array(); list != nullptr && !list->empty()) {
    named_ports ports;
    for (const auto& one : *list) {
      const auto number = ports[text_of(member_at(one, "/Name"))] = port_of(member_at(one, "/Port"));
      if (member_at(one, "/Default") == true) out.port = number;
    }
    set_ports(out, ports);
  }
  return out;
}

}  // namespace

std::string registration_body(const service_instance& instance, duration ttl, const std::string& notes) {
  const auto ttl_text = fmt::format("{}ms", std::chrono::ceil<std::chrono::milliseconds>(ttl).count());
  const json::object check{{"CheckID", check_id_of(instance)},
                           {"TTL", ttl_text},
                           {"Notes", notes},
                           {"Status", "passing"},
                           {"DeregisterCriticalServiceAfter", "1m"}};
  return serialize_json(json::object{{"ID", instance.id},
                                     {"Name", instance.name},
                                     {"Address", instance.address},
                                     {"Port", instance.port},
                                     {"Tags", json::value_from(instance.tags)},
                                     {"Meta", json::value_from(instance.meta)},
                                     {"Check", check}});
}

result<std::vector<service_instance>> read_instances(std::string_view body) try {
  bounded_memory memory;
  const auto answer = parse_in(memory, body);
  const auto has_service = [](const json::value& entry) { return member_at(entry, "/Service").is_object(); };
  if (!answer.is_array() || !std::ranges::all_of(answer.get_array(), has_service)) {
    return fail(errc::incompatible,
                "the answer is not a list of instances; check that MUSTER_ADDR is the address of an agent");
  }
  if (answer.get_array().size() > answer_instances_max) {
    return fail(errc::limit_exceeded, "the agent's answer has more than {} instances, which is the limit",
                answer_instances_max);
  }
  std::vector<service_instance> out;
  for (const auto& entry : answer.get_array()) {
    if (auto instance = instance_of(entry); !instance.address.empty()) out.push_back(std::move(instance));
  }
  return out;
} catch (const std::bad_alloc&) {
  return fail(errc::limit_exceeded, "the agent's answer of {} bytes needs too much memory to parse", body.size());
}

}  // namespace muster::client
