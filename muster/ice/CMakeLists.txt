muster_subfolders(ice base cluster locate admin replicas nodes)
