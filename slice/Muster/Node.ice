// Between a node and a replica. Not for clients: their contract is the public IceGrid Slice.
#pragma once

[["ice-prefix", "cpp:include:vector", "js:ice-build"]]

module Muster
{
    /// A part of one message of docs/protocols/nodes.md.
    sequence<byte> Fragment;

    /// A replica serves this on its internal endpoints, as `<instance>/MusterNodeLink`. A node serves it only on the
    /// connections that it has opened.
    interface NodeLink
    {
        /// A message is the fragments up to the last one, so that Ice.MessageSizeMax does not limit its size.
        void deliver(["cpp:array"] Fragment content, bool isLast);
    }
}
