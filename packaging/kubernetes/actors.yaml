# examples/leader.cpp, with the Lease "leader" as its arbiter. Scale it to any size: one pod leads, and never two.
apiVersion: v1
kind: ServiceAccount
metadata: {name: leader}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: leader}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [leader]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: leader}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: leader}
subjects: [{kind: ServiceAccount, name: leader}]
---
# The one seed of all pods.
apiVersion: v1
kind: Service
metadata: {name: leader}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: leader}
  ports: [{name: cluster, port: 4070}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: leader}
spec:
  replicas: 3
  minReadySeconds: 5
  selector:
    matchLabels: {app: leader}
  template:
    metadata:
      labels: {app: leader}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9090"}
    spec:
      serviceAccountName: leader
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: leader
          image: localhost/muster:0.10.0
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          command: [example-leader]
          args:
            - --cluster.node-name=$(POD)
            - --cluster.listen=tcp -h "$(ADDRESS)" -p 4070
            - --cluster.seeds=tcp -h leader -p 4070
            - --cluster.arbiter.kind=kubernetes
            - --cluster.arbiter.key=leader
            - --cluster.http=*:9090
          ports: [{name: cluster, containerPort: 4070}, {name: http, containerPort: 9090}]
          readinessProbe: {httpGet: {path: /ready, port: 9090}, periodSeconds: 2}
          livenessProbe: {httpGet: {path: /live, port: 9090}, timeoutSeconds: 5}
          resources:
            requests: {cpu: 50m, memory: 32Mi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
---
# Without TLS, whoever reaches the port can join the cluster.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: leader}
spec:
  podSelector:
    matchLabels: {app: leader}
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: leader}
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports: [{port: 9090}]
