#include "muster/grid/ice/admin/data_transfer.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <new>
#include <set>

#include <Ice/Ice.h>
#include <fmt/ranges.h>

#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::string_view hex_proxy_prefix = "bytes:";
/// An icegriddb file is in Ice's encoding 1.1. It contains this string, the version of Ice, the lists of applications,
/// adapters, objects and internal objects (of nodes and replicas), and a serial number for each database table.
constexpr std::string_view icegriddb_magic = "IceGrid";
using table_serials = std::map<std::string, long long>;

result<catalog::encoded_proxy> read_proxy_text(const Ice::CommunicatorPtr& communicator, const std::string& text) {
  if (text.starts_with(hex_proxy_prefix) && text.size() % 2 == 0 &&
      text.find_first_not_of("0123456789abcdef", hex_proxy_prefix.size()) == std::string::npos) {
    bytes content;
    for (std::size_t i = hex_proxy_prefix.size(); i < text.size(); i += 2) {
      (void)std::from_chars(&text[i], &text[i + 2], content.emplace_back(), 16);
    }
    return catalog::encoded_proxy::read(content);
  }
  try {
    return to_encoded(communicator->stringToProxy(text));
  } catch (const IceUtil::Exception&) {
    return fail(errc::invalid_argument, "the proxy is invalid: {}", muster::ice::to_text(std::current_exception()));
  }
}

std::string write_proxy_text(const Ice::CommunicatorPtr& communicator, byte_view encoded) {
  if (const auto proxy = muster::ice::to_proxy(communicator, encoded)) {
    std::string text = communicator->proxyToString(*proxy);
    const auto decoded = read_proxy_text(communicator, text);
    if (decoded && std::ranges::equal(decoded->content(), encoded)) return text;
  }
  return fmt::format("{}{:02x}", hex_proxy_prefix, fmt::join(encoded, ""));
}

void add_registrations(catalog::transfer::registry_data& out, const IceGrid::ObjectInfoSeq& objects,
                       const IceGrid::AdapterInfoSeq& adapters, const catalog::transfer::proxy_text_codec& proxies) {
  for (const auto& object : objects) {
    out.objects.push_back({proxies.write(to_encoded(object.proxy).content()), object.type});
  }
  for (const auto& adapter : adapters) {
    out.adapters.push_back({adapter.id, adapter.replicaGroupId, proxies.write(to_encoded(adapter.proxy).content())});
  }
}

/// Removes the registry's own well-known objects, such as its locator, which icegridregistry stores together with the
/// users' objects. They are recognised by their category, which is the instance name. That name is taken from the
/// `InternalRegistry` objects in the list.
void remove_own_objects(IceGrid::ObjectInfoSeq& objects) {
  std::set<std::string> instances;
  for (const auto& [proxy, type] : objects) {
    if (proxy && type == "::IceGrid::InternalRegistry") instances.insert(proxy->ice_getIdentity().category);
  }
  std::erase_if(objects, [&](const IceGrid::ObjectInfo& object) {
    return object.proxy && instances.contains(object.proxy->ice_getIdentity().category);
  });
}

IceGrid::AdapterInfoSeq dynamic_adapters(IceGrid::AdminPrx& admin, const catalog::state& deployed_state) {
  IceGrid::AdapterInfoSeq out;
  const auto ids = admin.getAllAdapterIds();
  for (const auto& id : std::set<std::string>{ids.begin(), ids.end()}) {
    if (deployed_state.find_deployed_adapter(id) != nullptr || deployed_state.find_replica_group(id) != nullptr) {
      continue;
    }
    try {
      // For the id of a replica group, this call returns the members. They are skipped here, because each is also
      // listed under its own id.
      for (auto& adapter : admin.getAdapterInfo(id)) {
        if (adapter.id == id) out.push_back(std::move(adapter));
      }
    } catch (const IceGrid::AdapterNotExistException&) {
      // The adapter was removed after `getAllAdapterIds`, for example because its server stopped.
    }
  }
  return out;
}

}  // namespace

catalog::transfer::proxy_text_codec make_proxy_text_codec(const Ice::CommunicatorPtr& communicator) {
  return {[communicator](byte_view encoded) { return write_proxy_text(communicator, encoded); },
          [communicator](const std::string& text) { return read_proxy_text(communicator, text); }};
}

result<catalog::transfer::registry_data> read_registry(const admin_client& client,
                                                       const catalog::transfer::proxy_text_codec& proxies) {
  auto applications = client.applications();
  if (!applications) return fail(applications.error());
  const auto deployed_state = catalog::transfer::build_catalog(*applications);
  if (!deployed_state) return fail(deployed_state.error());
  catalog::transfer::registry_data out{*std::move(applications), {}, {}};
  try {
    IceGrid::AdminPrx& admin = *client.proxy();
    const std::string instance = admin.ice_getCommunicator()->getDefaultLocator()->ice_getIdentity().category;
    auto objects = admin.getAllObjectInfos("");
    std::erase_if(objects, [&](const IceGrid::ObjectInfo& object) {
      if (!object.proxy) return true;
      const auto id = object.proxy->ice_getIdentity();
      return id.category == instance || deployed_state->find_object(catalog::view_of(id)) != nullptr;
    });
    add_registrations(out, objects, dynamic_adapters(admin, *deployed_state), proxies);
    return out;
  } catch (const Ice::Exception&) {
    return fail(muster::ice::to_error(std::current_exception()));
  }
}

