#include "muster/grid/daemon/settings/arbiter_settings.hpp"

#include <algorithm>

#include "muster/base/ascii.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"

namespace muster::grid::daemon {

result<arbiter::options> read_arbiter_settings(value_reader& reader, const std::string& instance_name) {
  arbiter::options out{.kind = reader.text("Muster.Registry.Arbiter"),
                       .endpoints = reader.list("Muster.Registry.Arbiter.Endpoints"),
                       .key = reader.text("Muster.Registry.Arbiter.Key"),
                       .kubernetes_namespace = reader.text("Muster.Registry.Arbiter.Namespace"),
                       .ca_file = reader.text("Muster.Registry.Arbiter.CAs"),
                       .cert_file = reader.text("Muster.Registry.Arbiter.CertFile"),
                       .key_file = reader.text("Muster.Registry.Arbiter.KeyFile"),
                       .user = reader.text("Muster.Registry.Arbiter.User"),
                       .password_file = reader.text("Muster.Registry.Arbiter.PasswordFile"),
                       .token_file = reader.text("Muster.Registry.Arbiter.TokenFile"),
                       .timeout = reader.milliseconds("Muster.Registry.Arbiter.Timeout")};
  if (!reader.is_set("Muster.Registry.Arbiter.Timeout")) {
    out.timeout = std::min<duration>(out.timeout, reader.milliseconds("Muster.Registry.TakeoverTimeout") / 3);
  }
  if (!reader.outcome()) return fail(reader.outcome().error());
  if (out.kind.empty()) {
    if (out.endpoints.empty()) return out;
    return fail(errc::invalid_argument,
                "Muster.Registry.Arbiter.Endpoints={}: the kind of arbiter is missing; set Muster.Registry.Arbiter to "
                "etcd or kubernetes, or remove the endpoints",
                reader.raw("Muster.Registry.Arbiter.Endpoints"));
  }
  if (out.kind != "etcd" && out.kind != "kubernetes") {
    return fail(errc::invalid_argument, "Muster.Registry.Arbiter={}: expected etcd or kubernetes", out.kind);
  }
  if (out.kind == "etcd" && out.endpoints.empty()) {
    return fail(errc::invalid_argument,
                "Muster.Registry.Arbiter=etcd: the address of etcd is missing; set Muster.Registry.Arbiter.Endpoints, "
                "for example to http://127.0.0.1:2379");
  }
  if (out.key.empty()) out.key = in_lower_case(instance_name);
  return out;
}

}  // namespace muster::grid::daemon
