# Compiles the Slice interfaces of actor clusters and of the registry.
muster_slice_compile(slice_cluster Muster/Cluster)
if(MUSTER_REGISTRY)
  muster_slice_compile(slice ASYNCHRONOUS ${MUSTER_STOCK_SLICE} Muster/Replica Muster/Node Muster/Api)
endif()
