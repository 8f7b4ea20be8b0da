// The tables of the registry's and the node's properties. The functions that search them are in property_table.cpp.
// Columns: name, kind, default, min, max, support, description, what Muster does instead.

#include <array>

#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

using enum value_kind;
using enum support;

constexpr std::int64_t int_max = 2'147'483'647;
constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::int64_t ms_per_hour = 3'600'000;
constexpr std::int64_t mib_per_tib = 1'048'576;

constexpr auto registry_rows = std::to_array<property_spec>({
    // The replica.
    {"IceGrid.InstanceName", identity, "", 0, 0, supported,
     "The category in the identities of the registry's own objects, such as the locator. The default is "
     "IceLocatorDiscovery.InstanceName, else the category of Ice.Default.Locator, else IceGrid. On a slave it must "
     "equal the category of Ice.Default.Locator. A master with a new database does not take its name from "
     "Ice.Default.Locator.",
     ""},
    {"IceGrid.Registry.ReplicaName", identity, "Master", 0, 0, supported,
     "Name of this replica. Each replica needs a different name. The replica named exactly Master is the master, until "
     "another is promoted.",
     ""},
    {"Muster.Registry.FirstRole", text, "", 0, 0, supported,
     "The role with an empty database: master or slave. Afterwards the replica starts in the role that it had last. If "
     "unset, the name decides.",
     ""},
    {"Muster.Registry.Deployments", boolean, "1", 0, int_max, supported,
     "With 0 the master refuses to add or change applications. Set it on all replicas.", ""},
    {"Muster.Registry.IceGrid.Locator", text, "", 0, 0, supported,
     "IceGrid's locator during a [migration](../guide/from-icegrid.md). Set it on all replicas.", ""},
    {"Muster.Registry.IceGrid.Username", text, "", 0, 0, supported,
     "The administrator as whom the master reads IceGrid's registrations during a migration.", ""},
    {"Muster.Registry.IceGrid.Password", text, "", 0, 0, supported, "That administrator's password.", ""},
    {"IceGrid.Registry.Client.Endpoints", endpoints, "", 0, 0, supported,
     "Required. Endpoints for clients, admin tools and locate requests. A slave without data opens them only after it "
     "has copied the master's data.",
     ""},
    {"IceGrid.Registry.Server.Endpoints", endpoints, "", 0, 0, supported,
     "Required. Endpoints at which servers register.", ""},
    {"IceGrid.Registry.Internal.Endpoints", endpoints, "", 0, 0, supported,
     "Required. Endpoints for the other replicas and for nodes.", ""},
    {"IceGrid.Registry.SessionManager.Endpoints", endpoints, "", 0, 0, supported,
     "Endpoints at which Glacier2 routers create client sessions. They are opened only on the master, and only if set.",
     ""},
    {"IceGrid.Registry.AdminSessionManager.Endpoints", endpoints, "", 0, 0, supported,
     "Endpoints at which Glacier2 routers create administrative sessions. They are opened on any replica, but only if "
     "set.",
     ""},

    // The database.
    {"IceGrid.Registry.LMDB.Path", path, "", 0, 0, supported,
     "Required. Directory of the database. It is created if it is missing and its parent exists. A database of stock "
     "IceGrid is rejected and left unchanged.",
     ""},
    {"IceGrid.Registry.LMDB.MapSize", mebibytes, "100", -int_max, mib_per_tib, supported,
     "Initial size of the LMDB memory map; 0 or less means the default. The map grows automatically.", ""},
    {"Muster.Registry.LMDB.MapSizeMax", mebibytes, "16384", 1, mib_per_tib, supported,
     "Largest size of the map. A change that does not fit is rejected, but the replica continues to serve. The default "
     "is 16384 or LMDB.MapSize, whichever is larger.",
     ""},
    {"Muster.Registry.LMDB.MapWarnPercent", percent, "80", 1, 100, supported,
     "Log a warning when this percentage of the space for data is in use. That space is "
     "Muster.Registry.LMDB.MapSizeMax minus a reserve for deletions.",
     ""},
    {"Muster.Registry.EventLogSizeMax", mebibytes, "256", 0, mib_per_tib, supported,
     "Largest size of the event log, which is in the database's directory. When the log is full, the oldest events are "
     "deleted. 0 turns the event log off.",
     ""},

    // Registration and sessions.
    {"IceGrid.Registry.DynamicRegistration", boolean, "0", 0, int_max, supported,
     "Allow servers that are not part of any application to register their adapters with this replica. If this replica "
     "is a slave, its master must also allow it.",
     ""},
    {"IceGrid.Registry.SessionTimeout", seconds, "30", -int_max, seconds_per_day, supported,
     "A session ends when its client is silent for 1.5 times this value. With 0 or less, a session ends only when its "
     "connection closes.",
     ""},
    {"IceGrid.Registry.ReplicaSessionTimeout", seconds, "30", 0, seconds_per_day, supported,
     "A slave searches for another master when its master is silent for this time, or for "
     "Muster.Registry.MasterSilenceTimeout if that is shorter or this is 0. A master drops a silent slave sooner: see "
     "Muster.Registry.ReplicationTimeout.",
     ""},
    {"IceGrid.Registry.NodeSessionTimeout", seconds, "30", 0, seconds_per_day, supported,
     "A node's session ends when the node is silent for this time. With 0, it ends only when its connection closes.",
     ""},
    {"Muster.Registry.SessionsMax", integer, "10000", 1, 1'000'000, supported,
     "Maximum number of open client sessions, and separately of administrative sessions. Further sessions are denied.",
     ""},
    {"Muster.Registry.ObserverQueueMax", integer, "50000", 1, 10'000'000, supported,
     "An observer is dropped when more than this number of changes are queued for it. A change of an application "
     "counts as 100.",
     ""},
    {"Muster.Registry.ObserverTimeout", milliseconds, "60000", 1, ms_per_hour, supported,
     "An observer is dropped when one call to it takes longer than this.", ""},

    // Discovery.
    {"IceGrid.Registry.Discovery.Enabled", boolean, "1", 0, int_max, supported,
     "Answer the multicast look-ups of IceLocatorDiscovery.", ""},
    {"IceGrid.Registry.Discovery.Address", text, "", 0, 0, supported,
     "Address of the multicast group. Default: 239.255.0.1, or ff15::1 if Ice.IPv4=0 or Ice.PreferIPv6Address is above "
     "0.",
     ""},
    {"IceGrid.Registry.Discovery.Port", integer, "4061", 1, 65535, supported, "Multicast port.", ""},
    {"IceGrid.Registry.Discovery.Interface", text, "", 0, 0, supported,
     "Network interface that joins the multicast group. By default the operating system chooses.", ""},
    {"IceGrid.Registry.Discovery.Endpoints", endpoints, "", 0, 0, supported,
     "Endpoints for multicast look-ups. The default is a udp endpoint with the address, port and interface above.", ""},

    // Permissions.
    {"IceGrid.Registry.PermissionsVerifier", proxy, "", 0, 0, supported,
     "Proxy of a Glacier2::PermissionsVerifier that checks the user name and password for a client session. "
     "<instance>/NullPermissionsVerifier is built in and accepts every user.",
     ""},
    {"IceGrid.Registry.SSLPermissionsVerifier", proxy, "", 0, 0, supported,
     "Proxy of a Glacier2::SSLPermissionsVerifier that checks a secure connection for a client session. "
     "<instance>/NullSSLPermissionsVerifier is built in and accepts every user.",
     ""},
    {"IceGrid.Registry.CryptPasswords", path, "", 0, 0, supported,
     "Password file for client sessions. Each line is `user hash`, with a crypt(5) hash. Not used if "
     "PermissionsVerifier is set.",
     ""},
    {"IceGrid.Registry.AdminPermissionsVerifier", proxy, "", 0, 0, supported,
     "Like PermissionsVerifier, for administrative sessions. If neither this property nor AdminCryptPasswords is set, "
     "administrators cannot log in with a password.",
     ""},
    {"IceGrid.Registry.AdminSSLPermissionsVerifier", proxy, "", 0, 0, supported,
     "Like SSLPermissionsVerifier, for administrative sessions.", ""},
    {"IceGrid.Registry.AdminCryptPasswords", path, "", 0, 0, supported,
     "Like CryptPasswords, for administrative sessions.", ""},
    {"IceGrid.Registry.RequireReplicaCertCN", boolean, "0", 0, int_max, supported,
     "Require that the common name in a replica's certificate equals the replica's name.", ""},
    {"Muster.Registry.MasterNames", text, "Master", 0, 0, supported,
     "With RequireReplicaCertCN: the names of the replicas that may act as master, separated by commas.", ""},
    {"Muster.Tls.RequireRoles", boolean, "0", 0, int_max, supported,
     "Only a peer whose certificate was issued with --server may replicate or manage a node, and each peer must use "
     "the name in its certificate. This also applies to nodes.",
     ""},
    {"Muster.Peers.RequireOwnUser", boolean, "0", 0, int_max, supported,
     "Accept only replicas and nodes that [run on this machine as root or as this user](access.md#peers-without-tls), "
     "or that have an administrator's token. This also applies to nodes.",
     ""},
    {"Muster.Registry.Server.RequireRole", boolean, "0", 0, int_max, supported,
     "The TLS endpoints of IceGrid.Registry.Server accept only certificates with the role server or agent.", ""},
    {"IceGrid.Registry.RequireNodeCertCN", boolean, "0", 0, int_max, supported,
     "Require that the common name in a node's certificate equals the node's name.", ""},
    {"IceGrid.Registry.SessionFilters", boolean, "0", 0, int_max, supported,
     "Make Glacier2 routers restrict a client session to the objects that it has allocated.", ""},
    {"IceGrid.Registry.AdminSessionFilters", boolean, "0", 0, int_max, supported,
     "Make Glacier2 routers restrict an administrative session to the registry's administrative objects.", ""},
    {"IceGrid.Registry.UserAccounts", path, "", 0, 0, supported,
     "File that maps the `user` attribute of a server's descriptor to the operating system account that runs the "
     "server. Each line is `account user`. The file is read at the start. The object "
     "<instance>/RegistryUserAccountMapper (on a slave: RegistryUserAccountMapper-<replica>) offers this mapping to "
     "nodes; see IceGrid.Node.UserAccountMapper.",
     ""},

    // Applications.
    {"IceGrid.Registry.DefaultTemplates", path, "", 0, 0, supported,
     "XML file with the templates that an application gets if it sets import-default-templates.", ""},

    // Replication.
    {"Muster.Registry.ReplicationTimeout", milliseconds, "2000", 1, ms_per_hour, supported,
     "How long the master waits for a slave to acknowledge a change. A slower slave becomes inactive: the master stops "
     "waiting for it, and the slave catches up later.",
     ""},
    {"Muster.Registry.HeartbeatInterval", milliseconds, "500", 10, ms_per_hour, supported,
     "Time between the heartbeats of master and slave while there are no changes.", ""},
    {"Muster.Registry.MasterSilenceTimeout", milliseconds, "3000", 20, ms_per_hour, supported,
     "A slave searches for another master when its master is silent for this time, or for ReplicaSessionTimeout if "
     "that is shorter.",
     ""},
    {"Muster.Registry.DiscoveryTimeout", milliseconds, "2000", 1, ms_per_hour, supported,
     "How long a replica waits for the answers of other replicas. This applies to a slave that searches for the "
     "master, and to a master that checks the other replicas at its start. If a replica has not answered twice in a "
     "row, the next attempt uses a new connection to it.",
     ""},
    {"Muster.Registry.MinActiveSlaves", integer, "0", 0, 100, supported,
     "The master rejects changes while fewer than this number of slaves are active.", ""},
    {"Muster.Registry.Arbiter", text, "", 0, 0, supported,
     "etcd or kubernetes. An arbiter enables automatic failover: a slave takes over when the master is lost.", ""},
    {"Muster.Registry.Arbiter.Endpoints", text, "", 0, 0, supported,
     "The arbiter's URLs, such as https://host:2379, separated by commas. In a pod, Kubernetes needs none.", ""},
    {"Muster.Registry.Arbiter.Key", text, "", 0, 0, supported,
     "Name of the grid's record: the Lease KEY, or /muster/KEY in etcd. The default is the instance name in lower "
     "case.",
     ""},
    {"Muster.Registry.Arbiter.Namespace", text, "", 0, 0, supported,
     "Namespace of the Lease. The default is that of the pod.", ""},
    {"Muster.Registry.Arbiter.CAs", path, "", 0, 0, supported,
     "PEM file with the certificate authorities (CAs) that sign the arbiter's certificate. The default is the pod's, "
     "or else the system's.",
     ""},
    {"Muster.Registry.Arbiter.CertFile", path, "", 0, 0, supported,
     "PEM file with the certificate that this replica presents to the arbiter.", ""},
    {"Muster.Registry.Arbiter.KeyFile", path, "", 0, 0, supported,
     "PEM file with the unencrypted key of that certificate.", ""},
    {"Muster.Registry.Arbiter.User", text, "", 0, 0, supported, "User name for etcd.", ""},
    {"Muster.Registry.Arbiter.PasswordFile", path, "", 0, 0, supported, "File with that user's password.", ""},
    {"Muster.Registry.Arbiter.TokenFile", path, "", 0, 0, supported,
     "File with the token for Kubernetes, which may be replaced at any time. The default is the pod's.", ""},
    {"Muster.Registry.Arbiter.Timeout", milliseconds, "2000", 10, 60'000, supported,
     "How long a request waits for each of the arbiter's endpoints. The default is limited to a third of "
     "Muster.Registry.TakeoverTimeout.",
     ""},
    {"Muster.Registry.TakeoverTimeout", milliseconds, "5000", 500, ms_per_hour, supported,
     "With an arbiter: automatic failover begins when the master has not renewed the record for this long. Give all "
     "replicas the same value.",
     ""},
    {"Muster.Registry.FoundAlone", boolean, "0", 0, int_max, supported,
     "With an arbiter that has no record: an empty replica bootstraps a grid even if some endpoints of "
     "Ice.Default.Locator have not answered. Remove it after that start.",
     ""},
    {"Muster.Registry.SlavesMax", integer, "64", 1, 1000, supported,
     "Maximum number of slaves that may have a session with this master.", ""},
    {"Muster.Registry.Log.MaxChanges", integer, "10000", 1, 100'000'000, supported,
     "Number of recent changes that are kept so that slaves can catch up. A slave that has missed more gets a "
     "snapshot. Older changes are also kept, up to 64 MiB, while a slave is reading them or no other replica has them.",
     ""},
    {"Muster.Registry.Log.MaxBytes", bytes, "4194304", 65536, std::int64_t{1} << 40U, supported,
     "Like Log.MaxChanges, but limits the total size of the kept changes.", ""},
    {"Muster.Registry.SnapshotChunkBytes", bytes, "262144", 4096, 16'777'216, supported,
     "Size of the parts in which a snapshot is sent.", ""},
    {"Muster.Registry.InFlightBytesMax", bytes, "67108864", std::int64_t{16} << 20U, std::int64_t{1} << 32U, supported,
     "Maximum number of bytes that may wait to be sent to one replica. A replica that falls further behind loses its "
     "session and has to catch up.",
     ""},
    {"Muster.Registry.BatchMax", integer, "1024", 1, 100'000, supported, "Maximum number of changes in one commit.",
     ""},

    // Limits for requests.
    {"Muster.Registry.ProbeTimeout", milliseconds, "5000", 1, ms_per_hour, supported,
     "How long addObject waits when it asks the object for its type.", ""},
    {"Muster.Registry.VerifierTimeout", milliseconds, "10000", 1, ms_per_hour, supported,
     "How long the registry waits for a permissions verifier to answer, or for a Glacier2 router to set a session's "
     "filter.",
     ""},
    {"Muster.Registry.ForwardTimeout", milliseconds, "10000", 1, ms_per_hour, supported,
     "How long a slave waits when it forwards a registration to the master.", ""},
    {"Muster.Registry.ChangesWaitingMax", integer, "8192", 1, 65'536, supported,
     "Maximum number of changes that may wait for their commit. Further changes are rejected immediately.", ""},

    // Services.
    {"Muster.Registry.Services.CheckNetworks", text, "caller", 0, 0, supported,
     "The addresses that the master may call for HTTP and TCP checks: networks such as 10.0.0.0/8, separated by "
     "commas. The word caller stands for the address that has registered the check.",
     ""},
    {"Muster.Registry.Services.RemoveAfterMin", seconds, "60", 0, seconds_per_day, supported,
     "A shorter DeregisterCriticalServiceAfter is raised to this time, as in Consul.", ""},
    {"Muster.Registry.Services.Datacenter", text, "dc1", 0, 0, supported,
     "The name of this grid for Consul's clients and in DNS.", ""},
    {"Muster.Registry.Services.Exclusive", boolean, "0", 0, int_max, supported,
     "Keep registered instances, dynamic adapters and actors' offers out of each service that an application deploys. "
     "Set it on all replicas.",
     ""},
    {"Muster.Registry.Agents", boolean, "0", 0, int_max, supported,
     "Accept agents. Whoever may open a node's session can then register and read services, and use /api/v1/ with a "
     "token.",
     ""},
    {"Muster.Registry.Agents.RemoveAfter", seconds, "600", 1, int_max, supported,
     "How long the instances of a silent agent stay listed as critical.", ""},
    {"Muster.Registry.Agents.ForgetAfter", seconds, "3600", 1, int_max, supported,
     "How long an agent that disappeared without a graceful shutdown is reported as a problem.", ""},
    {"Muster.Registry.AdapterCheck.Interval", seconds, "0", 0, seconds_per_day, supported,
     "Interval at which the master connects to each dynamically registered adapter. After three failures it withdraws "
     "the adapter from its group. With 0 it does not check.",
     ""},
    {"Muster.Registry.AdapterCheck.RemoveAfter", seconds, "3600", 0, int_max, supported,
     "The master removes an adapter that has been withdrawn for this time. With 0 it never does.", ""},
    {"Muster.Registry.Dns.Endpoint", host_port, "", 0, 0, supported,
     "Address of the DNS server, for UDP and TCP. A port without a host means 127.0.0.1. If unset, there is no DNS "
     "server.",
     ""},
    {"Muster.Registry.Dns.Domain", text, "consul", 0, 0, supported,
     "A domain that the DNS server answers besides consul.", ""},
    {"Muster.Registry.Dns.Networks", text, "private", 0, 0, supported,
     "The networks that the DNS server answers, separated by commas. The word private stands for loopback and the "
     "private networks.",
     ""},
    {"Muster.Registry.Dns.Ttl", seconds, "0", 0, seconds_per_day, supported, "How long resolvers may cache an answer.",
     ""},

    // Monitoring and logs.
    {"Muster.Registry.Http.Endpoint", host_port, "", 0, 0, supported,
     "Address of the HTTP server for /metrics (Prometheus), /health, /ui/, /api/v1/ and Consul's /v1/. A port without "
     "a host means 127.0.0.1. If unset, there is no HTTP server.",
     ""},
    {"Muster.Registry.Http.Tokens", path, "", 0, 0, supported,
     "File with the hashes of the bearer tokens for /api/v1/, as muster token writes it. Changes take effect without a "
     "restart.",
     ""},
    {"Muster.Registry.FirstTokenFile", path, "", 0, 0, supported,
     "A master whose database has no token creates one for an administrator, and writes it to this file.", ""},
    {"Muster.Registry.Http.Anonymous", text, "none", 0, 0, supported,
     "The access level of an HTTP request without a login or a token: none, read or register.", ""},
    {"Muster.Registry.Http.Tls", boolean, "0", 0, int_max, supported,
     "The HTTP server speaks only TLS, with the certificate of IceSSL.CertFile.", ""},
    {"Muster.Registry.Http.Hosts", text, "", 0, 0, supported,
     "Host names under which clients call /api/v1/, separated by commas. Addresses, localhost, the machine's name and "
     "the endpoint's host are always allowed.",
     ""},
    {"Muster.Registry.Http.Url", text, "", 0, 0, supported,
     "The URL under which browsers reach this replica, for the links in the other replicas' consoles. The default "
     "follows from the endpoint.",
     ""},
    {"Muster.Log.Level", level, "info", 0, 0, supported,
     "Lowest level that is logged: error, warning, info, debug or trace. Ice.LogFile, Ice.UseSyslog and "
     "Ice.UseSystemdJournal set where the log goes; the default is standard error.",
     ""},
    {"Muster.Log.ArchivesMax", integer, "0", 0, int_max, supported,
     "Number of archived log files to keep (see Ice.LogFile.SizeMax). Older archives are deleted. With 0 all are kept, "
     "as in Ice.",
     ""},
    {"IceGrid.Registry.Trace.Adapter", integer, "0", 0, int_max, supported,
     "Level 1 logs adapters that are registered or removed.", ""},
    {"IceGrid.Registry.Trace.Admin", integer, "0", 0, int_max, supported,
     "Level 1 logs requests that are routed to the administrative objects of servers. Unlike stock IceGrid, it also "
     "logs the other requests of administrative sessions.",
     ""},
    {"IceGrid.Registry.Trace.Application", integer, "0", 0, int_max, supported,
     "Level 1 logs applications that are added, updated or removed.", ""},
    {"IceGrid.Registry.Trace.Discovery", integer, "0", 0, int_max, supported,
     "Level 1 logs answered multicast look-ups. Level 2 also logs ignored ones.", ""},
    {"IceGrid.Registry.Trace.Locator", integer, "0", 0, int_max, supported,
     "Level 1 logs failed locate requests. Level 2 also logs registrations.", ""},
    {"IceGrid.Registry.Trace.Node", integer, "0", 0, int_max, supported,
     "Level 1 logs nodes that connect or disconnect.", ""},
    {"IceGrid.Registry.Trace.Object", integer, "0", 0, int_max, supported,
     "Level 1 logs well-known objects that are added, updated or removed. Level 2 also logs objects that are allocated "
     "or released.",
     ""},
    {"IceGrid.Registry.Trace.Replica", integer, "0", 0, int_max, supported,
     "Replicas that connect or disconnect are always logged. Level 2 also logs each attempt to open a session between "
     "replicas, and the end of each session. Level 3 also logs keep-alives and acknowledgements.",
     ""},
    {"IceGrid.Registry.Trace.Session", integer, "0", 0, int_max, supported,
     "Level 1 logs sessions that begin, end or are denied.", ""},
    {"IceGrid.Registry.Trace.Server", integer, "0", 0, int_max, supported,
     "Level 1 logs servers that are added to or removed from the database.", ""},
    {"IceGrid.Registry.Trace.Patch", integer, "0", 0, int_max, ignored, "Log the progress of patches.",
     "Muster does not patch servers."},
    {"IceGrid.Registry.Trace.Topic", integer, "0", 0, int_max, ignored, "Trace the observers' topics.",
     "Muster does not use IceStorm topics. It always logs a dropped observer."},
    {"IceGrid.Registry.Trace.TopicManager", integer, "0", 0, int_max, ignored, "Trace the observers' topics.",
     "Muster does not use IceStorm topics. It always logs a dropped observer."},
    {"IceGrid.Registry.Trace.Subscriber", integer, "0", 0, int_max, ignored, "Trace the observers' topics.",
     "Muster does not use IceStorm topics. It always logs a dropped observer."},
});

