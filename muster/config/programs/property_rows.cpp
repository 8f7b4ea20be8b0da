// The tables of all properties. The functions that use them are in property_table.cpp.

#include <array>

#include "muster/config/programs/property_table.hpp"

namespace muster::config {
namespace {

using enum value_kind;
using enum support;

constexpr std::int64_t int_max = 2'147'483'647;
constexpr std::int64_t day_s = 86'400;
constexpr std::int64_t hour_ms = 3'600'000;
constexpr std::int64_t tebibyte_mib = 1'048'576;

constexpr auto rows = std::to_array<property_row>({
    // The replica.
    {"IceGrid.InstanceName", identity, "", 0, 0, supported,
     "Category of the identities of all well-known objects. Default: IceLocatorDiscovery.InstanceName, else the "
     "category of Ice.Default.Locator, else IceGrid. On a slave it must be that of its locator. A master that begins a "
     "new database does not take it from its locator.",
     ""},
    {"IceGrid.Registry.ReplicaName", identity, "Master", 0, 0, supported,
     "Name of this replica, unique among all. The replica named exactly Master is the master.", ""},
    {"IceGrid.Registry.Client.Endpoints", endpoints, "", 0, 0, supported,
     "Required. For clients, admin tools and locate requests. A slave without data opens them once it has a copy.", ""},
    {"IceGrid.Registry.Server.Endpoints", endpoints, "", 0, 0, supported, "Required. For servers, which register here.",
     ""},
    {"IceGrid.Registry.Internal.Endpoints", endpoints, "", 0, 0, supported,
     "Required. For the other replicas and for nodes.", ""},
    {"IceGrid.Registry.SessionManager.Endpoints", endpoints, "", 0, 0, supported,
     "For Glacier2 routers that create client sessions, on the master. Unset: not opened.", ""},
    {"IceGrid.Registry.AdminSessionManager.Endpoints", endpoints, "", 0, 0, supported,
     "For Glacier2 routers that create administrative sessions, on every replica. Unset: not opened.", ""},

    // The database.
    {"IceGrid.Registry.LMDB.Path", path, "", 0, 0, supported,
     "Required. Directory of the database, created if its parent exists. The database of a stock registry is refused "
     "and not changed.",
     ""},
    {"IceGrid.Registry.LMDB.MapSize", mebibytes, "100", -int_max, tebibyte_mib, supported,
     "Size of the LMDB map at the start; 0 or less means the default. The map grows automatically.", ""},
    {"Muster.Registry.LMDB.MapSizeMax", mebibytes, "16384", 1, tebibyte_mib, supported,
     "Largest size of the map. A change that does not fit is refused, but the replica continues to serve. Default: "
     "16384, or LMDB.MapSize if that is more.",
     ""},
    {"Muster.Registry.LMDB.MapWarnPercent", percent, "80", 1, 100, supported,
     "Log a warning when this much of the space for new data is in use. The space is a part of "
     "Muster.Registry.LMDB.MapSizeMax.",
     ""},
    {"Muster.Registry.EventLogSizeMax", mebibytes, "256", 0, tebibyte_mib, supported,
     "Size of the event log in the database's directory; beyond it, the oldest events are deleted. 0: no event log.",
     ""},

    // Registration and sessions.
    {"IceGrid.Registry.DynamicRegistration", boolean, "0", 0, int_max, supported,
     "Servers that no application describes may register their adapters with this replica. If this replica is a slave, "
     "its master must also allow it.",
     ""},
    {"IceGrid.Registry.SessionTimeout", seconds, "30", -int_max, day_s, supported,
     "A session ends when its client is silent for this time and half as long again. 0 or less: it ends only with its "
     "connection.",
     ""},
    {"IceGrid.Registry.ReplicaSessionTimeout", seconds, "30", 1, day_s, supported,
     "A slave looks for another master when its own is silent for this time, or for "
     "Muster.Registry.MasterSilenceTimeout if that is shorter. If the connection stays silent, the slave opens a new "
     "one. A master drops a silent slave sooner: see Muster.Registry.ReplicationTimeout.",
     ""},
    {"IceGrid.Registry.NodeSessionTimeout", seconds, "30", 0, day_s, supported,
     "A node loses its session after this time of silence. 0: only with its connection.", ""},
    {"Muster.Registry.SessionsMax", integer, "10000", 1, 1'000'000, supported,
     "Limit for open sessions of each kind, client and administrative; more are denied.", ""},
    {"Muster.Registry.ObserverQueueMax", integer, "50000", 1, 10'000'000, supported,
     "An observer is dropped when more changes wait for it. A change of an application counts as 100.", ""},
    {"Muster.Registry.ObserverTimeout", milliseconds, "60000", 1, hour_ms, supported,
     "An observer is dropped when one call to it takes longer.", ""},

    // Discovery.
    {"IceGrid.Registry.Discovery.Enabled", boolean, "1", 0, int_max, supported,
     "Answer the multicast look-ups of IceLocatorDiscovery.", ""},
    {"IceGrid.Registry.Discovery.Address", text, "", 0, 0, supported,
     "Address of the multicast group. Default: 239.255.0.1, or ff15::1 if Ice.IPv4=0 or Ice.PreferIPv6Address is above "
     "0.",
     ""},
    {"IceGrid.Registry.Discovery.Port", integer, "4061", 1, 65535, supported, "Multicast port.", ""},
    {"IceGrid.Registry.Discovery.Interface", text, "", 0, 0, supported,
     "Interface that joins the group. Unset: the system chooses.", ""},
    {"IceGrid.Registry.Discovery.Endpoints", endpoints, "", 0, 0, supported,
     "For look-ups. Default: udp with the address, port and interface above.", ""},

    // Permissions.
    {"IceGrid.Registry.PermissionsVerifier", proxy, "", 0, 0, supported,
     "Glacier2::PermissionsVerifier that checks user and password for a client session. "
     "<instance>/NullPermissionsVerifier is built in and accepts every user.",
     ""},
    {"IceGrid.Registry.SSLPermissionsVerifier", proxy, "", 0, 0, supported,
     "Glacier2::SSLPermissionsVerifier that checks a secure connection for a client session. "
     "<instance>/NullSSLPermissionsVerifier is built in and accepts every user.",
     ""},
    {"IceGrid.Registry.CryptPasswords", path, "", 0, 0, supported,
     "File with a line `user hash` for each user of client sessions (crypt(5) hashes). Not used if PermissionsVerifier "
     "is set.",
     ""},
    {"IceGrid.Registry.AdminPermissionsVerifier", proxy, "", 0, 0, supported,
     "Like PermissionsVerifier, for administrative sessions. Without it and AdminCryptPasswords such sessions are "
     "denied.",
     ""},
    {"IceGrid.Registry.AdminSSLPermissionsVerifier", proxy, "", 0, 0, supported,
     "Like SSLPermissionsVerifier, for administrative sessions.", ""},
    {"IceGrid.Registry.AdminCryptPasswords", path, "", 0, 0, supported,
     "Like CryptPasswords, for administrative sessions.", ""},
    {"IceGrid.Registry.RequireReplicaCertCN", boolean, "0", 0, int_max, supported,
     "The common name in a replica's certificate must be its name.", ""},
    {"IceGrid.Registry.RequireNodeCertCN", boolean, "0", 0, int_max, supported,
     "The common name in a node's certificate must be its name.", ""},
    {"IceGrid.Registry.SessionFilters", boolean, "0", 0, int_max, supported,
     "Client sessions through Glacier2 reach only the objects that they allocated.", ""},
    {"IceGrid.Registry.AdminSessionFilters", boolean, "0", 0, int_max, supported,
     "Administrative sessions through Glacier2 reach only the registry's administrative objects.", ""},
    {"IceGrid.Registry.UserAccounts", path, "", 0, 0, supported,
     "File with a line `account user` for each user whose servers run under an account. "
     "<instance>/RegistryUserAccountMapper (on a slave: RegistryUserAccountMapper-<replica>) uses it. It is read at "
     "the start.",
     ""},

    // Applications.
    {"IceGrid.Registry.DefaultTemplates", path, "", 0, 0, supported,
     "XML file with the default templates for descriptors with import-default-templates.", ""},

    // Replication.
    {"Muster.Registry.ReplicationTimeout", milliseconds, "2000", 1, hour_ms, supported,
     "A slave that does not acknowledge a change within this time is no longer active, and catches up later. No change "
     "waits longer for a slave.",
     ""},
    {"Muster.Registry.HeartbeatInterval", milliseconds, "500", 10, hour_ms, supported,
     "How often master and slave send a heartbeat while nothing changes.", ""},
    {"Muster.Registry.MasterSilenceTimeout", milliseconds, "3000", 20, hour_ms, supported,
     "A slave looks for another master after this silence of its own, or after ReplicaSessionTimeout if that is "
     "shorter.",
     ""},
    {"Muster.Registry.DiscoveryTimeout", milliseconds, "2000", 1, hour_ms, supported,
     "How long a replica waits when it asks the others for the master. A starting master waits no longer for their "
     "answers.",
     ""},
    {"Muster.Registry.MinActiveSlaves", integer, "0", 0, 100, supported,
     "Changes are refused while fewer slaves are active.", ""},
    {"Muster.Registry.SlavesMax", integer, "64", 1, 1000, supported,
     "Limit for slaves with a session with this master.", ""},
    {"Muster.Registry.Log.MaxChanges", integer, "10000", 1, 100'000'000, supported,
     "Changes kept for the catch-up of slaves. A slave that missed more gets a snapshot. More changes are kept, up to "
     "64 MiB, while a slave reads them or no other replica holds them.",
     ""},
    {"Muster.Registry.Log.MaxBytes", bytes, "4194304", 65536, std::int64_t{1} << 40U, supported,
     "Bytes of those changes.", ""},
    {"Muster.Registry.SnapshotChunkBytes", bytes, "262144", 4096, 16'777'216, supported,
     "Size of the parts in which a snapshot is sent.", ""},
    {"Muster.Registry.InFlightBytesMax", bytes, "67108864", std::int64_t{16} << 20U, std::int64_t{1} << 32U, supported,
     "Limit for bytes that wait to be sent to one replica. A replica that falls further behind loses its session, and "
     "catches up.",
     ""},
    {"Muster.Registry.BatchMax", integer, "1024", 1, 100'000, supported, "Changes in one commit.", ""},

    // Limits for requests.
    {"Muster.Registry.ProbeTimeout", milliseconds, "5000", 1, hour_ms, supported,
     "How long addObject waits when it asks the object for its type.", ""},
    {"Muster.Registry.VerifierTimeout", milliseconds, "10000", 1, hour_ms, supported,
     "How long a session waits for its permissions verifier, or for its Glacier2 router to set a filter.", ""},
    {"Muster.Registry.ForwardTimeout", milliseconds, "10000", 1, hour_ms, supported,
     "How long a slave waits when it forwards a registration to the master.", ""},
    {"Muster.Registry.ChangesWaitingMax", integer, "8192", 1, 65'536, supported,
     "Limit for changes that wait for their commit; more are refused at once.", ""},

    // Monitoring and logs.
    {"Muster.Registry.Http.Endpoint", host_port, "", 0, 0, supported,
     "For GET /metrics (Prometheus) and GET /health: host:port, or a port alone for 127.0.0.1. Unset: not opened.", ""},
    {"Muster.Log.Level", level, "info", 0, 0, supported,
     "Lowest level that is logged: error, warning, info, debug or trace. Ice.LogFile, Ice.UseSyslog and "
     "Ice.UseSystemdJournal set the target of the log; the default is standard error.",
     ""},
    {"Muster.Log.ArchivesMax", integer, "0", 0, int_max, supported,
     "Archives of Ice.LogFile.SizeMax to keep; older ones are deleted. 0: all are kept, as in Ice.", ""},
    {"IceGrid.Registry.Trace.Adapter", integer, "0", 0, int_max, supported, "Log adapters as they come and go (1).",
     ""},
    {"IceGrid.Registry.Trace.Admin", integer, "0", 0, int_max, supported,
     "Log administrative requests (1). In stock IceGrid it logs the routing of requests to administrative objects of "
     "servers.",
     ""},
    {"IceGrid.Registry.Trace.Application", integer, "0", 0, int_max, supported,
     "Log applications added, updated, removed (1).", ""},
    {"IceGrid.Registry.Trace.Discovery", integer, "0", 0, int_max, supported,
     "Log answered (1) and ignored (2) look-ups.", ""},
    {"IceGrid.Registry.Trace.Locator", integer, "0", 0, int_max, supported,
     "Log locate requests that failed (1) and registrations (2).", ""},
    {"IceGrid.Registry.Trace.Node", integer, "0", 0, int_max, supported, "Log nodes that come and go (1).", ""},
    {"IceGrid.Registry.Trace.Object", integer, "0", 0, int_max, supported,
     "Log well-known objects added, updated, removed (1), and objects allocated and released (2).", ""},
    {"IceGrid.Registry.Trace.Replica", integer, "0", 0, int_max, supported,
     "Log attempts to open sessions between replicas, and their ends (2), keep-alives and acknowledgements (3). "
     "Replicas that connect and disconnect (1) are always logged.",
     ""},
    {"IceGrid.Registry.Trace.Session", integer, "0", 0, int_max, supported,
     "Log sessions when they begin, end or are denied (1).", ""},
    {"IceGrid.Registry.Trace.Server", integer, "0", 0, int_max, supported,
     "Log servers added to and removed from the database (1).", ""},
    {"IceGrid.Registry.Trace.Patch", integer, "0", 0, int_max, without_effect, "Log the progress of patches.",
     "Servers are not patched by this version."},
    {"IceGrid.Registry.Trace.Topic", integer, "0", 0, int_max, without_effect, "Trace the observers' topics.",
     "There is no IceStorm inside; a dropped observer is always logged."},
    {"IceGrid.Registry.Trace.TopicManager", integer, "0", 0, int_max, without_effect, "Trace the observers' topics.",
     "There is no IceStorm inside; a dropped observer is always logged."},
    {"IceGrid.Registry.Trace.Subscriber", integer, "0", 0, int_max, without_effect, "Trace the observers' topics.",
     "There is no IceStorm inside; a dropped observer is always logged."},
});

constexpr auto node_rows = std::to_array<property_row>({
    {"IceGrid.Node.Name", identity, "", 0, 0, supported,
     "Required. Name of this node in descriptors, unique among all nodes.", ""},
    {"IceGrid.Node.Data", path, "", 0, 0, supported,
     "Required. Directory of the servers' configuration and data, created if its parent exists. The directory of a "
     "stopped stock node can be used as it is.",
     ""},
    {"IceGrid.Node.Endpoints", endpoints, "", 0, 0, supported,
     "Optional, because a node does not listen. If all of these endpoints are ssl or wss, the node connects to "
     "replicas only with TLS.",
     ""},
    {"IceGrid.Node.CollocateRegistry", boolean, "0", 0, int_max, supported,
     "Run a replica of the registry in this process, configured by the registry's properties.", ""},
    {"IceGrid.Node.PrintServersReady", text, "", 0, 0, supported,
     "Print this text and the word `ready` on standard output when the node has its servers.", ""},
    {"IceGrid.Node.ProcessorSocketCount", integer, "0", 0, int_max, supported,
     "Number of processor sockets that the node reports. 0: the node counts them.", ""},

    // Servers.
    {"IceGrid.Node.Output", path, "", 0, 0, supported,
     "Directory for the files <server>.out and <server>.err, created if its parent exists. A server's own Ice.StdOut "
     "or Ice.StdErr takes precedence. Unset: servers write to the node's standard output and error.",
     ""},
    {"IceGrid.Node.RedirectErrToOut", boolean, "0", 0, int_max, supported,
     "With IceGrid.Node.Output, standard error also goes to <server>.out.", ""},
    {"IceGrid.Node.WaitTime", seconds, "60", 1, int_max, supported,
     "Activation and deactivation timeout of servers whose descriptors set none.", ""},
    {"IceGrid.Node.DisableOnFailure", seconds, "0", -int_max, int_max, supported,
     "Disable a server for this time after it fails, for example with an exit code other than 0 or a crash. 0: never. "
     "Less than 0: until an administrator enables it.",
     ""},
    {"IceGrid.Node.PropertiesOverride", text, "", 0, 0, supported,
     "Properties for all servers and services, which replace those of the descriptors: `Name=Value`, separated by "
     "spaces or commas. Put a value with spaces or commas in quotes.",
     ""},
    {"IceGrid.Node.AllowEndpointsOverride", boolean, "0", 0, int_max, supported,
     "An adapter of an active server may register again, for example after it refreshes its published endpoints.", ""},

    // Accounts.
    {"IceGrid.Node.AllowRunningServersAsRoot", boolean, "0", 0, int_max, supported,
     "A server's user may be root. Under a node that runs as root, a server without a user always runs as `nobody`.",
     ""},
    {"IceGrid.Node.UserAccountMapper", proxy, "", 0, 0, supported,
     "IceGrid::UserAccountMapper that maps the user of a server to an account of this machine.", ""},
    {"IceGrid.Node.UserAccounts", path, "", 0, 0, supported,
     "File with a line `account user` for each user of servers. Not used if UserAccountMapper is set.", ""},

    // Logs.
    {"IceGrid.Node.Trace.Activator", integer, "0", 0, int_max, supported, "Log processes as they start and end (1).",
     ""},
    {"IceGrid.Node.Trace.Adapter", integer, "0", 0, int_max, supported, "Log adapters as they come and go (1).", ""},
    {"IceGrid.Node.Trace.Replica", integer, "0", 0, int_max, supported, "Log sessions with replicas (1).", ""},
    {"IceGrid.Node.Trace.Server", integer, "0", 0, int_max, supported, "Log the states of servers (1).", ""},
    {"IceGrid.Node.Trace.Admin", integer, "0", 0, int_max, without_effect,
     "Log requests that are routed to the administrative objects of servers.",
     "Replicas log them, with IceGrid.Registry.Trace.Admin."},
    {"IceGrid.Node.Trace.Patch", integer, "0", 0, int_max, without_effect, "Log the progress of patches.",
     "Servers are not patched by this version."},
});

constexpr auto adapter_rows = std::to_array<property_row>({
    {"Endpoints", endpoints, "", 0, 0, passed_on, "See the adapter's own row.", ""},
    {"PublishedEndpoints", endpoints, "", 0, 0, passed_on,
     "Endpoints in the proxies of this adapter, if they differ from those that it listens on.", ""},
    {"ProxyOptions", proxy_options, "", 0, 0, passed_on, "Options of the proxies of this adapter.", ""},
    {"AdapterId", text, "", 0, 0, without_effect, "Id under which an adapter registers.",
     "Muster's own adapters have none."},
    {"ReplicaGroupId", text, "", 0, 0, without_effect, "Replica group of an adapter.",
     "Muster's own adapters are in none."},
    {"Locator", proxy, "", 0, 0, passed_on, "Locator of this adapter.", ""},
    {"Router", proxy, "", 0, 0, passed_on, "Router of this adapter.", ""},
    {"MessageSizeMax", integer, "", -int_max, int_max, passed_on,
     "Largest message in KB; 0 or less: no limit. Default: Ice.MessageSizeMax; for Internal 65536, or "
     "Ice.MessageSizeMax if that is more.",
     ""},
    {"ACM", integer, "", 0, int_max, passed_on, "Idle seconds after which a connection is closed (old form).", ""},
    {"ACM.Timeout", integer, "", 0, int_max, passed_on,
     "Idle seconds. Default: SessionTimeout for Client, 30 for Server, ReplicaSessionTimeout for Internal.", ""},
    {"ACM.Heartbeat", integer, "", 0, 3, passed_on, "When heartbeats are sent.", ""},
    {"ACM.Close", integer, "", 0, 4, passed_on, "When an idle connection is closed.", ""},
    {"ThreadPool.Size", integer, "", 0, 10'000, passed_on,
     "Threads that dispatch requests. Default: 1 for each adapter.", ""},
    {"ThreadPool.SizeMax", integer, "", 0, 10'000, passed_on,
     "Most threads. No request blocks a thread here, so few are enough.", ""},
    {"ThreadPool.SizeWarn", integer, "", 0, 10'000, passed_on, "Warn at this number of busy threads.", ""},
    {"ThreadPool.StackSize", integer, "", 0, int_max, passed_on, "Bytes of stack for each thread.", ""},
    {"ThreadPool.Serialize", boolean, "", 0, int_max, passed_on,
     "Requests of one connection are dispatched in turn; always so for Server and Internal.", ""},
    {"ThreadPool.ThreadIdleTime", integer, "", 0, int_max, passed_on, "Seconds after which an idle thread ends.", ""},
    {"ThreadPool.ThreadPriority", integer, "", -int_max, int_max, passed_on, "Priority of the threads.", ""},
});

constexpr auto proxy_rows = std::to_array<property_row>({
    {"EndpointSelection", text, "", 0, 0, passed_on, "Random or Ordered.", ""},
    {"ConnectionCached", boolean, "", 0, int_max, passed_on, "The proxy keeps its connection.", ""},
    {"PreferSecure", boolean, "", 0, int_max, passed_on, "Secure endpoints first.", ""},
    {"LocatorCacheTimeout", integer, "", -1, int_max, passed_on, "Seconds for which a location is cached.", ""},
    {"InvocationTimeout", integer, "", -2, int_max, passed_on,
     "Milliseconds that a request may take. Default of a verifier: Muster.Registry.VerifierTimeout.", ""},
    {"CollocationOptimized", boolean, "", 0, int_max, passed_on, "Call objects of this process without a connection.",
     ""},
    {"Locator", proxy, "", 0, 0, passed_on, "Locator of this proxy. A verifier is found by this registry.", ""},
    {"Router", proxy, "", 0, 0, passed_on, "Router of this proxy.", ""},
    {"Context.*", text, "", 0, 0, passed_on, "Entries of the request context.", ""},
});

constexpr auto adapters = std::to_array<std::string_view>({
    "IceGrid.Registry.Client",
    "IceGrid.Registry.Server",
    "IceGrid.Registry.Internal",
    "IceGrid.Registry.SessionManager",
    "IceGrid.Registry.AdminSessionManager",
    "IceGrid.Registry.Discovery",
});

constexpr auto proxies = std::to_array<std::string_view>({
    "IceGrid.Registry.PermissionsVerifier",
    "IceGrid.Registry.SSLPermissionsVerifier",
    "IceGrid.Registry.AdminPermissionsVerifier",
    "IceGrid.Registry.AdminSSLPermissionsVerifier",
});

}  // namespace

std::span<const property_row> registry_properties() { return rows; }
std::span<const property_row> node_properties() { return node_rows; }
std::span<const property_row> adapter_suffixes() { return adapter_rows; }
std::span<const std::string_view> registry_adapters() { return adapters; }
std::span<const property_row> proxy_suffixes() { return proxy_rows; }
std::span<const std::string_view> registry_proxies() { return proxies; }

}  // namespace muster::config
