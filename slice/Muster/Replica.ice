// The interface between the replicas of one registry. It is not for clients, which use IceGrid's public interfaces.
#pragma once

[["ice-prefix", "cpp:include:vector", "js:ice-build"]]

module Muster
{
    /// One message of the replication protocol (docs/internals/protocols/replication.md), or a part of a large one.
    /// muster/grid/replication/protocol/framing.cpp defines the bytes.
    sequence<byte> Message;

    /// A proxy as marshalled in encoding 1.1. A null proxy has two zero bytes.
    sequence<byte> EncodedProxy;

    /// Numeric IPv4 and IPv6 addresses.
    sequence<string> AddressSeq;

    /// Why a registration that a slave forwarded has failed.
    enum RegistrationFailure
    {
        AdapterUnknown,        // Ice::AdapterNotFoundException
        AdapterActive,         // Ice::AdapterAlreadyActiveException
        ReplicaGroupInvalid,   // Ice::InvalidReplicaGroupIdException
        ServerUnknown,         // Ice::ServerNotFoundException
        MasterUnavailable,     // there is no master, or it accepts no changes; nothing was done
        OutcomeUnknown         // the connection broke before the answer, so the registration may have succeeded
    }

    exception RegistrationRefused
    {
        RegistrationFailure failure;
        /// One sentence that says what is wrong, where, and what is allowed.
        string reason;
    }

    // Byte sequences are mapped to arrays ("cpp:array"), which point into the receive buffer, so Ice does not copy
    // them. A copy is unsafe: Ice 3.7 checks a sequence's size with a sum that can overflow, so a hostile peer could
    // make it copy 2 GB from beyond the message.

    /// A replica serves this to other replicas on its internal endpoints, as `<instance>/MusterReplica`. A slave also
    /// serves it to its master, on the connection that the slave has opened.
    interface Replica
    {
        /// Delivers one message. Its answer, if it has one, comes as a message on the same connection. Until the peer
        /// has opened a replication session on the connection, only the messages `describe` and `open` are accepted.
        void deliver(["cpp:array"] Message content);

        /// A slave forwards a registration to its master. Returns when every active replica has it.
        /// Refused on a connection that carries no session of an active slave.
        void setAdapter(string adapterId, string replicaGroupId, ["cpp:array"] EncodedProxy direct)
            throws RegistrationRefused;

        /// Like `setAdapter`, but for `Ice::LocatorRegistry::setServerProcessProxy`.
        void setServerProcess(string serverId, ["cpp:array"] EncodedProxy process)
            throws RegistrationRefused;

        /// A master asks the slave at the other end to shut down cleanly (an administrator's
        /// `shutdownRegistry`). Ignored unless it comes from the master of the slave's session.
        void shutdown();

        /// A master calls an admin facet of the slave at the other end, or reads one of that slave's files. The request
        /// is an `inspection` and the result a `reply`, in version 1 of docs/internals/protocols/nodes.md. Other callers are
        /// refused.
        ["cpp:array"] Message inspect(["cpp:array"] Message request);

        /// A slave passes a request of /api/v1/ on to its master, with what the request says about its sender. The
        /// master checks that itself. Returns the status, as in HTTP. Refused unless the caller is an active slave.
        int callRoute(string authorization, string address, bool isLocal, string method, string target, string body,
                      out string answer);

        /// Returns this object with the replica's published internal endpoints. A caller that tries several addresses
        /// learns from it which replica it has reached.
        Object* getProxy();

        /// Returns the addresses of the replica's machine, including those at which it does not listen. If the grid's
        /// certificates have roles, only a server gets any.
        AddressSeq getAddresses();

        /// Returns the address from which the caller has connected, as the replica sees it. An agent learns from it
        /// that it is behind NAT.
        string getCallerAddress();
    }
}
