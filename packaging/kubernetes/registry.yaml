# Three replicas of a registry, with the Lease "muster" as their arbiter: docs/guide/production.md#run-in-kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata: {name: muster}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: muster}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [muster]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: muster}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster}
subjects: [{kind: ServiceAccount, name: muster}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: muster}
data:
  registry.conf: |
    IceGrid.InstanceName=MusterGrid
    Ice.Default.Locator=MusterGrid/Locator:tcp -h muster-0.muster -p 4061:tcp -h muster-1.muster -p 4061:tcp -h muster-2.muster -p 4061
    IceGrid.Registry.LMDB.Path=/var/lib/muster/db
    IceGrid.Registry.Discovery.Enabled=0
    IceGrid.Registry.AdminCryptPasswords=/etc/muster-admins/passwords
    Muster.Registry.Arbiter=kubernetes
    Muster.Registry.Arbiter.Key=muster
    Muster.Registry.MinActiveSlaves=1
    Muster.Registry.Services.Exclusive=1
    Muster.Registry.Http.Tokens=/etc/muster-tokens/tokens
    # Pods need not have private addresses. The NetworkPolicy says who may ask.
    Muster.Registry.Dns.Networks=0.0.0.0/0,::/0
---
# Gives each pod its name, also before it is ready.
apiVersion: v1
kind: Service
metadata: {name: muster}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: muster}
  ports: [{name: client, port: 4061}]
---
# Leads to any ready replica. Slaves pass changes on.
apiVersion: v1
kind: Service
metadata: {name: muster-http}
spec:
  selector: {app: muster}
  sessionAffinity: ClientIP  # the index of a blocking query is a replica's own
  ports: [{name: http, port: 9461}]
---
# Answers for the domain "consul".
apiVersion: v1
kind: Service
metadata: {name: muster-dns}
spec:
  selector: {app: muster}
  ports:
    - {name: dns, port: 53, targetPort: dns, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: dns-tcp}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: muster}
spec:
  serviceName: muster
  replicas: 3
  podManagementPolicy: Parallel  # the first pod may have to wait for one that is in sync
  minReadySeconds: 10
  selector:
    matchLabels: {app: muster}
  template:
    metadata:
      labels: {app: muster}
    spec:
      serviceAccountName: muster
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 4061, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: muster}
      containers:
        - name: registry
          image: localhost/muster:0.10.0
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: DOMAIN, value: cluster.local}
            - {name: ICE_CONFIG, value: /etc/muster/registry.conf}
          args:
            - registry
            - --IceGrid.Registry.ReplicaName=$(POD)
            - --IceGrid.Registry.Client.Endpoints=tcp -h "$(ADDRESS)" -p 4061
            - --IceGrid.Registry.Client.PublishedEndpoints=tcp -h $(POD).muster.$(NAMESPACE).svc -p 4061
            - --IceGrid.Registry.Server.Endpoints=tcp -h "$(ADDRESS)" -p 4071
            - --IceGrid.Registry.Server.PublishedEndpoints=tcp -h $(POD).muster.$(NAMESPACE).svc -p 4071
            - --IceGrid.Registry.Internal.Endpoints=tcp -h "$(ADDRESS)" -p 4072
            # [::] takes IPv4 too, and the loopback address that kubectl port-forward calls.
            - --Muster.Registry.Dns.Endpoint=[::]:8600
            - --Muster.Registry.Http.Endpoint=[::]:9461
            - --Muster.Registry.Http.Hosts=muster-http,muster-http.$(NAMESPACE),muster-http.$(NAMESPACE).svc,
              muster-http.$(NAMESPACE).svc.$(DOMAIN),muster-http.$(NAMESPACE).svc.$(DOMAIN).,
              muster,muster.$(NAMESPACE),muster.$(NAMESPACE).svc,
              muster.$(NAMESPACE).svc.$(DOMAIN),muster.$(NAMESPACE).svc.$(DOMAIN).,
              $(POD).muster,$(POD).muster.$(NAMESPACE),$(POD).muster.$(NAMESPACE).svc,
              $(POD).muster.$(NAMESPACE).svc.$(DOMAIN),$(POD).muster.$(NAMESPACE).svc.$(DOMAIN).
          ports:
            - {name: client, containerPort: 4061}
            - {name: server, containerPort: 4071}
            - {name: internal, containerPort: 4072}
            - {name: http, containerPort: 9461}
            - {name: dns, containerPort: 8600, protocol: UDP}
            - {name: dns-tcp, containerPort: 8600}
          lifecycle:
            # Requests still arrive until every node has learnt that the pod has left its Services.
            preStop: {exec: {command: [sleep, "5"]}}
          startupProbe: {tcpSocket: {port: 9461}, periodSeconds: 1, failureThreshold: 300}
          readinessProbe: {httpGet: {path: /health, port: 9461}, periodSeconds: 2}
          livenessProbe: {httpGet: {path: /metrics, port: 9461}, timeoutSeconds: 5}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/muster}
            - {name: configuration, mountPath: /etc/muster}
            - {name: admins, mountPath: /etc/muster-admins}
            - {name: tokens, mountPath: /etc/muster-tokens}
      volumes:
        - {name: configuration, configMap: {name: muster}}
        - {name: admins, secret: {secretName: muster-admins}}
        - {name: tokens, secret: {secretName: muster-tokens}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 2Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: muster}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: muster}
---
# Whoever reaches the internal port can run programs on every node of the grid.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: muster}
spec:
  podSelector:
    matchLabels: {app: muster}
  ingress:
    - ports: [{port: client}, {port: server}, {port: http}]
    - ports: [{port: dns, protocol: UDP}, {port: dns-tcp}]
      from: [{namespaceSelector: {}}]
    - ports: [{port: internal}]
      from:
        - podSelector:
            matchExpressions: [{key: app, operator: In, values: [muster, muster-node]}]