constexpr auto node_rows = std::to_array<property_spec>({
    {"IceGrid.Node.Name", identity, "", 0, 0, supported,
     "Required. Name of this node in descriptors, unique among all nodes.", ""},
    {"IceGrid.Node.Data", path, "", 0, 0, supported,
     "Required. Directory of the servers' configuration and data. It is created if it is missing and its parent "
     "exists. You can reuse the directory of a stopped stock IceGrid node.",
     ""},
    {"IceGrid.Node.Endpoints", endpoints, "", 0, 0, supported,
     "Optional, because the node does not listen: it opens the connections to replicas. If all of these endpoints are "
     "ssl or wss, the node connects to replicas only with TLS.",
     ""},
    {"IceGrid.Node.CollocateRegistry", boolean, "0", 0, int_max, supported,
     "Run a replica of the registry in this process, configured by the registry's properties.", ""},
    {"IceGrid.Node.PrintServersReady", text, "", 0, 0, supported,
     "Print this text and the word `ready` on standard output once the node has installed the servers that the "
     "registry assigns to it.",
     ""},
    {"IceGrid.Node.ProcessorSocketCount", integer, "0", 0, int_max, supported,
     "Number of CPU sockets that the node reports. With 0 the node counts them.", ""},

    // Servers.
    {"Muster.Node.RunsPrograms", boolean, "1", 0, int_max, supported,
     "With 0 the node installs and starts no server, whatever the replicas assign to it.", ""},
    {"Muster.Node.Locator.Endpoint", text, "none", 0, 0, supported,
     "An address on loopback, such as 127.0.0.1:4060, at which the node is the [locator](ice.md#the-local-locator) "
     "of its machine. `muster agent` sets it.",
     ""},
    {"Muster.Node.StartsWithoutReplica", boolean, "0", 0, int_max, supported,
     "With 1 the node stores the plans of the servers that always run, and starts these if it reaches no replica "
     "within 5 s. With a local locator it also keeps those that start on demand. `muster agent` sets it.",
     ""},
    {"Muster.Node.KeepRemovedData", seconds, "604800", 0, int_max, supported,
     "How long the node keeps the [data of a removed server](../guide/programs.md#the-data-of-servers). With 0 it "
     "deletes that data at once.",
     ""},
    {"IceGrid.Node.Output", path, "", 0, 0, supported,
     "Directory for the files <server>.out and <server>.err. It is created if it is missing and its parent exists. A "
     "server's own Ice.StdOut or Ice.StdErr takes precedence. If unset, servers write to the node's standard output "
     "and error.",
     ""},
    {"Muster.Node.OutputSizeMax", mebibytes, "0", 0, mib_per_tib, supported,
     "When a file in IceGrid.Node.Output grows beyond this size, its content replaces that of <file>.1. 0 means no "
     "limit. `muster agent` sets 10.",
     ""},
    {"Muster.Node.EnvironmentFolder", path, "/etc/muster/env", 0, 0, supported,
     "Any program may use an environment file in this directory, even if its user cannot read that file. Only the "
     "node's own user may be able to write to the directory.",
     ""},
    {"IceGrid.Node.RedirectErrToOut", boolean, "0", 0, int_max, supported,
     "Write a server's standard error to <server>.out instead of <server>.err. This needs IceGrid.Node.Output.", ""},
    {"IceGrid.Node.WaitTime", seconds, "60", 1, int_max, supported,
     "Activation and deactivation timeout of servers whose descriptors set none.", ""},
    {"IceGrid.Node.DisableOnFailure", seconds, "0", -int_max, int_max, supported,
     "Disable a server for this time after it fails, for example with a crash or an exit code other than 0. With 0 it "
     "is never disabled. With a negative value it stays disabled until an administrator enables it.",
     ""},
    {"IceGrid.Node.PropertiesOverride", text, "", 0, 0, supported,
     "Properties for all servers and services. They override the properties in the descriptors. Write them as "
     "`Name=Value`, separated by spaces or commas. Put a value with spaces or commas in quotes.",
     ""},
    {"IceGrid.Node.AllowEndpointsOverride", boolean, "0", 0, int_max, supported,
     "Allow an adapter of an active server to register again, for example after it refreshes its published endpoints.",
     ""},

    // Accounts.
    {"IceGrid.Node.AllowRunningServersAsRoot", boolean, "0", 0, int_max, supported,
     "Allow servers to run as root. Even then, if the node runs as root, a server whose descriptor has no `user` "
     "attribute gets the user `nobody`, which the next two properties may map to another account.",
     ""},
    {"Muster.Node.DefaultUser", text, "", 0, 0, supported,
     "The `user` of servers whose descriptors have none. `muster agent --dev` sets it to root if root starts it.", ""},
    {"IceGrid.Node.UserAccountMapper", proxy, "", 0, 0, supported,
     "Proxy of an IceGrid::UserAccountMapper that maps the `user` attribute of a server's descriptor to the account "
     "that runs the server on this machine.",
     ""},
    {"IceGrid.Node.UserAccounts", path, "", 0, 0, supported,
     "Like UserAccountMapper, but a file holds the mapping. Each line is `account user`. Not used if "
     "UserAccountMapper is set.",
     ""},

    // Logs.
    {"IceGrid.Node.Trace.Activator", integer, "0", 0, int_max, supported, "Level 1 logs processes that start or exit.",
     ""},
    {"IceGrid.Node.Trace.Adapter", integer, "0", 0, int_max, supported,
     "Level 1 logs adapters that are registered or removed.", ""},
    {"IceGrid.Node.Trace.Replica", integer, "0", 0, int_max, supported,
     "Level 1 logs each list of servers that a replica assigns.", ""},
    {"IceGrid.Node.Trace.Server", integer, "0", 0, int_max, supported, "Level 1 logs the state changes of servers.",
     ""},
    {"IceGrid.Node.Trace.Admin", integer, "0", 0, int_max, ignored,
     "Log requests that are routed to the administrative objects of servers.",
     "Replicas log these requests; set IceGrid.Registry.Trace.Admin there."},
    {"IceGrid.Node.Trace.Patch", integer, "0", 0, int_max, ignored, "Log the progress of patches.",
     "Muster does not patch servers."},
});

