#include "muster/runtime/node_arguments.hpp"

#include <optional>

#include "muster/os/configuration_file.hpp"

namespace muster::cluster {
namespace {

/// Returns the property that an option sets, or an empty string for an unknown option.
std::string property_of_option(const std::string& name) {
  if (name == "name") return "cluster.node-name";
  if (name == "listen") return "cluster.listen";
  if (name == "seed") return "cluster.seeds";
  const bool is_property = name.starts_with("cluster.") || name.starts_with("Ice.") || name.starts_with("IceSSL.") ||
                           name == log_level_property;
  return is_property ? name : "";
}

}  // namespace

result<node_arguments> read_node_arguments(std::span<const std::string> arguments, bool leaves_unknown_options) {
  node_arguments out;
  config::property_map from_files;
  for (auto next = arguments.begin(); next != arguments.end();) {
    const std::string& word = *next++;
    if (word == "--help" || word == "-h") return node_arguments{.asks_for_help = true};
    if (word == "--guest") {
      // A program that parses its own options may have its own `--guest`, so leave the option to it.
      if (leaves_unknown_options) {
        out.words.push_back(word);
      } else {
        out.properties["cluster.guest"] = "true";
      }
      continue;
    }
    if (word == "--") {
      out.words.insert(out.words.end(), next, arguments.end());
      break;
    }
    if (!word.starts_with("--")) {
      out.words.push_back(word);
      continue;
    }
    const auto equals = std::min(word.find('='), word.size());
    const auto name = word.substr(2, equals - 2);
    const auto property = property_of_option(name);
    if (property.empty() && name != "config") {
      if (!leaves_unknown_options) return fail(errc::invalid_argument, "--{}: no such option", name);
      out.words.push_back(word);
      continue;
    }
    const bool has_next = next != arguments.end() && !next->starts_with("--");
    if (equals == word.size() && !has_next) return fail(errc::invalid_argument, "--{} needs a value", name);
    const auto value = equals != word.size() ? word.substr(equals + 1) : *next++;
    if (name == "config") {
      auto read = os::read_configuration(value);
      if (!read) return fail(read.error());
      read->merge(from_files);
      from_files = *std::move(read);
    } else {
      auto& stored = out.properties[property];
      stored = name == "seed" && !stored.empty() ? fmt::format("{},{}", stored, value) : value;
    }
  }
  out.properties.merge(from_files);
  return out;
}

std::string node_help(std::string_view program) {
  return fmt::format(R"(Usage: {} [OPTION]... [--] [WORD]...
Runs one node of a cluster.

  --name NAME         This node's name, unique in the cluster (default: the host name with a random suffix).
  --listen HOST:PORT  The address to listen on (default: a free loopback port, reachable only from this machine).
  --seed HOST:PORT    A node of the cluster to join; may be repeated. Without a seed, this node starts a new cluster.
  --seed service:NAME Use the nodes that the local agent lists under NAME as seeds.
  --guest             Connect through a seed without becoming a member. A guest does not listen on a port.
  --config FILE       Read settings from this file. The command line overrides the file.
  --cluster.http=HOST:PORT
                      Serve /metrics, /ready, /live and /actors on this address (default: disabled).
  --cluster.KEY=VALUE Set any node property, such as --cluster.name=shop. Use --IceSSL.KEY=VALUE for TLS.
  --Muster.Log.Level=LEVEL
                      The lowest level to log: error, warning (default), info, debug or trace.
  -h, --help          Show this text.
)",
                     program);
}

}  // namespace muster::cluster
