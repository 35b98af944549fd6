/** The options of the setup. */
import type { Duration, Effect, Redacted, Scope } from "effect"
import type { Discovery, Self } from "../../src/Discovery.ts"
import type { Source } from "../discovery/Source.ts"
import type { EtcdOptions } from "../etcd/mod.ts"
import type { GossipOptions } from "../gossip/mod.ts"
import type { ServeOptions } from "../observe/mod.ts"
import type { PostgresBackendOptions } from "../postgres/mod.ts"
import type { WebSocketOptions } from "../websocket/mod.ts"

/** The setup's own options, and those that it passes on to the transport and the backend. */
export interface SetupOptions extends
  GossipOptions,
  Omit<WebSocketOptions, "discovery" | "visitor">,
  Pick<
    PostgresBackendOptions,
    "evictOnSuspicion" | "maxKeptBytes" | "notify" | "pollInterval" | "requestTimeout" | "ssl"
  > {
  /**
   * A SQLite file (`app.db`, `file:./app.db`, `sqlite:app.db`), an address like `postgres://user:password@host/database`, or
   * `":memory:"` for tests. Anything else is an error, also `undefined`.
   */
  readonly database: string | Redacted.Redacted | undefined
  /**
   * The addresses of the nodes, or a source of `@sworm/sworm/discovery`: they form a cluster by gossip. With a file, all have to
   * be on this machine. PostgreSQL needs none. Default: with a file, the nodes of `sworm run`; otherwise none.
   */
  readonly peers?:
    | ReadonlyArray<string>
    | Source
    | Discovery
    | Effect.Effect<Source | Discovery, never, Scope.Scope | Self>
    | undefined
  /**
   * Makes etcd the backend: its endpoints, or the options of `Etcd.layerEtcdClient`. The states stay in `database`. Default:
   * none.
   */
  readonly etcd?: ReadonlyArray<string> | EtcdOptions | undefined
  /** Where this node listens for other nodes, `host:port`. Default `127.0.0.1:4100` with `peers`, otherwise a free port there. */
  readonly listen?: string | undefined
  /** The address at which other nodes reach this one. Default: `listen`, or the host's name. */
  readonly advertise?: string | undefined
  /** The secret of the cluster, the same on all nodes. Required unless the node listens on loopback. */
  readonly secret?: WebSocketOptions["secret"]
  /** Encrypts the connections between nodes, as for `WebSocketTransport.layer`. */
  readonly tls?: WebSocketOptions["tls"]
  /** Serves the dashboard, metrics and probes: `true`, an address, or the options of `Observe.layer`. Default `false`. */
  readonly observe?: boolean | string | ServeOptions | undefined
  /** The id of this node. Default: a random one. */
  readonly id?: string | undefined
  /** The schema of all tables in PostgreSQL. Default: that of the `search_path`, usually `public`. */
  readonly schema?: string | undefined
  /** How long calls wait, unless they have a `timeout`. Default 20 seconds, which outlasts a failover. */
  readonly callTimeout?: Duration.Input | undefined
  /**
   * The length of a node's lease on PostgreSQL or etcd. A longer one adds as much to the defaults of `callTimeout` and
   * `silenceTimeout`. Default 10 seconds.
   */
  readonly leaseTtl?: Duration.Input | undefined
  /** How long a connection between nodes may be silent before it is dialled again. Default 12 seconds. */
  readonly silenceTimeout?: Duration.Input | undefined
  /** The timing of failure detection on gossip. Default `"wan"`. */
  readonly preset?: GossipOptions["preset"]
}

/** The options of `Setup.layerWithoutDatabase`: all those of `Setup.layer` that do not concern a database. */
export type ClusterOptions = Omit<SetupOptions, "database" | "notify" | "pollInterval" | "schema" | "ssl">

/** The options of `Setup.start`. */
export interface SetupStartOptions extends SetupOptions {
  /** Whether SIGTERM and SIGINT close the node, and then end the program, unless it has listeners of its own. Default `false`. */
  readonly signals?: boolean | undefined
}
