/** The options of the setup. */
import type { Duration, Effect, Redacted, Scope } from "effect"
import type { Discovery, Self } from "../../src/Discovery.ts"
import type { Source } from "../discovery/Source.ts"
import type { EtcdOptions } from "../etcd/mod.ts"
import type { GossipOptions } from "../gossip/mod.ts"
import type { ServeOptions } from "../observe/mod.ts"
import type { PostgresBackendOptions, PostgresPassword } from "../postgres/mod.ts"
import type { ImportOptions } from "../sql/mod.ts"
import type { WebSocketOptions } from "../websocket/mod.ts"

/** The setup's own options, and those that it passes on to the transport and the backend. */
export interface SetupOptions
  extends
    GossipOptions,
    ImportOptions,
    PostgresPassword,
    Omit<WebSocketOptions, "discovery" | "visitor">,
    Pick<
      PostgresBackendOptions,
      "evictOnSuspicion" | "maxKeptBytes" | "notify" | "pollInterval" | "requestTimeout" | "ssl"
    > {
  /**
   * Where state is stored: a SQLite file (`app.db`, `file:./app.db`, `sqlite:app.db`), a URL such as
   * `postgres://user:password@host/database`, or `":memory:"` for tests.
   *
   * Any other value is an error, including `undefined`.
   */
  readonly database: string | Redacted.Redacted | undefined
  /**
   * The nodes that form a gossip cluster, as a list of addresses or a source from `@sworm/sworm/discovery`.
   *
   * With a SQLite file, all nodes must run on this machine. A cluster on PostgreSQL needs no peers. Default: with a
   * file, the nodes of `sworm run`; otherwise none.
   */
  readonly peers?:
    | ReadonlyArray<string>
    | Source
    | Discovery
    | Effect.Effect<Source | Discovery, never, Scope.Scope | Self>
    | undefined
  /**
   * Selects etcd as the backend. Pass its endpoints, or the options of `Etcd.layerEtcdClient`.
   *
   * State is still stored in `database`. Default: none.
   */
  readonly etcd?: ReadonlyArray<string> | EtcdOptions | undefined
  /**
   * The `host:port` on which this node listens for other nodes. Default `127.0.0.1:4100` with `peers`, otherwise a free
   * port on `127.0.0.1`.
   */
  readonly listen?: string | undefined
  /** The address at which other nodes reach this one. Default: `listen`, or the host's name. */
  readonly advertise?: string | undefined
  /**
   * The secret of the cluster, of at least 16 characters and the same on all nodes. Required unless the node listens on
   * loopback.
   */
  readonly secret?: WebSocketOptions["secret"]
  /**
   * Encrypts the connections between nodes, as for `WebSocketTransport.layer`. A node that listens beyond loopback needs
   * either TLS or `false`.
   */
  readonly tls?: WebSocketOptions["tls"]
  /**
   * Serves the dashboard, metrics and health checks. Pass `true`, an address, or the options of `Observe.layer`.
   *
   * The corresponding environment variable is `SWORM_OBSERVE`. Default `false`.
   */
  readonly observe?: boolean | string | ServeOptions | undefined
  /** The id of this node. Default: a random one. */
  readonly id?: string | undefined
  /** The schema of all tables in PostgreSQL. Default: that of the `search_path`, usually `public`. */
  readonly schema?: string | undefined
  /** The timeout of calls that don't set their own `timeout`. Default 20 seconds, which outlasts a failover. */
  readonly callTimeout?: Duration.Input | undefined
  /**
   * The duration of a node's lease on PostgreSQL or etcd.
   *
   * If you increase it, the defaults of `callTimeout` and `silenceTimeout` increase by the same amount. Default 10
   * seconds.
   */
  readonly leaseTtl?: Duration.Input | undefined
  /** How long a connection between nodes can be silent before the node reconnects. Default 12 seconds. */
  readonly silenceTimeout?: Duration.Input | undefined
  /** The timing of failure detection on gossip. Default `"wan"`. */
  readonly preset?: GossipOptions["preset"]
}

/** The options of `Setup.layerWithoutDatabase`: all those of `Setup.layer` that do not concern a database. */
export type ClusterOptions = Omit<
  SetupOptions,
  keyof ImportOptions | keyof PostgresPassword | "database" | "notify" | "pollInterval" | "schema" | "ssl"
>

/** The options of `Setup.start`. */
export interface SetupStartOptions extends SetupOptions {
  /**
   * Whether SIGTERM, SIGINT and a closed terminal shut the node down. With `true`, they do so even if your program has
   * its own listener for the signal, which then has to exit. On Node and Deno, SIGHUP without a terminal also shuts the node down,
   * but never if your program listens for it. Default: only if your program has no such listener.
   */
  readonly signals?: boolean | undefined
}

/** The options of `Setup.startWithoutDatabase`. */
export type ClusterStartOptions = ClusterOptions & Pick<SetupStartOptions, "signals">
