openapi: 3.1.0
info:
  title: Muster
  version: "1"
  description: See access.md for access, and grid-guarantees.md for limits. `x-right` is the right that an operation needs.
  license: {name: MIT, identifier: MIT}
security: [{token: []}, {login: []}]

paths:
  /api/v1:
    get:
      operationId: listRoutes
      summary: The routes of this replica
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Routes"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/caller:
    get:
      operationId: getCaller
      summary: Who asks, with which right, and which replica answers
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Caller"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/ping:
    get:
      operationId: pingReplica
      summary: Answers once the replica has shown that it can work; while its disk hangs, it waits or answers 504
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Internal"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/counters:
    get:
      operationId: getCounters
      summary: This replica's locate requests since its start, and the grid's changes
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Counters"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/status:
    get:
      operationId: getStatus
      summary: Problems, replicas, nodes, and the number of servers in each state
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Status"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/problems:
    get:
      operationId: listProblems
      summary: The current problems, causes first
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Problems"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/stream:
    get:
      operationId: followGrid
      summary: An event `picture`, then events `change`, each with a Picture as its data
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Stream"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/events:
    get:
      operationId: listEvents
      summary: A page of a replica's event log
      x-right: read
      parameters:
        - $ref: "#/components/parameters/since"
        - $ref: "#/components/parameters/cursor"
        - $ref: "#/components/parameters/replica"
      responses: {"200": {$ref: "#/components/responses/EventPage"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/sessions:
    get:
      operationId: listSessions
      summary: The Ice sessions with this replica
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Sessions"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/tokens:
    get:
      operationId: listTokens
      summary: The tokens in the database, without their secrets
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Tokens"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/tokens/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: createToken
      summary: Make a token that all replicas accept; only this answer shows it
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/right"
        - $ref: "#/components/parameters/hash"
      responses: {"200": {$ref: "#/components/responses/Token"}, default: {$ref: "#/components/responses/Error"}}
    delete:
      operationId: removeToken
      summary: Revoke a token, and list the others
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Tokens"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/bootstrap:
    post:
      operationId: bootstrapGrid
      summary: Make this empty server agent the master of a new grid; send its `root-token` from loopback
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/force"
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/replicas:
    get:
      operationId: listReplicas
      summary: The replicas, the master first
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/replicas/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    delete:
      operationId: forgetReplica
      summary: Forget a stopped slave
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/replicas/{name}/promote:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: promoteReplica
      summary: Make a replica the master
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/force"
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/replicas/{name}/rejoin:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: rejoinReplica
      summary: Make a replica save its data, and copy the master's
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/backups/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: beginBackup
      summary: For `muster backup`, keep the present data under an id that the caller chooses
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/stale"
      responses: {"200": {$ref: "#/components/responses/Internal"}, default: {$ref: "#/components/responses/Error"}}
    get:
      operationId: readBackup
      summary: The next part of that data
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/stale"
      responses: {"200": {$ref: "#/components/responses/Internal"}, default: {$ref: "#/components/responses/Error"}}
    delete:
      operationId: endBackup
      summary: Forget that data
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/saved"
      responses: {"200": {$ref: "#/components/responses/Internal"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/takeover/pause:
    post:
      operationId: pauseTakeover
      summary: Let no slave take over by itself
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/takeover/resume:
    post:
      operationId: resumeTakeover
      summary: Let slaves take over again
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Replicas"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/nodes:
    get:
      operationId: listNodes
      summary: The nodes
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Nodes"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/nodes/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: describeNode
      summary: A node with its machine and its problems
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Node"}, default: {$ref: "#/components/responses/Error"}}
    delete:
      operationId: forgetNode
      summary: Forget an agent that is missing
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Nodes"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/nodes/{name}/revoke:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: revokeNode
      summary: End all certificates that were made for this name until now
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/until"
      responses: {"200": {$ref: "#/components/responses/Revocation"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/revocations:
    get:
      operationId: listRevocations
      summary: The names whose certificates are revoked
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Revocations"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/nodes/{name}/drain:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: drainNode
      summary: Withdraw a node's adapters; the node stops its servers after the delay
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/force"
      responses: {"200": {$ref: "#/components/responses/Node"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/nodes/{name}/resume:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: resumeNode
      summary: Let a drained node run its servers again
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Node"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers:
    get:
      operationId: listServers
      summary: The servers that match
      x-right: read
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/app"
        - $ref: "#/components/parameters/group"
      responses: {"200": {$ref: "#/components/responses/Servers"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: describeServer
      summary: A server; only `admin` gets options, environment and properties
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/logs:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: readServerLog
      summary: A piece of a server's output
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/file"
        - $ref: "#/components/parameters/lines"
        - $ref: "#/components/parameters/cursor"
        - $ref: "#/components/parameters/former-node"
      responses: {"200": {$ref: "#/components/responses/LogPiece"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/log-marks:
    get:
      operationId: awaitLogMarks
      summary: Wait until the logs of servers may have more to read
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/app"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/timeout"
      responses: {"200": {$ref: "#/components/responses/LogMarks"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/start:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: startServer
      summary: Start a server, and wait until it is active
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/stop:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: stopServer
      summary: Stop a server, and wait until its process has ended
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/restart:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: restartServer
      summary: Withdraw a server, restart it, and wait until it passes its check
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/stable"
        - $ref: "#/components/parameters/allow-down"
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/enable:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: enableServer
      summary: Let a server start, and let clients find it
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/disable:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: disableServer
      summary: Keep a server from starting, and hide it from clients
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/servers/{name}/signal:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: signalServer
      summary: Send a signal to a server
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/signal"
      responses: {"200": {$ref: "#/components/responses/Server"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications:
    get:
      operationId: listApplications
      summary: The applications, with the progress of their rollouts
      x-right: read
      parameters:
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/app"
      responses: {"200": {$ref: "#/components/responses/Applications"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/validate:
    post:
      operationId: validateApplication
      summary: Check an application by itself
      x-right: admin
      requestBody: {$ref: "#/components/requestBodies/Application"}
      responses: {"200": {$ref: "#/components/responses/Change"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/diff:
    post:
      operationId: diffApplication
      summary: What a sync would change
      x-right: admin
      requestBody: {$ref: "#/components/requestBodies/Application"}
      responses: {"200": {$ref: "#/components/responses/Change"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/sync:
    post:
      operationId: syncApplication
      summary: Add or replace an application
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/restart"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/rolling"
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/force"
        - $ref: "#/components/parameters/stable"
        - $ref: "#/components/parameters/allow-down"
        - $ref: "#/components/parameters/if-tag"
        - $ref: "#/components/parameters/rollout"
        - $ref: "#/components/parameters/strategy"
        - $ref: "#/components/parameters/allow-data-loss"
      requestBody: {$ref: "#/components/requestBodies/Application"}
      responses: {"200": {$ref: "#/components/responses/Change"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: describeApplication
      summary: An application; only `admin` gets the descriptor
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Application"}, default: {$ref: "#/components/responses/Error"}}
    delete:
      operationId: removeApplication
      summary: Remove an application, and delete its servers' data
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/if-tag"
      responses: {"200": {$ref: "#/components/responses/Applications"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/{name}/resume:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: resumeRollout
      summary: Drive an unfinished rollout to its end
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/allow-down"
      responses: {"200": {$ref: "#/components/responses/Applications"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/{name}/versions:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: listVersions
      summary: The versions that the grid keeps, the oldest first
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Versions"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/{name}/rollback:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: describeRollback
      summary: What going back to a version would change
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/start-first"
      responses: {"200": {$ref: "#/components/responses/Rollback"}, default: {$ref: "#/components/responses/Error"}}
    post:
      operationId: rollBack
      summary: Deploy an earlier version as a rolling update
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/force"
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/stable"
        - $ref: "#/components/parameters/allow-down"
        - $ref: "#/components/parameters/if-tag"
        - $ref: "#/components/parameters/start-first"
        - $ref: "#/components/parameters/rollout"
      responses: {"200": {$ref: "#/components/responses/Rollback"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/applications/{name}/undo:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: undoRollout
      summary: Take an unfinished rollout back
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/allow-down"
      responses: {"200": {$ref: "#/components/responses/Applications"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/rollouts:
    get:
      operationId: listRollouts
      summary: The unfinished and the last ended rollouts, the oldest first; only `admin` gets the servers' last lines
      x-right: read
      parameters:
        - $ref: "#/components/parameters/app"
        - $ref: "#/components/parameters/rollout"
      responses: {"200": {$ref: "#/components/responses/Rollouts"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/rollouts/restart:
    post:
      operationId: rollRestart
      summary: Restart the enabled servers that match, one at a time
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/app"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/stable"
        - $ref: "#/components/parameters/allow-down"
        - $ref: "#/components/parameters/rollout"
      responses: {"200": {$ref: "#/components/responses/Restart"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/descriptors:
    get:
      operationId: listDescriptors
      summary: For `muster app`, all applications in Muster's own encoding, the oldest first
      x-right: admin
      description: With `app`, the answer has only that application, unless it depends on others.
      parameters:
        - $ref: "#/components/parameters/app"
      responses: {"200": {$ref: "#/components/responses/Descriptors"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/templates:
    get:
      operationId: getDefaultTemplates
      summary: For `muster app`, the default templates in Muster's own encoding
      x-right: admin
      responses: {"200": {$ref: "#/components/responses/Templates"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/changes:
    post:
      operationId: applyChange
      summary: For `muster app` and `muster db diverged`, make one change that is given in Muster's own encoding
      x-right: admin
      parameters:
        - $ref: "#/components/parameters/restart"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/rolling"
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/force"
        - $ref: "#/components/parameters/stable"
        - $ref: "#/components/parameters/allow-down"
        - $ref: "#/components/parameters/if-tag"
        - $ref: "#/components/parameters/rollout"
        - $ref: "#/components/parameters/strategy"
        - $ref: "#/components/parameters/allow-data-loss"
      requestBody: {required: true, content: {text/plain: {schema: {type: string, contentEncoding: base64}}}}
      responses: {"200": {$ref: "#/components/responses/Applied"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/changes/check:
    post:
      operationId: checkChange
      summary: For `muster app`, tell which registered instances such a sync of an application would hide
      x-right: admin
      requestBody: {required: true, content: {text/plain: {schema: {type: string, contentEncoding: base64}}}}
      responses: {"200": {$ref: "#/components/responses/Internal"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/changes/batch:
    post:
      operationId: applyChanges
      summary: For `muster backup restore`, make up to 500 such changes
      x-right: admin
      requestBody: {required: true, content: {text/plain: {schema: {type: string, contentEncoding: base64}}}}
      responses: {"200": {$ref: "#/components/responses/Internal"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/groups:
    get:
      operationId: listGroups
      summary: The replica groups, by id
      x-right: read
      parameters:
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/limit"
      responses: {"200": {$ref: "#/components/responses/Groups"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/groups/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: describeGroup
      summary: A replica group with its adapters and its problems
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Group"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/adapters:
    get:
      operationId: listAdapters
      summary: The object adapters, by id
      x-right: read
      parameters:
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/limit"
      responses: {"200": {$ref: "#/components/responses/Adapters"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/objects:
    get:
      operationId: listObjects
      summary: The well-known objects, by id
      x-right: read
      parameters:
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/type"
      responses: {"200": {$ref: "#/components/responses/Objects"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/services:
    get:
      operationId: listServices
      summary: The services of all sources, by name
      x-right: read
      parameters:
        - $ref: "#/components/parameters/tag"
      responses: {"200": {$ref: "#/components/responses/Services"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/services/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: describeService
      summary: A service with its instances
      x-right: read
      parameters:
        - $ref: "#/components/parameters/onlyId"
      responses: {"200": {$ref: "#/components/responses/Service"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/services/{name}/register:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: registerInstance
      summary: Register an instance, or replace its registration; this also renews a TTL
      x-right: register
      parameters:
        - $ref: "#/components/parameters/instanceId"
        - $ref: "#/components/parameters/address"
        - $ref: "#/components/parameters/port"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/meta"
        - $ref: "#/components/parameters/ttl"
        - $ref: "#/components/parameters/http"
        - $ref: "#/components/parameters/tcp"
        - $ref: "#/components/parameters/grpc"
        - $ref: "#/components/parameters/interval"
        - $ref: "#/components/parameters/remove-after"
      responses: {"200": {$ref: "#/components/responses/Edit"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/instances:
    get:
      operationId: listInstances
      summary: The first instances of all services, by id
      x-right: read
      parameters:
        - $ref: "#/components/parameters/match"
        - $ref: "#/components/parameters/limit"
      responses: {"200": {$ref: "#/components/responses/Instances"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/instances/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    delete:
      operationId: deregisterInstance
      summary: Remove the registered instance with this id
      x-right: register
      responses: {"200": {$ref: "#/components/responses/Edit"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/instances/{name}/maintenance:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      operationId: setMaintenance
      summary: Take a registered instance out of service, or put it back
      x-right: register
      parameters:
        - $ref: "#/components/parameters/end"
        - $ref: "#/components/parameters/reason"
      responses: {"200": {$ref: "#/components/responses/Edit"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/prometheus:
    get:
      operationId: listTargets
      summary: The instances, for Prometheus's http_sd
      x-right: read
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/passing"
      responses: {"200": {$ref: "#/components/responses/Targets"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/cluster/members:
    get:
      operationId: listMembers
      summary: The members of the joined cluster of actors
      x-right: read
      responses: {"200": {$ref: "#/components/responses/Members"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/cluster/keys:
    get:
      operationId: listKeys
      summary: Its keys
      x-right: read
      parameters:
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/match"
        - $ref: "#/components/parameters/limit"
      responses: {"200": {$ref: "#/components/responses/Keys"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/cluster/singletons:
    get:
      operationId: listSingletons
      summary: The keys of its running singletons
      x-right: read
      parameters:
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/limit"
      responses: {"200": {$ref: "#/components/responses/Keys"}, default: {$ref: "#/components/responses/Error"}}

components:
  securitySchemes:
    token: {type: http, scheme: bearer}
    login: {type: http, scheme: basic}

  parameters:
    name: {name: name, in: path, required: true, schema: {type: string}}
    right: {name: right, in: query, schema: {enum: [read, register, admin], default: read}}
    hash:
      {name: hash, in: query, schema: {type: string},
       description: "The SHA-256 of a token that the caller has made, in hexadecimal digits"}
    since:
      {name: since, in: query, schema: {type: string},
       description: "Only events from this UTC time on, such as 2026-01-31T14:30"}
    cursor:
      {name: cursor, in: query, schema: {type: string},
       description: "Go on where an earlier answer has ended; for events, `recent` begins near the end"}
    delay:
      {name: delay, in: query, schema: {type: string},
       description: "From withdrawal to stop, up to 24h; by default 5s for a drain, the stored strategy for a sync or a
         rollback, and otherwise 1s"}
    replica: {name: replica, in: query, schema: {type: string}, description: "By default, the one that answers"}
    stale: {name: stale, in: query, schema: {type: boolean}, description: Any replica may answer}
    saved: {name: saved, in: query, schema: {type: boolean}, description: The caller has stored the backup}
    force:
      {name: force, in: query, schema: {type: boolean},
       description: "Even if a drain leaves a replica group or a deployed service without a member,
         a sync ends a running rollout, a rollback deletes data, a promotion loses changes,
         or a server does not answer at a bootstrap"}
    id:
      {name: id, in: query, schema: {type: array, items: {type: string}},
       description: "Ids, or patterns such as till-*"}
    node:
      {name: node, in: query, schema: {type: string},
       description: "Only the servers of this node"}
    app:
      {name: app, in: query, schema: {type: string},
       description: "Only those of this application"}
    group:
      {name: group, in: query, schema: {type: string},
       description: "Only the members of this replica group, or else of this deployed service"}
    file:
      {name: file, in: query, schema: {type: string, default: stderr},
       description: "stdout, stderr, output for both with their times, or a log that the descriptor lists"}
    lines:
      {name: lines, in: query, schema: {type: integer, default: 100},
       description: "Begin with so many last lines; -1 for all"}
    signal:
      {name: signal, in: query, required: true, schema: {type: string},
       description: "A name or a number"}
    restart:
      {name: restart, in: query, schema: {type: boolean},
       description: "true is --restart of `muster app sync`, and false is --no-restart. Without it, changed servers
         restart, and the members of a group do so in a rolling update."}
    wait:
      {name: wait, in: query, schema: {type: boolean},
       description: "Answer when the affected servers are active and pass their checks"}
    rolling:
      {name: rolling, in: query, schema: {type: boolean},
       description: "Restart one server at a time, and go back at the first failure"}
    stable:
      {name: stable, in: query, schema: {type: string},
       description: "How long each server must keep passing, up to 24h"}
    allow-data-loss:
      {name: allow-data-loss, in: query, schema: {type: boolean},
       description: "Let /applications/sync remove or rename servers and IceBox services, or move servers to other
         nodes. /changes does not need it, because the commands check such changes themselves"}
    allow-down:
      {name: allow-down, in: query, schema: {type: boolean},
       description: "Go on without the servers whose nodes are down, and restart even the last instance of a service"}
    rollout:
      {name: rollout, in: query, schema: {type: string, maxLength: 64},
       description: "The id of the rollout. Choose one to find its outcome after a lost answer."}
    start-first:
      {name: start-first, in: query, schema: {type: boolean},
       description: "Start the earlier copies before the present ones stop. Default: the application's update strategy."}
    strategy:
      {name: strategy, in: query, schema: {enum: [start-first, stop-first]},
       description: "With rolling=true: store this order, `delay` and `stable` as the update strategy of a program of
         `muster run`. It changes no id in the descriptor. Other applications store both times without it."}
    index: {name: index, in: query, schema: {type: string}, description: The `index` of the previous answer}
    timeout:
      {name: timeout, in: query, schema: {type: string, default: 0s},
       description: "How long to wait for another index, up to 1m"}
    former-node:
      {name: node, in: query, schema: {type: string},
       description: "For a server that is no longer deployed: the node that has its output"}
    if-tag:
      {name: if-tag, in: query, schema: {type: string},
       description: "Refuse unless the application still has this `tag`; with `none`, unless it is new"}
    version:
      {name: version, in: query, schema: {type: integer},
       description: "By default the one before the current one"}
    until:
      {name: until, in: query, schema: {type: integer},
       description: "In place of now, in milliseconds since 1970"}
    after:
      {name: after, in: query, schema: {type: string},
       description: "The last id of the previous page"}
    match:
      {name: match, in: query, schema: {type: string},
       description: "Only items whose id contains this text, ignoring case"}
    onlyId:
      {name: id, in: query, schema: {type: string},
       description: "Only the instances with this id"}
    limit:
      {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 10000},
       description: "A shorter page is the last"}
    type:
      {name: type, in: query, schema: {type: string},
       description: "Only objects of this type"}
    service:
      {name: service, in: query, schema: {type: array, items: {type: string}},
       description: "Only these services"}
    tag:
      {name: tag, in: query, schema: {type: array, items: {type: string}},
       description: "Tags that an instance has, all of them"}
    consistent:
      {name: consistent, in: query, schema: {type: boolean},
       description: "Fail unless this replica is the master, and all that it shows is acknowledged"}
    passing:
      {name: passing, in: query, schema: {type: boolean},
       description: "Only passing instances"}
    instanceId:
      {name: id, in: query, schema: {type: string},
       description: "Unique in the grid; by default the service's name"}
    address:
      {name: address, in: query, schema: {type: string},
       description: "By default the caller's"}
    port:
      {name: port, in: query, required: true, schema: {type: integer},
       description: "Where the instance answers"}
    meta:
      {name: meta, in: query, schema: {type: array, items: {type: string}},
       description: "Each KEY=VALUE"}
    ttl:
      {name: ttl, in: query, schema: {type: string},
       description: "It passes for so long, such as 30s"}
    http:
      {name: http, in: query, schema: {type: string},
       description: "It passes while this URL gives a status of 2xx"}
    tcp:
      {name: tcp, in: query, schema: {type: string},
       description: "It passes while this HOST:PORT accepts connections"}
    grpc:
      {name: grpc, in: query, schema: {type: string},
       description: "It passes while gRPC's health protocol at HOST:PORT[/SERVICE] says SERVING; grpcs: in front means TLS"}
    interval:
      {name: interval, in: query, schema: {type: string},
       description: "Between the checks of http, tcp or grpc; by default 10s"}
    remove-after:
      {name: remove-after, in: query, schema: {type: string},
       description: "Remove it when it has failed for so long"}
    end:
      {name: end, in: query, schema: {type: boolean},
       description: "End the maintenance"}
    reason:
      {name: reason, in: query, schema: {type: string},
       description: "Why it is out of service"}

  requestBodies:
    Application:
      required: true
      content:
        application/xml: {schema: {type: string}}
        application/json: {schema: {$ref: "#/components/schemas/Files"}}

  responses:
    Stream: {description: Server-sent events, content: {text/event-stream: {schema: {type: string}}}}
    Error:
      description: A refusal or a failure
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Adapters:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Adapter"}}}}
    Application:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Application"}}}
    Applications:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Application"}}}}
    Change:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Change"}}}
    Rollouts:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Rollout"}}}}
    Restart:
      description: The selected servers
      content: {application/json: {schema: {type: object, properties: {servers: {type: array, items: {type: string}}}}}}
    Versions:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Version"}}}}
    Rollback:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Rollback"}}}
    EventPage:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/EventPage"}}}
    Group:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Group"}}}
    Groups:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Group"}}}}
    LogMarks:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/LogMarks"}}}
    LogPiece:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/LogPiece"}}}
    Node:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Node"}}}
    Nodes:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Node"}}}}
    Objects:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Object"}}}}
    Problems:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Problem"}}}}
    Replicas:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Replica"}}}}
    Routes:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Route"}}}}
    Server:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Server"}}}
    Servers:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Server"}}}}
    Sessions:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Session"}}}}
    Status:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Status"}}}
    Revocation:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Revocation"}}}
    Revocations:
      description: A list, with only the required fields
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Revocation"}}}}
    Token:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Token"}}}
    Tokens:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Token"}}}}
    Caller:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Caller"}}}
    Descriptors:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Descriptors"}}}
    Templates:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Templates"}}}
    Internal:
      description: An object that only Muster's commands read
      content: {application/json: {schema: {type: object}}}
    Applied:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Applied"}}}
    Counters:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Counters"}}}
    Service:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Service"}}}
    Services:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Service"}}}}
    Edit:
      description: One object
      content: {application/json: {schema: {$ref: "#/components/schemas/Edit"}}}
    Targets:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Target"}}}}
    Members:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Member"}}}}
    Instances:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Instance"}}}}
    Keys:
      description: A list
      content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Key"}}}}

  schemas:
    Error:
      type: object
      required: [error, code]
      properties:
        error: {type: string}
        code: {type: string}
        reason: {type: string, description: "`already_bootstrapped` if a bootstrap finds a server with data"}
        token_file: {type: string, description: "As in Caller, if the request has no token"}
    Route:
      type: object
      required: [method, path, right, parameters]
      properties:
        method: {type: string}
        path: {type: string}
        right: {type: string}
        parameters: {type: array, items: {type: string}}
    Status:
      type: object
      required: [instance, replica, problems, replicas, nodes, servers]
      properties:
        instance: {type: string}
        replica: {type: string}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        replicas: {type: array, items: {$ref: "#/components/schemas/Replica"}}
        nodes: {type: array, items: {$ref: "#/components/schemas/Node"}}
        servers: {type: object, additionalProperties: {type: integer}}
        rollouts: {type: array, items: {$ref: "#/components/schemas/Rollout"}}
        notices: {type: array, items: {$ref: "#/components/schemas/Notice"}}
    Notice:
      type: object
      description: A state that an operator has requested, such as paused failover
      required: [kind, message]
      properties:
        kind: {type: string}
        message: {type: string}
    Problem:
      type: object
      required: [kind, subject, subject_type, since, message]
      properties:
        kind: {type: string}
        subject: {type: string}
        subject_type: {type: string}
        since: {type: string, format: date-time}
        message: {type: string}
        age_s: {type: integer}
        replicas: {type: array, items: {type: string}, description: The replicas that have found the problem}
    Picture:
      type: object
      properties:
        problems: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Problem"}, {type: "null"}]}}
        notices: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Notice"}, {type: "null"}]}}
        replicas: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Replica"}, {type: "null"}]}}
        nodes: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Node"}, {type: "null"}]}}
        applications: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Application"}, {type: "null"}]}}
        servers: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Server"}, {type: "null"}]}}
        groups: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Group"}, {type: "null"}]}}
        services: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Service"}, {type: "null"}]}}
        restarts: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Rollout"}, {type: "null"}]}}
        members: {type: object, additionalProperties: {oneOf: [{$ref: "#/components/schemas/Member"}, {type: "null"}]}}
    EventPage:
      type: object
      required: [events, cursor, at_end, gap]
      properties:
        events: {type: array, items: {type: object}}
        cursor: {type: string}
        at_end: {type: boolean}
        gap: {type: boolean}
        damaged: {type: integer, description: The number of damaged lines that were skipped}
    Session:
      type: object
      required: [id, kind, user, age_s, holds_lock]
      properties:
        id: {type: integer}
        kind: {type: string}
        user: {type: string}
        age_s: {type: integer}
        holds_lock: {type: boolean}
    Replica:
      type: object
      required: [name, role, state, term, lag, takeover, version, host, url]
      properties:
        name: {type: string}
        role: {type: string}
        state: {type: string}
        term: {type: [integer, "null"]}
        lag: {type: [integer, "null"]}
        takeover: {type: string, enum: [manual, in_sync, not_in_sync, paused, unknown]}
        unasked:
          type: boolean
          description: Only for a missing replica that this master could not ask at its promotion or start.
        version: {type: [string, "null"]}
        host: {type: [string, "null"]}
        url: {type: [string, "null"]}
    Node:
      type: object
      required: [name, state, servers, running, load, version, host]
      properties:
        name: {type: string}
        state: {type: string}
        servers: {type: integer}
        running: {type: [integer, "null"]}
        load: {type: [number, "null"]}
        version: {type: [string, "null"]}
        host: {type: [string, "null"]}
        runs_programs: {type: [boolean, "null"], description: Null if the node is down.}
        kept_servers:
          type: array
          description: The servers of the problem `servers_kept`. Absent if there are none.
          items: {type: object, properties: {application: {type: string}, server: {type: string}}}
        address:
          type: [string, "null"]
          description: The address that the machine's agent advertises, or else the one from which its node connects.
        certificate_expires:
          type: [string, "null"]
          description: When the node's own certificate expires. Null if the node is down, or has no certificate.
        system: {type: string}
        processors: {type: integer}
        data_directory: {type: string}
        registered:
          type: array
          description: The instances that are registered at this node's agent.
          items:
            type: object
            properties: {service: {type: string}, id: {type: string}, port: {type: integer}, health: {type: string}}
        zone: {type: [string, "null"]}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    Server:
      type: object
      required: [id, node, application, state, enabled, withdrawn, pid, started_at, restarts, last_failure, check_failure]
      properties:
        id: {type: string}
        node: {type: string}
        application: {type: string}
        state: {type: string}
        enabled: {type: [boolean, "null"]}
        withdrawn: {type: boolean}
        pid: {type: [integer, "null"]}
        started_at: {type: [string, "null"], format: date-time}
        restarts: {type: [integer, "null"]}
        crashes: {type: [integer, "null"], description: Unplanned exits since its node last started or reloaded.}
        failing: {type: [boolean, "null"], description: Whether the server has a problem.}
        outdated: {type: [boolean, "null"], description: Whether its properties have changed since its process started.}
        memory_bytes: {type: [integer, "null"]}
        cpu_s: {type: [number, "null"]}
        last_failure: {oneOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]}
        check_failure: {type: [string, "null"]}
        warning: {type: [string, "null"], description: Why the passed check may mislead.}
        uptime_s: {type: [integer, "null"]}
        activation: {type: string}
        exe: {type: string}
        options: {type: array, items: {type: string}}
        environment: {type: array, items: {type: string}}
        properties: {type: object, additionalProperties: {type: string}}
        logs: {type: array, items: {type: string}}
        service: {type: string, description: The service that the server provides. Absent if it provides none.}
        port: {type: integer, description: The port of that service. Absent until the server has one.}
        adapters: {type: array, items: {$ref: "#/components/schemas/Adapter"}}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    Failure:
      type: object
      required: [time, cause, output]
      properties:
        time: {type: string, format: date-time}
        cause: {type: string}
        output: {type: string}
    LogMarks:
      type: object
      required: [index]
      properties:
        index: {type: string}
        marks:
          type: object
          description: Omitted if the index is unchanged. Otherwise it has a mark for each server. Once you have read a
            log to its end, read it again only when its server's mark changes. The mark is null if the server's node
            does not announce changes.
          additionalProperties: {type: [string, "null"]}
    LogPiece:
      type: object
      required: [text, file_id, cursor, at_end]
      properties:
        text: {type: string}
        file_id: {type: string}
        cursor: {type: string}
        at_end: {type: boolean}
    Application:
      type: object
      required: [name, revision, updated, updated_by, servers, rollout]
      properties:
        name: {type: string}
        version: {type: integer, description: "The number that a rollback takes"}
        started_first: {type: boolean}
        strategy:
          type: object
          properties: {order: {enum: [start-first, stop-first]}, delay: {type: string}, stable: {type: string}}
        revision: {type: integer}
        updated: {type: string, format: date-time}
        updated_by: {type: string}
        servers: {type: integer}
        failing_servers: {type: integer}
        rollout: {oneOf: [{$ref: "#/components/schemas/Rollout"}, {type: "null"}]}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        descriptor: {type: object}
        rollout_target:
          type: [object, "null"]
          description: What the running update or rollback deploys; only `admin` gets it
          properties: {id: {type: string}, delay: {type: string}, stable: {type: string}, descriptor: {type: object}}
        tag: {type: string, description: "Each change of the descriptor replaces it"}
    Version:
      type: object
      required: [version, deployed, deployed_by, current, command]
      properties:
        version: {type: integer}
        deployed: {type: string, format: date-time}
        deployed_by: {type: string}
        current: {type: boolean}
        rollback_to:
          type: [array, "null"]
          items: {type: integer}
          description: If a rollback has created this version, the kept earlier versions with the same descriptor
        command: {type: [array, "null"], items: {type: string}, description: "Of `muster run`, and only for `admin`"}
    Rollback:
      type: object
      required: [name, version, tag, outcome, servers, deletes_data_of]
      properties:
        name: {type: string}
        version: {type: integer}
        tag: {type: string, description: "That of the application before the rollback"}
        outcome: {type: string}
        servers: {$ref: "#/components/schemas/ServerChanges"}
        deletes_data_of: {type: array, items: {type: string}}
        changes: {type: array, items: {$ref: "#/components/schemas/ValueChange"}}
    Rollout:
      type: object
      required: [switched, total, failure]
      properties:
        id: {type: [string, "null"]}
        kind: {enum: [update, rollback, restart, undo]}
        state: {enum: [running, interrupted, complete, failed]}
        begun: {type: string, format: date-time}
        changed_since: {type: boolean, description: "Whether the application has changed since the rollout began"}
        taken_over: {type: boolean}
        waiting: {type: [string, "null"], description: "What the rollout waits for, and how to continue or undo it"}
        left_out: {type: array, items: {type: string}}
        steps:
          type: array
          items: {type: object, properties: {server: {type: string}, failures: {type: array, items: {type: string}}}}
        application: {type: string, description: "A restart may have several, separated by commas"}
        running: {type: boolean, description: "Whether a master drives it now"}
        begun_by: {type: [string, "null"], description: "Who has begun or resumed it"}
        switched: {type: integer}
        total: {type: integer}
        failure: {type: [string, "null"]}
    Files:
      type: object
      required: [files]
      properties:
        files: {type: object, additionalProperties: {type: string}}
        main: {type: string}
        targets: {type: array, items: {type: string}}
        variables: {type: object, additionalProperties: {type: string}}
    Change:
      type: object
      required: [name, warnings]
      properties:
        name: {type: string}
        warnings: {type: array, items: {type: string}}
        tag: {type: string, description: "From `diff`: that of the compared application, for `if-tag`"}
        hides: {type: [string, "null"], description: The warning that the deployment hides registered instances}
        outcome: {type: string}
        servers: {$ref: "#/components/schemas/ServerChanges"}
        deletes_data_of: {type: array, items: {type: string}}
        changes: {type: array, items: {$ref: "#/components/schemas/ValueChange"}}
    ServerChanges:
      type: object
      required: [added, removed, changed, restarted, untouched]
      properties:
        added: {type: array, items: {type: string}}
        removed: {type: array, items: {type: string}}
        changed: {type: array, items: {type: string}}
        restarted: {type: array, items: {type: string}}
        untouched: {type: array, items: {type: string}}
    ValueChange:
      description: Of a list, it has only the items that have gone or come
      type: object
      required: [path, before, after]
      properties:
        path: {type: array, items: {type: string}}
        before: {}
        after: {}
    Group:
      type: object
      required: [id, application, policy, members, available]
      properties:
        id: {type: string}
        application: {type: [string, "null"]}
        policy: {type: string}
        members: {type: integer}
        available: {type: integer}
        adapters: {type: array, items: {$ref: "#/components/schemas/Adapter"}}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    Adapter:
      type: object
      required: [id, group, server, endpoints]
      properties:
        id: {type: string}
        group: {type: [string, "null"]}
        server: {type: [string, "null"]}
        endpoints: {type: [string, "null"]}
    Object:
      type: object
      required: [id, type, application, adapter, endpoints]
      properties:
        id: {type: string}
        type: {type: string}
        application: {type: [string, "null"]}
        adapter: {type: [string, "null"]}
        endpoints: {type: [string, "null"]}
    Caller:
      type: object
      required: [name, right, instance, replica]
      properties:
        name: {type: string}
        right: {enum: [read, register, admin]}
        instance: {type: string}
        replica: {type: string}
        master: {type: [string, "null"]}
        phase: {type: string, description: "As in /health"}
        version: {type: string, description: "Of this replica"}
        master_version: {type: [string, "null"]}
        requires_roles: {type: boolean}
        locator: {type: [string, "null"], description: "The proxy for Ice.Default.Locator"}
        token_file: {type: [string, "null"], description: "For callers on loopback, Muster.Registry.FirstTokenFile"}
        ca_file: {type: [string, "null"], description: "For callers on loopback, IceSSL.CAs"}
    Descriptors:
      type: object
      required: [applications, seen_nodes]
      properties:
        applications: {type: array, items: {type: string, contentEncoding: base64}}
        seen_nodes: {type: array, items: {type: string}}
    Templates:
      type: object
      required: [descriptor]
      properties:
        descriptor: {type: string, contentEncoding: base64}
    Applied:
      type: object
      required: [replaced]
      properties:
        replaced: {type: [string, "null"], description: The proxy that the change has replaced or removed}
    Revocation:
      type: object
      required: [name, until, until_ms]
      properties:
        name: {type: string}
        until: {type: string, format: date-time}
        until_ms: {type: integer}
        known: {type: boolean, description: "The replica has met a machine of this name"}
        was_server: {type: boolean}
        spares_last_certificate: {type: boolean, description: "The machine has shown one that was made later"}
        programs:
          description: Those whose secrets the machine has had
          type: array
          items: {type: object, properties: {application: {type: string}, server: {type: string}}}
        pending:
          description: The replicas and nodes that have not stored it
          type: array
          items:
            type: object
            properties:
              kind: {enum: [replica, node]}
              name: {type: string}
              reason: {enum: [unconfirmed, absent, too_old], description: Only a replica of 0.9.0 sends `too_old`.}
    Token:
      type: object
      required: [name, right]
      properties:
        name: {type: string}
        right: {enum: [read, register, admin]}
        token: {type: [string, "null"], description: "Only when it is made, and null if the caller has given a hash"}
    Counters:
      type: object
      required: [time, locates, changes]
      properties:
        time: {type: string, format: date-time}
        locates: {type: integer}
        changes: {type: integer}
    Service:
      type: object
      required: [name, state, passing, warning, critical, idle, starting, sources, tags, index]
      properties:
        name: {type: string}
        state: {enum: [passing, degraded, failing, starting, idle, unknown]}
        stale:
          type: boolean
          description: Only from an agent that reaches no replica. If it does not know the instances, the state is unknown.
        passing: {type: integer}
        warning: {type: integer}
        critical: {type: integer}
        idle: {type: integer}
        starting: {type: integer, description: The idle instances whose server is starting or restarting.}
        sources: {type: array, items: {enum: [registered, ice, deployed, actors, replicas]}}
        tags: {type: array, items: {type: string}}
        index: {type: integer}
        instances: {type: array, items: {$ref: "#/components/schemas/Instance"}}
        hidden:
          type: array
          description: The self-registered instances that are left out, because a deployed one has their name or id.
          items:
            type: object
            properties:
              id: {type: string}
              address: {type: [string, "null"]}
              port: {type: integer}
              health: {type: string}
              node: {type: [string, "null"]}
              reason: {type: string}
    Instance:
      type: object
      required: [id, source, address, port, health, idle, starting, reason, since, node, server, tags, meta, checks,
                 history]
      properties:
        id: {type: string}
        service: {type: string, description: Only in the list of all instances.}
        source: {enum: [registered, ice, deployed, actors, replicas]}
        address: {type: [string, "null"]}
        port: {type: integer}
        ports: {type: object, additionalProperties: {type: integer}, description: The named ports.}
        health: {enum: [passing, warning, critical]}
        idle: {type: boolean}
        starting: {type: boolean, description: It is idle because its server is starting or restarting.}
        reason: {type: [string, "null"]}
        since: {type: string, format: date-time}
        node: {type: [string, "null"]}
        server: {type: [string, "null"]}
        tags: {type: array, items: {type: string}}
        meta: {type: object, additionalProperties: {type: string}}
        checks: {type: array, items: {$ref: "#/components/schemas/Check"}}
        history: {type: array, items: {$ref: "#/components/schemas/Transition"}}
    Check:
      type: object
      required: [id, kind, target, interval, remove_after, health, notes, output]
      properties:
        id: {type: string}
        kind: {enum: [ttl, http, tcp, maintenance, grpc, external, script]}
        target: {type: [string, "null"]}
        interval: {type: [string, "null"]}
        remove_after: {type: [string, "null"]}
        health: {enum: [passing, warning, critical]}
        notes: {type: string}
        output: {type: string}
    Transition:
      type: object
      required: [time, health, reason]
      properties:
        time: {type: string, format: date-time}
        health: {enum: [passing, warning, critical]}
        reason: {type: [string, "null"]}
    Edit:
      type: object
      required: [id, outcome]
      properties:
        id: {type: string}
        outcome: {type: string}
    Target:
      type: object
      required: [targets, labels]
      properties:
        targets: {type: array, items: {type: string}}
        labels: {type: object, additionalProperties: {type: string}}
    Member:
      type: object
      required: [name, state, address, roles]
      properties:
        name: {type: string}
        state: {enum: [up, unreachable, joining, left]}
        address: {type: string}
        roles: {type: array, items: {type: string}}
    Key:
      type: object
      required: [key, type, actors, nodes]
      properties:
        key: {type: string}
        type: {type: string}
        actors: {type: integer}
        unreachable: {type: integer, description: How many of these actors are on unreachable nodes.}
        nodes: {type: array, items: {type: string}}
