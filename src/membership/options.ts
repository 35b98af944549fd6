/** Options of the engine, with their defaults. Values may differ between nodes unless noted. */
import { Duration } from "effect"
import { always, atLeast, interval, type Rules, time, timer, unlessNaN } from "../util/numericOptions.ts"

/** Options that every backend has. */
export interface EngineOptions {
  /** How long this node's calls wait for their responses, unless they have a `timeout`. Default 5 seconds. */
  readonly callTimeout?: Duration.Input | undefined
  /**
   * How long a leaving node may take to hand over its processes. Those that remain start elsewhere from their snapshots
   * or args. Default: 20 seconds in total, or 10 without progress. Give a node 10 seconds more than that before you
   * kill it.
   */
  readonly shutdownTimeout?: Duration.Input | undefined
  /** How long each step of a move may take before the move is undone. Default 10 seconds. */
  readonly handoffTimeout?: Duration.Input | undefined
  /**
   * How many processes move away from this node at a time. More is faster, but delays more callers.
   * A node that leaves uses at least 64. Default 64.
   */
  readonly concurrentMoves?: number | undefined
  /**
   * The largest state that can move or be merged, encoded, in bytes. With a larger one the move fails with
   * `HandoffError`, and the process carries on where it is. Should be the same on all nodes. Default 16 MiB.
   *
   * A state that doesn't fit into a frame is sent in chunks, of which a node buffers up to twice this size for each peer.
   */
  readonly maxStateBytes?: number | undefined
  /**
   * How many moves of redistribution this node starts per second. A lower limit spreads the work over time; processes
   * keep running where they are until they move. It does not apply to leaving, `move` and `drain`. Default: no limit.
   */
  readonly movesPerSecond?: number | undefined
  /**
   * How long redistribution leaves a process alone after it has started or arrived. This keeps processes from moving
   * twice in a row, but a new node gets its share later. Default: 0.
   */
  readonly minResidence?: Duration.Input | undefined
  /**
   * How long redistribution waits after members have changed. A node that joins and leaves again within this time
   * attracts no processes. Default 50 ms.
   */
  readonly redistributeAfter?: Duration.Input | undefined
  /**
   * Starts the node cordoned: it gets no processes until `Handoff.uncordon`, for example while it loads data. Default
   * `false`.
   */
  readonly cordoned?: boolean | undefined
  /** How often this node compares its copy of the registry with a peer's. Default 1 second. */
  readonly syncInterval?: Duration.Input | undefined
  /**
   * How long the copy that ends after a split tries to hand its state to the one that stays. Then it ends without that, and
   * the event `StateLost` reports it. Default 60 seconds.
   *
   * It can't hand it over without a connection, or if the state exceeds `maxStateBytes`.
   */
  readonly settleTimeout?: Duration.Input | undefined
  /**
   * How many ended names the cluster remembers while a node is dead, so that the node can't bring them back when it
   * returns. Each takes about 800 bytes on every node. Should be the same on all nodes. Default 100,000. Beyond it, the
   * cluster forgets the node that has been dead the longest, and reports `Forgotten`.
   */
  readonly maxTombs?: number | undefined
  /**
   * What happens to the processes of a node that returns after it was forgotten. `"register"` (default) registers them
   * again; `"stop"` stops them. With `"register"`, processes that were unregistered in the meantime run again, too. If
   * another process has the name by now, the returning one is always stopped, and its state is lost.
   */
  readonly onReturn?: "register" | "stop" | undefined
  /**
   * How long the end of a name is remembered at least; it is also remembered until every node knows. Default 5 minutes.
   * Must exceed the longest `startTimeout`, so that a late retry of a registration that has ended is recognised.
   */
  readonly tombAge?: Duration.Input | undefined
  /**
   * How long the side of a split that has to stop goes on after its last contact with enough nodes. A higher value
   * tolerates longer stalls; a lower one moves names sooner. Must be the same on all nodes. Default 2 seconds. Applies
   * if a placement decides which side goes on (`quorum`, `keepMajority`, `keepOldest`, `downAll`).
   *
   * The names of a dead node start elsewhere after 1.25 times this time. With gossip the default is 4 probe intervals,
   * which are 2 seconds with the preset `"lan"`.
   */
  readonly stopWithin?: Duration.Input | undefined
  /**
   * How much memory a node uses for snapshots of other nodes, in bytes. Beyond that it refuses them, and other nodes
   * are asked to keep them. Default 256 MiB.
   */
  readonly snapshotBytes?: number | undefined
  /**
   * How much memory the program may take, in bytes, as `sworm top` shows it. Above that the node starts no more
   * processes and takes none over from others: `register` goes to other nodes, or fails with `TooManyProcesses`.
   * Default: 95 % of what the machine or container allows. Set it where the runtime sets no limit, as on Bun. The node
   * also stops at 85 % of the heap that Node or Deno allow (`--max-old-space-size`); `Infinity`: at neither. Needs
   * `Setup`, or a transport over sockets.
   */
  readonly maxMemoryBytes?: number | undefined
  /** For how long after a change of members a new registrar checks with its predecessor. Default 2 seconds. */
  readonly joinGrace?: Duration.Input | undefined
}

