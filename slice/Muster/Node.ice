// The interface between a node and a replica. It is not for clients, which use IceGrid's public interfaces.
#pragma once

[["ice-prefix", "cpp:include:vector", "js:ice-build"]]

module Muster
{
    /// A part of one message of docs/internals/protocols/nodes.md.
    sequence<byte> Fragment;

    /// A replica implements this interface on its internal endpoints, as `<instance>/MusterNodeLink`. A node implements
    /// it too, but accepts calls only on the connections that the node has opened.
    interface NodeLink
    {
        /// Delivers one fragment. `isLast` marks the last fragment of a message. Messages are split so that
        /// Ice.MessageSizeMax does not limit their size.
        void deliver(["cpp:array"] Fragment content, bool isLast);
    }
}
