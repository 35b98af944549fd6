// The sections of docs/api/options.md: which interfaces belong to which function.
import { joined, tableOf } from "./docstrings.ts"

/** The options of `Process.make`, which its reference shows, too. */
export const ofProcessMake = (): string => tableOf("src/Process.ts", ["Definition", "ProcessOptions", "TypeOptions"])

/** The options of `Sworm.Service`, which its reference shows, too. */
export const ofSwormService = (): string => tableOf("src/Sworm.ts", ["SwormOptions", "SwormSchemas"])

/** Headings, paragraphs and tables, in the order of the page. */
export const sections = (): ReadonlyArray<string> => [
  "## Setup",
  "[`Setup.layer` and `Setup.start`](../backends.md#set-up-a-node) take the following options. " +
  "`signals` applies only to `Setup.start` and\n" +
  "`Setup.startWithoutDatabase`. For a layer, use `Setup.runMain`.",
  tableOf("adapters/setup/options.ts", ["SetupOptions", "SetupStartOptions"]),
  "They also take [the options of their layers](../layers.md#compose-the-layers-yourself), " +
  "such as `cluster`, `labels` and `expect`.",

  "## Process.make",
  "`Process.make(name, options)` declares a [process type](../processes.md).",
  ofProcessMake(),
  '`snapshot` is `false`, `"eachCall"`, or an object with these fields.',
  tableOf("src/Process.ts", ["SnapshotOptions"]),

  "## toLayer",
  "`toLayer(type, implementation)` of a sworm implements a process type. With `toLayer(type, acquire, implementation)`,\n" +
  "`acquire` opens a resource on the process's node, and handlers receive that resource as `held`.",
  tableOf("src/Process.ts", ["Implementation"]),
  "A timer (`timers.after`, `every`, `at` and `cron`) takes `id`, and `Process.commit` takes `timeout`:",
  tableOf("src/Process.ts", ["TimerOptions", "CommitOptions"]),
  "A type that [sends](../sends.md) needs `returned`, and `self.send` takes `start`:",
  tableOf("src/Sends.ts", ["Returning", "SendOptions"]),
  "A view (`View.of`) takes:",
  tableOf("src/View.ts", ["ViewOptions"]),

  "## Collections",
  "[`Collection.of`](../collections.md) takes:",
  tableOf("src/Collection.ts", ["CollectionOptions"]),
  "A collection's `list` and `removeRange` take the following options. `count` takes `prefix`, `after` and `before`.",
  tableOf("src/Collection.ts", ["KeyBounds", "ListOptions"]),
  "[`Index.find` and `Index.count`](../collections.md#indexes-query-processes-by-their-state) take:",
  tableOf("src/Index.ts", ["FindOptions"]),
  "[`States.stream` and `States.check`](../backups.md#inspect-export-and-edit-stored-data) take:",
  tableOf("src/States.ts", ["StatesOptions"]),

  "## Sworm.Service",
  "`Sworm.Service<Self>()(id, options)` declares a sworm. It also takes the options of [`Process.make`](#processmake) from\n" +
  "`restart` to `snapshot`, as defaults for all its process types.",
  ofSwormService(),
  "`Sworm.singleton` and `Sworm.daemons` take the following options. `size` applies only to `Sworm.daemons`.",
  tableOf("src/Daemons.ts", ["DaemonsOptions", "DaemonOptions"]),

  "## Registrations",
  "`register`, `whereisOrRegister`, `registerAll`, `ensure` and `ensureAll` take the options in the table below.\n" +
  "They can also override these options of [`Process.make`](#processmake) for a single process: `restart`,\n" +
  "`restartLimit`, `startTimeout`, `mailboxCapacity`, `handoff`, `shutdownTimeout` and `idleTimeout`.",
  tableOf("src/Registry.ts", ["AdoptOptions"]),
  "`adopt` takes `metadata`, `lease` and the following options:",
  tableOf("src/Registry.ts", ["ReplaceOptions"]),
  "`link` takes:",
  tableOf("src/Supervisor.ts", ["LinkOptions"]),
  "`reset` takes:",
  tableOf("src/Supervisor.ts", ["ResetOptions"]),

  "## Placement and handoff",
  "`Handoff.drain` takes:",
  tableOf("src/Handoff.ts", ["DrainOptions"]),
  "`Placement.spread` takes:",
  tableOf("src/Placement.ts", ["SpreadOptions"]),

  "## Calls",
  "`client`, `ensure` and `multicall` take:",
  tableOf("src/Dispatch.ts", ["CallOptions"]),
  "`follow` takes:",
  tableOf("src/SwormClient.ts", ["FollowOptions"]),
  "`SwormError.retrySafely` takes:",
  tableOf("src/SwormError.ts", ["RetryOptions"]),

  "## Every backend",
  "`Gossip.layer`, `Postgres.layer` and `Etcd.layer` take the following options. The strict backends (PostgreSQL and\n" +
  "etcd) have no `maxTombs` or `onReturn`, because a returning node never runs processes that have failed over. They also\n" +
  "have no `stopWithin`, `witness` or `settleTimeout`, because a network partition leaves no independent sides to stop or merge.",
  tableOf("src/membership/options.ts", ["EngineOptions"]),

  "## Gossip",
  "`Gossip.layer` takes the options of [every backend](#every-backend), and the following options:",
  tableOf("adapters/gossip/Options.ts", ["GossipOptions"]),
  "`Memory.layerNode` takes the gossip options, the [node options](#websockets) `id`, `cluster` and `labels`, and:",
  tableOf("adapters/memory/mod.ts", ["MemoryOptions"]),

  "## Strict backends",
  "PostgreSQL and etcd take the options of [every backend](#every-backend), and the following options. In this table,\n" +
  '"the store" means the PostgreSQL or etcd database.',
  tableOf("src/membership/strict/options.ts", ["StoreOptions"]),

  "## PostgreSQL",
  "`Postgres.layer` takes the options of the [strict backends](#strict-backends), and the following options.\n" +
  "`Postgres.layerClient` takes the same options, except `url`, `ssl` and the password. Clusters can share tables if each has its own\n" +
  "`prefix`. Give each cluster its own `tablePrefix` to keep the clusters from blocking each other.",
  tableOf("adapters/postgres/Options.ts", ["PostgresServerOptions", "PostgresPassword", "StoreClientOptions"]),
  "`Postgres.layerSqlClient` takes `url`, `ssl`, `password`, `passwordFile` and:",
  tableOf("adapters/postgres/Options.ts", ["SqlClientOptions"]),
  "An `ssl` object has the following fields. Certificates and keys are strings in PEM format.",
  tableOf("adapters/postgres/Options.ts", ["PostgresSsl"]),

  "## Etcd",
  "`Etcd.layer` takes the options of the [strict backends](#strict-backends), the client options below, and:",
  tableOf("adapters/etcd/Options.ts", ["BackendOptions", "EtcdBackendOptions"]),
  "Both `Etcd.layer` and `Etcd.layerEtcdClient` take the client options:",
  tableOf("adapters/etcd/client.ts", ["EtcdOptions", "EtcdLimits"]),
  "`tls` has these fields. `tlsFiles` takes the same fields, with the paths of files.",
  tableOf("adapters/internal/httpClient/fetch.ts", ["TlsOptions"]),

  "## WebSockets",
  "`WebSocketTransport.layer` provides a node's identity and transport. It takes:",
  joined(tableOf("src/Node.ts", ["NodeOptions"], ["host"]), tableOf("adapters/websocket/mod.ts", ["WebSocketOptions"])),
  "`tls` has these fields. `tlsFiles` takes the same fields, with file paths for `cert`, `key` and `ca`.",
  tableOf("adapters/websocket/tls.ts", ["Tls"]),
  "Each entry of `visitors` has these fields:",
  tableOf("adapters/websocket/visitors.ts", ["VisitorOptions"]),

  "## Discovery",
  "`Discover.dns` takes both options below. `Discover.dnsSrv` takes only `servers`, and `Discover.host` only `port`.",
  tableOf("adapters/discovery/dns.ts", ["DnsOptions"]),
  "`Discover.kubernetes` needs either `labelSelector` or `service`.",
  tableOf("adapters/discovery/kubernetes.ts", ["KubernetesOptions"]),
  "`Discover.consul` takes:",
  tableOf("adapters/discovery/consul.ts", ["ConsulOptions"]),
  "`Discover.multicast` takes:",
  tableOf("adapters/discovery/multicast.ts", ["MulticastOptions"]),
  "`Discover.etcd` takes the options of [etcd's client](#etcd), and:",
  tableOf("adapters/discovery/etcd.ts", ["EtcdSourceOptions"]),

  "## Stores",
  "`Sql.layer` takes `prefix` and `schema`, and `Sql.layerSqlite` takes `file`:",
  tableOf("adapters/sql/mod.ts", ["SqlOptions", "SqliteOptions"]),
  "For [an upgrade](../upgrading.md), both stores and `Setup` also take:",
  tableOf("adapters/sql/import/options.ts", ["ImportOptions"]),
  "`Sql.backup` takes:",
  tableOf("adapters/sql/backup.ts", ["BackupOptions"]),
  "`Snapshots.fromKeyValueStore` takes:",
  tableOf("adapters/snapshots/mod.ts", ["KeyValueOptions"]),

  "## Inboxes",
  "`Inbox.of` takes:",
  tableOf("adapters/inbox/options.ts", ["InboxOptions"]),
  "An inbox's `send` takes:",
  tableOf("adapters/inbox/options.ts", ["InboxSendOptions"]),
  "An inbox's `reschedule` takes:",
  tableOf("adapters/inbox/options.ts", ["InboxRescheduleOptions"]),

  "## Workflows",
  "`Workflows.layer` takes:",
  tableOf("adapters/workflow/mod.ts", ["WorkflowOptions"]),

  "## Web",
  "`Web.layer` and `Web.layerAll` take the options of a path:",
  tableOf("adapters/web/layer.ts", ["PathOptions"]),
  "The option `rateLimit` has these fields:",
  tableOf("adapters/web/rateLimits.ts", ["RateLimitOptions"]),
  "`Web.layer` and `Web.served` take the options of a process type:",
  tableOf("adapters/web/servedTypes.ts", ["ServedOptions", "NameOptions"]),
  "[`Web.servedQuery`](../browsers.md#live-lists) takes `allow`, `recheckEvery` and these options:",
  tableOf("adapters/web/servedQuery.ts", ["QueryOptions"]),
  "`Web.layerServer` takes:",
  tableOf("adapters/web/server.ts", ["ServerOptions"]),
  "`Web.handlers` takes the same `maxMessageBytes` and `maxUnsentBytes`, and:",
  tableOf("adapters/web/handlers.ts", ["HandlersOptions"], ["maxMessageBytes", "maxUnsentBytes"]),
  "`Remote.expose` takes:",
  tableOf("adapters/remote/exposed.ts", ["ExposeOptions"]),
  "`Remote.connect` and `Remote.client` take:",
  tableOf("adapters/remote/clientLink.ts", ["ConnectOptions"]),
  "`Remote.client` has its own form of `headers`. Its calls take `waitForViews` and `signal`, and its views take [`atMost`](#calls):",
  joined(
    tableOf("adapters/remote/promiseClient.ts", ["PromiseClientOptions", "PromiseCallOptions"]),
    tableOf("adapters/remote/promiseRunner.ts", ["AbortOptions"])
  ),

  "## Rooms",
  "`Room.from` takes the messages and schemas of a room:",
  tableOf("adapters/room/options.ts", ["RoomSchemas"]),
  "It also takes these limits:",
  tableOf("adapters/room/options.ts", ["RoomLimits"]),

  "## Projections",
  "[`Projection.of`](../projections.md) takes:",
  tableOf("adapters/projection/projection.ts", ["ProjectionOptions"]),
  "`Projection.sqlTable` takes:",
  tableOf("adapters/projection/sqlTable.ts", ["SqlTableOptions"]),
  "`Projection.caughtUp` takes:",
  tableOf("adapters/projection/projection.ts", ["CaughtUpOptions"]),
  "`Projection.rebuild` takes:",
  tableOf("adapters/projection/projection.ts", ["RebuildOptions"]),

  "## Yjs documents",
  "`Yjs.room` takes the limits of a room except `maxEventBytes`, and a login:",
  tableOf("adapters/yjs/definition.ts", ["DocumentLogin"]),
  "`Yjs.implement` takes:",
  tableOf("adapters/yjs/implement.ts", ["DocumentOptions"]),
  "`Yjs.bind` takes:",
  tableOf("adapters/yjs/binding.ts", ["BindOptions"]),
  "`Yjs.edit` takes:",
  tableOf("adapters/yjs/serverCalls.ts", ["EditOptions"]),

  "## Observe",
  "`Observe.layer` takes:",
  tableOf("adapters/observe/server.ts", ["ServeOptions"]),

  "## TestCluster.run",
  "[`TestCluster.run`](../testing.md) takes:",
  tableOf("adapters/testing/types.ts", ["TestClusterOptions"]),
  "The cluster's `add` and `restart` take:",
  tableOf("adapters/testing/types.ts", ["TestNodeOptions"])
]
