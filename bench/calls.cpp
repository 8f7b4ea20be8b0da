#include "bench/calls.hpp"

#include <stdexcept>
#include <utility>

#include <fmt/format.h>

namespace muster::bench {

namespace {

constexpr std::size_t digit_count = 7;

std::string_view prefix_of(located_kind kind) {
  switch (kind) {
    case located_kind::object: return "object-";
    case located_kind::adapter: return "adapter-";
    case located_kind::group: return "group-";
  }
  return {};
}

std::string numbered_name(located_kind kind, std::uint64_t number) {
  return fmt::format("{}{:0{}}", prefix_of(kind), number, digit_count);
}

// The parameters of findObjectById or findAdapterById, as an Ice encapsulation in encoding 1.1. They hold a name such
// as "object-0000042", and `encode` overwrites only the digits of that name.
class locate_request {
 public:
  explicit locate_request(located_kind kind) {
    const auto name = numbered_name(kind, 0);
    // Four bytes for the size, two for the encoding, one for the length of the name, and the name. An object's
    // identity has one more byte, for its empty category.
    const auto size = 4 + 2 + 1 + name.size() + (kind == located_kind::object ? 1U : 0U);
    bytes_ = {static_cast<Ice::Byte>(size), 0, 0, 0, 1, 1, static_cast<Ice::Byte>(name.size())};
    for (const char character : name) bytes_.push_back(static_cast<Ice::Byte>(character));
    digits_end_ = bytes_.size();
    if (kind == located_kind::object) bytes_.push_back(0);  // no category
  }

  const std::vector<Ice::Byte>& encode(std::uint64_t number) {
    for (std::size_t index = digits_end_; index > digits_end_ - digit_count; number /= 10) {
      bytes_[--index] = static_cast<Ice::Byte>('0' + number % 10);
    }
    return bytes_;
  }

 private:
  std::vector<Ice::Byte> bytes_;
  std::size_t digits_end_ = 0;
};

constexpr std::size_t lanes_max = 1024;  // the maximum number of concurrent calls
// The size of a reply with a null proxy: the encapsulation header, and an identity of two empty strings.
constexpr std::ptrdiff_t null_proxy_bytes = 8;

std::shared_ptr<Ice::ObjectPrx> direct_proxy(const Ice::CommunicatorPtr& client, std::string_view name,
                                             std::uint64_t port) {
  return client->stringToProxy(fmt::format("{}:tcp -h 127.0.0.1 -p {}", name, port));
}

}  // namespace

std::string object_name(std::uint64_t number) { return numbered_name(located_kind::object, number); }
std::string adapter_name(std::uint64_t number) { return numbered_name(located_kind::adapter, number); }
std::string group_name(std::uint64_t number) { return numbered_name(located_kind::group, number); }

start_call locate_calls(const std::vector<std::shared_ptr<Ice::LocatorPrx>>& proxies, located_kind kind,
                        std::uint64_t count) {
  const std::string operation = kind == located_kind::object ? "findObjectById" : "findAdapterById";
  // Concurrent calls have different `lane` numbers (see load.hpp), and each lane gets its own request buffer. Ice
  // copies the buffer before `ice_invokeAsync` returns, so the lane's next call may overwrite it.
  auto requests = std::make_shared<std::vector<locate_request>>(lanes_max, locate_request{kind});
  return
      [proxies, count, operation, requests](std::size_t lane, std::uint64_t number, auto on_success, auto on_failure) {
        // Successive calls ask for names that are far apart. The stride is prime, so that no name is left out.
        constexpr std::uint64_t stride = 7919;
        const auto& params = (*requests)[lane].encode(number * stride % count);
        using byte_range = std::pair<const Ice::Byte*, const Ice::Byte*>;
        proxies[lane % proxies.size()]->ice_invokeAsync(
            operation, Ice::OperationMode::Nonmutating, byte_range{params.data(), params.data() + params.size()},
            [on_success = std::move(on_success), on_failure](bool is_success, byte_range reply) {
              if (is_success && reply.second - reply.first > null_proxy_bytes) {
                on_success();
              } else {
                on_failure(std::make_exception_ptr(std::runtime_error{"a name is unknown or has no endpoints"}));
              }
            },
            on_failure);
      };
}

start_call add_object_calls(const std::vector<std::shared_ptr<IceGrid::AdminPrx>>& proxies) {
  return [proxies](std::size_t lane, std::uint64_t number, auto on_success, auto on_failure) {
    const auto& admin = proxies[lane % proxies.size()];
    admin->addObjectWithTypeAsync(
        direct_proxy(admin->ice_getCommunicator(), object_name(number), 10'000 + number % 1000), "::Bench::Hello",
        std::move(on_success), std::move(on_failure));
  };
}

start_call register_adapter_calls(const std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>>& proxies,
                                  std::uint64_t count) {
  return [proxies, count](std::size_t lane, std::uint64_t number, auto on_success, auto on_failure) {
    const auto& registry = proxies[lane % proxies.size()];
    const auto adapter = number % count;
    registry->setAdapterDirectProxyAsync(
        adapter_name(adapter), direct_proxy(registry->ice_getCommunicator(), "dummy", 10'000 + adapter % 1000),
        std::move(on_success), std::move(on_failure));
  };
}

start_call register_member_calls(const std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>>& proxies) {
  return [proxies](std::size_t lane, std::uint64_t number, auto on_success, auto on_failure) {
    const auto& registry = proxies[lane % proxies.size()];
    const auto group = group_name(number / 3);
    registry->setReplicatedAdapterDirectProxyAsync(
        fmt::format("{}-{}", group, number % 3), group,
        direct_proxy(registry->ice_getCommunicator(), "dummy", 20'000 + number % 3000), std::move(on_success),
        std::move(on_failure));
  };
}

}  // namespace muster::bench