/** Rejects values with which a leaving node, or a superseded copy, would lose its state. */
export const engineRules: Rules<EngineOptions> = {
  callTimeout: timer(),
  shutdownTimeout: time(always),
  handoffTimeout: interval(always),
  concurrentMoves: atLeast(1, Number.isNaN),
  maxStateBytes: atLeast(1, unlessNaN),
  movesPerSecond: atLeast(0),
  minResidence: time(),
  redistributeAfter: time(),
  syncInterval: interval(),
  settleTimeout: time(always),
  maxTombs: atLeast(0),
  tombAge: time(),
  stopWithin: interval(),
  snapshotBytes: atLeast(0),
  maxMemoryBytes: atLeast(1),
  joinGrace: time()
}

/** Resolved options, in milliseconds. */
export interface ResolvedOptions {
  readonly shutdownTimeoutMs: number
  /** A leaving node gives up earlier if nothing has moved for this long. */
  readonly standstillMs: number
  readonly handoffTimeoutMs: number
  readonly concurrentMoves: number
  readonly maxStateBytes: number
  readonly movesPerSecond: number
  readonly minResidenceMs: number
  readonly redistributeAfterMs: number
  readonly cordoned: boolean
  readonly syncIntervalMs: number
  readonly joinGraceMs: number
  readonly tombAgeMs: number
  readonly maxTombs: number
  readonly stopWithinMs: number
  readonly settleTimeoutMs: number
  readonly snapshotBytes: number
  readonly maxMemoryBytes: number | undefined
  readonly onReturn: "register" | "stop"
  /** Target size of replication frames. */
  readonly deltaBytes: number
}

export const millis = (input: Duration.Input | undefined, fallback: Duration.Input): number =>
  Duration.toMillis(Duration.fromInputUnsafe(input ?? fallback))

export const resolveOptions = (options: EngineOptions, maxFrameBytes: number): ResolvedOptions => ({
  shutdownTimeoutMs: millis(options.shutdownTimeout, "20 seconds"),
  standstillMs: millis(options.shutdownTimeout, "10 seconds"),
  handoffTimeoutMs: millis(options.handoffTimeout, "10 seconds"),
  concurrentMoves: options.concurrentMoves ?? 64,
  maxStateBytes: options.maxStateBytes ?? 16 * 1024 * 1024,
  movesPerSecond: options.movesPerSecond ?? Infinity,
  minResidenceMs: millis(options.minResidence, 0),
  redistributeAfterMs: millis(options.redistributeAfter, 50),
  cordoned: options.cordoned ?? false,
  syncIntervalMs: millis(options.syncInterval, "1 second"),
  joinGraceMs: millis(options.joinGrace, "2 seconds"),
  onReturn: options.onReturn ?? "register",
  settleTimeoutMs: millis(options.settleTimeout, "60 seconds"),
  stopWithinMs: millis(options.stopWithin, "2 seconds"),
  snapshotBytes: options.snapshotBytes ?? 256 * 1024 * 1024,
  maxMemoryBytes: options.maxMemoryBytes,
  tombAgeMs: millis(options.tombAge, "5 minutes"),
  maxTombs: options.maxTombs ?? 100_000,
  deltaBytes: Math.min(256 * 1024, maxFrameBytes >>> 2)
})
