// The interface between the nodes of one cluster of actors (docs/internals/protocols/cluster.md). It is not for other clients.
#pragma once

[["ice-prefix", "cpp:include:vector", "js:ice-build"]]

module Muster
{
    /// A frame of the cluster's protocol. Its first byte is the version of the format. The frame names its sender, its
    /// cluster and the layer of its payload: membership, gossip or actors.
    sequence<byte> Frame;

    /// A node serves this to other nodes on its listening endpoints, under the identity `node`.
    interface ClusterNode
    {
        /// Delivers one frame, as a oneway request. The frames of one connection are handled in order.
        void deliver(["cpp:array"] Frame content);
    }
}
