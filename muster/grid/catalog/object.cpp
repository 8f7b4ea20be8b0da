#include "muster/grid/catalog/object.hpp"

#include <cstring>
#include <new>

#include "muster/base/invariant.hpp"

namespace muster::grid::catalog {

namespace {

void* allocate_object(byte_view proxy) {
  MUSTER_INVARIANT(proxy.size() < 0x80000000U, "proxies come from messages, which are far smaller than 2 GiB");
  return ::operator new(sizeof(object) + proxy.size());
}

}  // namespace

ref<object> object::make(ref<interned> type, byte_view proxy, std::uint64_t row_key) {
  void* memory = allocate_object(proxy);
  auto* record = new (memory) object{std::move(type), static_cast<std::uint32_t>(proxy.size()), row_key};
  std::memcpy(static_cast<void*>(record + 1), proxy.data(), proxy.size());
  return ref<object>{record};
}

ref<object> object::make_deployed(ref<interned> type, byte_view proxy, ref<interned> application) {
  void* memory = allocate_object(proxy);
  auto* record = new (memory) object{std::move(type), static_cast<std::uint32_t>(proxy.size()), application.detach()};
  std::memcpy(static_cast<void*>(record + 1), proxy.data(), proxy.size());
  return ref<object>{record};
}

void object::destroy(const object* record) noexcept {
  if (record->is_deployed()) intrusive_ptr_release(record->owner_.application);
  record->~object();
  ::operator delete(const_cast<void*>(static_cast<const void*>(record)));
}

}  // namespace muster::grid::catalog
