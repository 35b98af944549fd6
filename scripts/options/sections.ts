// The sections of docs/options.md: which interfaces belong to which function.
import { joined, tableOf } from "./docstrings.ts"

/** The options of `Process.make`, which its reference shows, too. */
export const ofProcessMake = (): string => tableOf("src/Process.ts", ["Definition", "ProcessOptions", "TypeOptions"])

/** The options of `Sworm.Service`, which its reference shows, too. */
export const ofSwormService = (): string => tableOf("src/Sworm.ts", ["SwormOptions", "SwormSchemas"])

/** Headings, paragraphs and tables, in the order of the page. */
export const sections = (): ReadonlyArray<string> => [
  "## Setup",
  "[`Setup.layer` and `Setup.start`](./setup.md) take these; `signals` is for `start` only.",
  tableOf("adapters/setup/options.ts", ["SetupOptions", "SetupStartOptions"]),
  "They also take [the options of their layers](./setup.md#the-layers-that-it-stands-for), such as `cluster`, `labels` and `expect`.",

  "## Process.make",
  "`Process.make(name, options)` declares a [process type](./processes.md).",
  ofProcessMake(),
  '`snapshot` is `"eachCall"`, or an object with these fields.',
  tableOf("src/Process.ts", ["SnapshotOptions"]),

  "## toLayer",
  "`toLayer(type, implementation)` of a sworm implements a process type. With `toLayer(type, acquire, implementation)`,\n" +
  "`acquire` opens what the process needs on its node, and handlers get the result as `held`.",
  tableOf("src/Process.ts", ["Implementation"]),
  "A timer (`timers.after`, `every`, `at` and `cron`) takes `id`, and `Process.commit` takes `timeout`:",
  tableOf("src/Process.ts", ["TimerOptions", "CommitOptions"]),
  "A type that [sends](./sends.md) needs `returned`, and `self.send` takes `start`:",
  tableOf("src/Sends.ts", ["Returning", "SendOptions"]),
  "A view (`View.of`) takes:",
  tableOf("src/View.ts", ["ViewOptions"]),

  "## Collections",
  "[`Collection.of`](./collections.md) takes:",
  tableOf("src/Collection.ts", ["CollectionOptions"]),
  "Its `list` and `removeRange` take these, and `count` the first three:",
  tableOf("src/Collection.ts", ["KeyBounds", "ListOptions"]),
  "[`Index.find` and `Index.count`](./indexes.md) take:",
  tableOf("src/Index.ts", ["FindOptions"]),
  "[`States.stream` and `States.check`](./inspect.md) take:",
  tableOf("src/States.ts", ["StatesOptions"]),

  "## Sworm.Service",
  "`Sworm.Service<Self>()(id, options)` declares a sworm. It also takes the options of [`Process.make`](#processmake) from\n" +
  "`restart` to `snapshot`, as defaults for all its process types.",
  ofSwormService(),
  "`Sworm.singleton` and `Sworm.daemons` take these; `size` is for `daemons` only.",
  tableOf("src/Daemons.ts", ["DaemonsOptions", "DaemonOptions"]),

  "## Registrations",
  "`register`, `whereisOrRegister`, `registerAll`, `ensure` and `ensureAll` take these, and for this one process `restart`,\n" +
  "`restartLimit`, `startTimeout`, `mailboxCapacity`, `handoff`, `shutdownTimeout` and `idleTimeout` of\n" +
  "[`Process.make`](#processmake).",
  tableOf("src/Registry.ts", ["AdoptOptions"]),
  "`adopt` takes those two, and:",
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
  "`Gossip.layer`, `Postgres.layer` and `Etcd.layer` take these. The strict backends lack `maxTombs` and `onReturn`, since\n" +
  "a node that was away never runs what others have taken over; and `stopWithin` and `settleTimeout`, since they have no\n" +
  "sides of a split to stop or to merge.",
  tableOf("src/membership/options.ts", ["EngineOptions"]),

  "## Gossip",
  "`Gossip.layer` takes these, too.",
  tableOf("adapters/gossip/Options.ts", ["GossipOptions"]),
  "`Memory.layerNode` takes the options of gossip; `id`, `cluster` and `labels` as under [WebSockets](#websockets); and:",
  tableOf("adapters/memory/mod.ts", ["MemoryOptions"]),

  "## Strict backends",
  'PostgreSQL and etcd take the options of [every backend](#every-backend), and these. "The store" is the backend\'s\n' +
  "database here.",
  tableOf("src/membership/strict/options.ts", ["StoreOptions"]),

  "## PostgreSQL",
  "`Postgres.layer` takes the options of the [strict backends](#strict-backends), and these. `layerClient` takes neither `url`\n" +
  "nor `ssl`. Clusters with different `prefix` can share the tables; with different `tablePrefix` they don't wait for each\n" +
  "other.",
  tableOf("adapters/postgres/Options.ts", ["PostgresServerOptions", "StoreClientOptions"]),
  "`Postgres.layerSqlClient` takes `url`, `ssl` and:",
  tableOf("adapters/postgres/Options.ts", ["SqlClientOptions"]),
  "`ssl` as an object has these fields. Certificates and keys are texts in the format PEM.",
  tableOf("adapters/postgres/Options.ts", ["PostgresSsl"]),

  "## Etcd",
  "`Etcd.layer` takes the options of the [strict backends](#strict-backends), those of the client, and these.",
  tableOf("adapters/etcd/Options.ts", ["BackendOptions", "EtcdBackendOptions"]),
  "The client, also by itself as `Etcd.layerEtcdClient`:",
  tableOf("adapters/etcd/client.ts", ["EtcdOptions", "EtcdLimits"]),
  "`tls` has these fields:",
  tableOf("adapters/internal/httpClient/fetch.ts", ["TlsOptions"]),

  "## WebSockets",
  "`WebSocketTransport.layer` makes a node.",
  joined(tableOf("src/Node.ts", ["NodeOptions"], ["host"]), tableOf("adapters/websocket/mod.ts", ["WebSocketOptions"])),
  "`tls` has these fields. `tlsFiles` takes the same, with paths for `cert`, `key` and `ca`.",
  tableOf("adapters/websocket/tls.ts", ["Tls"]),
  "Each kind of `visitors` has these:",
  tableOf("adapters/websocket/visitors.ts", ["VisitorOptions"]),

  "## Discovery",
  "`Discover.dns` takes these; `dnsSrv` only `servers`, and `host` only `port`.",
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
  "`Sql.layer` takes the first two, and `Sql.layerSqlite` the third:",
  tableOf("adapters/sql/mod.ts", ["SqlOptions", "SqliteOptions"]),
  "`Sql.backup` takes:",
  tableOf("adapters/sql/backup.ts", ["BackupOptions"]),
  "`Snapshots.layerFileSystem` takes:",
  tableOf("adapters/snapshots/mod.ts", ["FileSystemOptions"]),

  "## Workflows",
  "`Workflows.layer` takes:",
  tableOf("adapters/workflow/mod.ts", ["WorkflowOptions"]),

  "## Web",
  "`Web.layer` takes the next two tables; `Web.layerAll` the first, and `Web.served` the second.",
  tableOf("adapters/web/layer.ts", ["PathOptions"]),
  tableOf("adapters/web/served.ts", ["ServedOptions", "NameOptions"]),
  "`Web.layerServer` takes:",
  tableOf("adapters/web/server.ts", ["ServerOptions"]),
  "`Remote.expose` takes:",
  tableOf("adapters/remote/exposed.ts", ["ExposeOptions"]),
  "`Remote.connect` and `Remote.client` take:",
  tableOf("adapters/remote/link.ts", ["ConnectOptions"]),
  "`Remote.client` has its own form of `headers`. Its calls take a `signal`, and views a pace:",
  joined(
    tableOf("adapters/remote/promises.ts", ["PromiseClientOptions", "PromiseCallOptions"]),
    tableOf("adapters/remote/promising.ts", ["AbortOptions"]),
    tableOf("adapters/remote/clients.ts", ["PaceOptions"])
  ),

  "## Observe",
  "`Observe.layer` takes:",
  tableOf("adapters/observe/server.ts", ["ServeOptions"])
]