constexpr auto agent_rows = std::to_array<property_spec>({
    {"Muster.Agent.Http.Endpoint", host_port, "", 0, 0, supported,
     "Address of the agent's HTTP server. If it is set, the node is an agent.", ""},
    {"Muster.Agent.Https.Endpoint", host_port, "", 0, 0, supported,
     "Address of a second HTTP server that speaks only TLS, with the certificate of IceSSL.CertFile.", ""},
    {"Muster.Agent.Http.Anonymous", text, "none", 0, 0, supported,
     "The access level of a caller on another machine who has no token: none, read or register. Callers on the agent's "
     "own machine may read and register.",
     ""},
    {"Muster.Agent.Http.RequireToken", boolean, "0", 0, int_max, supported,
     "With 1 the callers on the agent's own machine need a token too. On a server agent, this applies to all agents.",
     ""},
    {"Muster.Agent.Http.Hosts", text, "", 0, 0, supported,
     "Further host names under which callers without a token reach the agent, separated by commas.", ""},
    {"Muster.Agent.Address", text, "127.0.0.1", 0, 0, supported,
     "The address of this machine in the catalog, and of each instance that gives none.", ""},
    {"Muster.Agent.BoundAddress", text, "", 0, 0, supported,
     "The local address at which calls to Muster.Agent.Address arrive, if it differs. `--advertise` sets it.", ""},
    {"Muster.Agent.Meta.*", text, "", 0, 0, supported, "Metadata of this node, for the parameter node-meta.", ""},
    {"Muster.Agent.Output.RemoveAfter", seconds, "604800", 0, int_max, supported,
     "How long the agent keeps the output of a removed program in its own directory `output`. 0 means for ever.", ""},
    {"Muster.Agent.Services.Directory", path, "", 0, 0, supported,
     "A directory of JSON or HCL files that define services and checks.", ""},
    {"Muster.Agent.Services.ScriptChecks", boolean, "0", 0, int_max, supported,
     "With 1, the files in that directory may define checks that run a script.", ""},
    {"Muster.Agent.Services.CheckNetworks", text, "private", 0, 0, supported,
     "The networks that checks may call, separated by commas. The word private stands for the private networks. Checks "
     "that were registered on the agent's machine may also call that machine.",
     ""},
    {"Muster.Agent.Services.RemoveAfterMin", seconds, "60", 0, seconds_per_day, supported,
     "A shorter DeregisterCriticalServiceAfter is raised to this time, as in Consul.", ""},
    {"Muster.Agent.Services.Datacenter", text, "dc1", 0, 0, supported,
     "The name of this grid for Consul's clients and in DNS.", ""},
    {"Muster.Agent.Dns.Endpoint", host_port, "", 0, 0, supported,
     "Address of the agent's DNS server, for UDP and TCP. If unset, there is none.", ""},
    {"Muster.Agent.Dns.Domain", text, "consul", 0, 0, supported, "A domain that the DNS server answers besides consul.",
     ""},
    {"Muster.Agent.Dns.Networks", text, "private", 0, 0, supported,
     "The networks that the DNS server answers, separated by commas. The word private stands for loopback and the "
     "private networks.",
     ""},
    {"Muster.Agent.Dns.Ttl", seconds, "0", 0, seconds_per_day, supported, "How long resolvers may cache an answer.",
     ""},
});