result<server_states> read_server_states(const admin_client& client) {
  try {
    auto& admin = *client.proxy();
    const auto ids = admin.getAllServerIds();
    std::set<std::string> running;
    std::set<std::string> disabled;
    std::set<std::string> unknown;
    std::set<std::string> doubted_nodes;
    const auto ask_each = [&](const auto& ask) {
      for (const auto& id : ids) {
        try {
          if (!doubted_nodes.empty() && doubted_nodes.contains(admin.getServerInfo(id).node)) unknown.insert(id);
          if (!unknown.contains(id)) ask(id);
        } catch (const Ice::UserException&) {
          unknown.insert(id);
        } catch (const Ice::InvocationTimeoutException&) {
          doubted_nodes.insert(admin.getServerInfo(id).node);
        }
      }
    };
    // An icegridnode that is shutting down disables its servers with the activation mode `always`, while it waits for
    // the slowest server to stop. So do not trust any state from a node that has a deactivating server.
    const auto ask_state = [&](const std::string& id) {
      const auto state = admin.getServerState(id);
      if (state == IceGrid::ServerState::Active) running.insert(id);
      if (state == IceGrid::ServerState::Deactivating) doubted_nodes.insert(admin.getServerInfo(id).node);
    };
    ask_each(ask_state);
    ask_each([&](const std::string& id) {
      if (!admin.isServerEnabled(id)) disabled.insert(id);
    });
    if (!disabled.empty()) ask_each(ask_state);
    // Make one more pass that reads no server's state. It marks a server as unknown if its node was added to
    // `doubted_nodes` only after the server had been read.
    ask_each([](const std::string&) {});
    std::erase_if(disabled, [&](const std::string& id) { return unknown.contains(id); });
    server_states out;
    out.disabled.assign(disabled.begin(), disabled.end());
    out.running.assign(running.begin(), running.end());
    out.unknown.assign(unknown.begin(), unknown.end());
    return out;
  } catch (const Ice::Exception&) {
    return fail(muster::ice::to_error(std::current_exception()));
  }
}

bool is_icegriddb_file(byte_view content) {
  return content.size() > icegriddb_magic.size() && content.front() == icegriddb_magic.size() &&
         std::ranges::equal(content.subspan(1, icegriddb_magic.size()), icegriddb_magic);
}

result<catalog::transfer::registry_data> read_icegriddb_file(const Ice::CommunicatorPtr& communicator,
                                                             byte_view content) {
  try {
    Ice::InputStream in{communicator, Ice::Encoding_1_1, muster::ice::to_range(content)};
    std::string magic;
    Ice::Int version = 0;
    in.readAll(magic, version);
    if (version / 100 < 306 || version / 100 > 308) {
      return fail(errc::incompatible, "icegriddb {}.{} wrote this file; only 3.6 to 3.8 are supported", version / 10000,
                  version / 100 % 100);
    }
    catalog::transfer::registry_data out;
    IceGrid::AdapterInfoSeq adapters;
    IceGrid::ObjectInfoSeq objects;
    IceGrid::ObjectInfoSeq internal_objects;
    table_serials serials;
    in.readAll(out.applications, adapters, objects, internal_objects, serials);
    if (in.i != in.b.end()) return fail(errc::corrupt, "this icegriddb file is corrupt: it has extra bytes at the end");
    remove_own_objects(objects);
    add_registrations(out, objects, adapters, make_proxy_text_codec(communicator));
    return out;
  } catch (const Ice::Exception&) {
    return fail(errc::corrupt, "this icegriddb file is corrupt or truncated: {}",
                muster::ice::to_text(std::current_exception()));
  } catch (const std::bad_alloc&) {
    // Treat a failed allocation as corruption. Ice checks a list's size against the remaining bytes, but a huge size
    // passes that check by integer overflow.
    return fail(errc::corrupt, "this icegriddb file is corrupt: one of its lists does not fit into memory");
  }
}

bytes write_icegriddb_file(const Ice::CommunicatorPtr& communicator, const catalog::state& state) {
  Ice::OutputStream out{communicator, Ice::Encoding_1_1};
  IceGrid::ApplicationInfoSeq applications;
  for (const auto& application : state.applications()) applications.push_back(*application.info);
  out.writeAll(std::string{icegriddb_magic}, Ice::Int{ICE_INT_VERSION}, applications);
  out.writeSize(static_cast<Ice::Int>(state.adapters().size()));
  for (const auto& adapter : state.adapters()) {
    out.write(std::string{adapter.id()});
    out.writeBlob(adapter.proxy().data(), adapter.proxy().size());
    out.write(std::string{adapter.replica_group()});
  }
  std::vector<const catalog::object*> objects;
  for (const auto& object : state.objects()) {
    if (!object.is_deployed()) objects.push_back(&object);
  }
  out.writeSize(static_cast<Ice::Int>(objects.size()));
  for (const auto* object : objects) {
    out.writeBlob(object->proxy().data(), object->proxy().size());
    out.write(std::string{object->type()});
  }
  out.writeAll(IceGrid::ObjectInfoSeq{}, table_serials{{"adapters", 1}, {"applications", 1}, {"objects", 1}});
  return {out.b.begin(), out.b.end()};
}

}  // namespace muster::grid::ice