// Suffixes that may follow the name of an object adapter, as in IceGrid.Registry.Client.Endpoints.
constexpr auto adapter_rows = std::to_array<property_spec>({
    {"Endpoints", endpoints, "", 0, 0, passed_to_ice, "", ""},
    {"PublishedEndpoints", endpoints, "", 0, 0, passed_to_ice, "", ""},
    {"ProxyOptions", proxy_options, "", 0, 0, passed_to_ice, "", ""},
    {"AdapterId", text, "", 0, 0, ignored, "Id under which an adapter registers.", "Muster's own adapters have no id."},
    {"ReplicaGroupId", text, "", 0, 0, ignored, "Replica group of an adapter.",
     "Muster's own adapters belong to no replica group."},
    {"Locator", proxy, "", 0, 0, passed_to_ice, "", ""},
    {"Router", proxy, "", 0, 0, passed_to_ice, "", ""},
    {"MessageSizeMax", integer, "", -int_max, int_max, passed_to_ice,
     "Largest message in KB; 0 or less means no limit. The default is Ice.MessageSizeMax, but at least 65536 for the "
     "adapter Internal.",
     ""},
    {"ACM", integer, "", 0, int_max, passed_to_ice, "", ""},
    {"ACM.Timeout", integer, "", 0, int_max, passed_to_ice,
     "Seconds without traffic after which a connection is idle. The default is SessionTimeout for the adapter Client, "
     "30 for Server, and ReplicaSessionTimeout for Internal.",
     ""},
    {"ACM.Heartbeat", integer, "", 0, 3, passed_to_ice, "", ""},
    {"ACM.Close", integer, "", 0, 4, passed_to_ice, "", ""},
    {"ThreadPool.Size", integer, "", 0, 10'000, passed_to_ice,
     "Number of threads that dispatch requests. Default: 1 for each adapter.", ""},
    {"ThreadPool.SizeMax", integer, "", -1, 10'000, passed_to_ice,
     "Maximum number of threads; -1 means one for each CPU. No request blocks a thread in Muster, so a few are enough.",
     ""},
    {"ThreadPool.SizeWarn", integer, "", 0, 10'000, passed_to_ice, "", ""},
    {"ThreadPool.StackSize", integer, "", 0, int_max, passed_to_ice, "", ""},
    {"ThreadPool.Serialize", boolean, "", 0, int_max, passed_to_ice,
     "Dispatch the requests of a connection one after another. This is always on for the adapters Server and Internal.",
     ""},
    {"ThreadPool.ThreadIdleTime", integer, "", 0, int_max, passed_to_ice, "", ""},
    {"ThreadPool.ThreadPriority", integer, "", -int_max, int_max, passed_to_ice, "", ""},
    {"PublishedHost", text, "", 0, 0, supported,
     "Host in the proxies of this adapter; see [Ice 3.8](../guide/from-icegrid.md#settings-of-ice-38).", ""},
    {"MaxConnections", text, "", 0, 0, ignored, "Largest number of connections (Ice 3.8).",
     "Ice 3.7 has no such limit."},
    {"AllowedOrigins", text, "", 0, 0, ignored, "Web pages that may open a WebSocket connection (Ice 3.8).",
     "Ice 3.7 accepts every origin."},
    {"Connection.CloseTimeout", text, "", 0, 0, ignored, "Time for closing a connection (Ice 3.8).",
     "Set the endpoint's option -t."},
    {"Connection.ConnectTimeout", text, "", 0, 0, ignored, "Time for opening a connection (Ice 3.8).",
     "Set the endpoint's option -t."},
    {"Connection.EnableIdleCheck", text, "", 0, 0, supported, "Close a silent connection (Ice 3.8).", ""},
    {"Connection.IdleTimeout", text, "", 0, 0, supported, "Seconds after which a connection is silent (Ice 3.8).", ""},
    {"Connection.InactivityTimeout", text, "", 0, 0, supported,
     "With 0, an unused connection stays open (Ice 3.8). Other values have no effect.", ""},
    {"Connection.MaxDispatches", text, "", 0, 0, ignored,
     "Largest number of concurrent requests of a connection (Ice 3.8).", "Ice 3.7 has no such limit."},
});

// Suffixes that may follow the name of a property that holds a proxy.
constexpr auto proxy_rows = std::to_array<property_spec>({
    {"EndpointSelection", text, "", 0, 0, passed_to_ice, "", ""},
    {"ConnectionCached", boolean, "", 0, int_max, passed_to_ice, "", ""},
    {"PreferSecure", boolean, "", 0, int_max, passed_to_ice, "", ""},
    {"LocatorCacheTimeout", integer, "", -1, int_max, passed_to_ice, "", ""},
    {"InvocationTimeout", integer, "", -2, int_max, passed_to_ice,
     "Milliseconds that a request may take. For a permissions verifier the default is Muster.Registry.VerifierTimeout.",
     ""},
    {"CollocationOptimized", boolean, "", 0, int_max, passed_to_ice, "", ""},
    {"Locator", proxy, "", 0, 0, passed_to_ice,
     "Locator of this proxy. It has no effect on a permissions verifier, which is always located through this "
     "registry.",
     ""},
    {"Router", proxy, "", 0, 0, passed_to_ice, "", ""},
    {"Context.*", text, "", 0, 0, passed_to_ice, "", ""},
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

std::span<const property_spec> registry_properties() { return registry_rows; }
std::span<const property_spec> node_properties() { return node_rows; }
std::span<const property_spec> agent_properties() { return agent_rows; }
std::span<const property_spec> adapter_suffixes() { return adapter_rows; }
std::span<const std::string_view> registry_adapters() { return adapters; }
std::span<const property_spec> proxy_suffixes() { return proxy_rows; }
std::span<const std::string_view> registry_proxies() { return proxies; }

}  // namespace muster::grid::daemon
