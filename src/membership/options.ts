/** The options of the engine, with their defaults. Values may differ between nodes unless noted otherwise. */
import { Duration } from "effect"
import { atLeast, interval, type Rules, time, timer } from "../util/options/numericOptions.ts"
import { TIMINGS } from "../util/time/defaultTimings.ts"

/** Options that every backend has. */
export interface EngineOptions {
  /**
   * The timeout of this node's calls, unless a call sets its own `timeout`. It grows with a longer `leaseTtl`. Default 20
   * seconds, which outlasts a failover.
   */
  readonly callTimeout?: Duration.Input | undefined
  /**
   * How long a leaving node can take to hand off its processes. Any remaining processes restart on other nodes from
   * their snapshots or args.
   *
   * Wait 10 seconds longer than this timeout before you kill a node. Default: 20 seconds in total, or 10 without
   * progress.
   *
   * A leaving node keeps offering its processes to full nodes until this timeout, and emits `StateLost` for each state
   * that no node has room for.
   */
  readonly shutdownTimeout?: Duration.Input | undefined
  /**
   * How long each step of a move can take before the move is rolled back. Default 10 seconds.
   *
   * A leaving node waits this long for a silent target before it tries another, so keep its `shutdownTimeout` above
   * this time.
   */
  readonly handoffTimeout?: Duration.Input | undefined
  /**
   * How many processes can move away from this node concurrently. A higher value finishes sooner, but delays more
   * callers at a time. A leaving node uses at least 64. Default 64.
   *
   * Of the options that slow down rebalancing, only this one applies to a drain. None of them applies to
   * `Handoff.move`.
   */
  readonly concurrentMoves?: number | undefined
  /**
   * The maximum encoded size in bytes of a state that is moved or merged.
   *
   * If the state is larger, the move fails with `HandoffError` and the process keeps running where it is. Should be the
   * same on all nodes. Default 16 MiB.
   *
   * A state that doesn't fit into one frame is sent in chunks. A node buffers up to twice this limit for each peer.
   *
   * If the node of a larger state is leaving, the process starts elsewhere from its last snapshot, or from its args if
   * there is no snapshot.
   */
  readonly maxStateBytes?: number | undefined
  /**
   * How many rebalancing moves this node starts per second. A lower limit spreads the work over time, and processes
   * keep running until they move.
   *
   * The limit does not apply to shutdown, `move` or `drain`. Default: no limit.
   */
  readonly movesPerSecond?: number | undefined
  /**
   * How long a process is exempt from rebalancing after it starts or moves. This prevents two moves in quick
   * succession, but a new node receives its share later. Default: 0.
   */
  readonly minResidence?: Duration.Input | undefined
  /**
   * The delay between a membership change and rebalancing. A node that joins and leaves within this time receives no
   * processes. Default 50 ms.
   */
  readonly redistributeAfter?: Duration.Input | undefined
  /**
   * Starts the node cordoned, so that it receives no processes until you call `Handoff.uncordon`.
   *
   * Use this if the node has to load data first. Default `false`.
   */
  readonly cordoned?: boolean | undefined
  /** How often this node compares its copy of the registry with a peer's. Default 1 second. */
  readonly syncInterval?: Duration.Input | undefined
  /**
   * After a network partition, how long the losing instance of a process tries to send its state to the surviving
   * instance. After this timeout the losing instance stops anyway, and Sworm emits `StateLost`. Default 60 seconds.
   *
   * The transfer fails if the nodes are not connected, or if the state exceeds `maxStateBytes`.
   */
  readonly settleTimeout?: Duration.Input | undefined
  /**
   * How many tombstones of deleted processes the cluster keeps while a node is dead. Tombstones prevent a returning
   * node from reviving those processes, and each takes about 800 bytes on every node. The limit doesn't apply without a
   * majority, or while a process waits for a state that only dead nodes may have.
   *
   * Above this limit, the cluster evicts the node that has been dead the longest, and emits `Forgotten`. Should be the
   * same on all nodes. Default 100,000.
   */
  readonly maxTombs?: number | undefined
  /**
   * What happens to the processes of a node that returns after its eviction. `"register"` (default) registers them
   * again, including those that were unregistered in the meantime. `"stop"` stops them. The option doesn't apply to a
   * sworm in memory that has lost its quorum, which always follows the other side.
   *
   * In both cases, a returning process whose name has been taken is stopped, and its state is lost.
   */
  readonly onReturn?: "register" | "stop" | undefined
  /**
   * The minimum time for which the tombstone of a deleted process is kept. A tombstone is also kept until every node
   * has received it. Must exceed the longest `startTimeout`, so that Sworm recognizes a late retry of a deleted
   * registration. Default 5 minutes.
   */
  readonly tombAge?: Duration.Input | undefined
  /**
   * How long the losing side of a network partition keeps running after its last contact with enough nodes.
   *
   * Applies to the default majority, and to the placements `quorum`, `keepMajority`, `keepOldest` and `downAll`. A higher
   * value tolerates longer stalls, and a lower value makes failover faster. Must be the same on all nodes. Default: 6
   * seconds on gossip.
   *
   * Without a proof of its death, the processes of a dead node fail over after 1.25 times this duration. The default is 4
   * probe intervals of the `preset`. On PostgreSQL and etcd, it is 2 seconds.
   */
  readonly stopWithin?: Duration.Input | undefined
  /**
   * Whether this node may vote as a _witness_ in the majority of a sworm that has fewer than three voting hosts. The sworm
   * then survives the loss of any one machine, but a lone host stops if it loses both of its witnesses.
   *
   * A witness has joined before the sworm's oldest host or at least ten minutes ago, has the same `stopWithin` as the hosts,
   * and shares no machine with another voter. Pass `false` for a node that often ends without a shutdown. Default `true`.
   */
  readonly witness?: boolean | undefined
  /**
   * How many bytes of memory this node uses for other nodes' snapshots.
   *
   * Above this limit, the node rejects snapshots that need more room, and they are sent to other nodes instead. If all
   * other hosts use 60% of their limits, `register` fails with `TooManyProcesses`. Default: half of the memory at which
   * the node is full (see `maxMemoryBytes`), or 256 MiB if the node knows no such limit.
   *
   * `register` also fails once the other hosts use 95% of the memory at which they are full. When no host has room, a
   * call that enlarges a state waits. Periodic snapshots, and those of a leaving node, also wait for room, and are lost
   * if the node stops meanwhile.
   */
  readonly snapshotBytes?: number | undefined
  /**
   * The program's memory limit in bytes, measured as in `sworm top`.
   *
   * Above this limit, the node neither starts nor takes over processes, so `register` uses other nodes or fails with
   * `TooManyProcesses`.
   *
   * The same happens at 85% of the heap limit of Node or Deno (`--max-old-space-size`). `Infinity` disables both
   * checks. Set this option if the runtime has no limit of its own, as on Bun. Requires `Setup` or a socket transport.
   * Default: 95% of the memory of the machine or container.
   *
   * At nine tenths of these thresholds, the node rejects new streams, followers of views and WebSockets of `Web.layer`
   * with `Overloaded`. It keeps serving the existing ones, and still responds to calls. While no node has room,
   * sleeping processes stay asleep, and their timers fire late.
   */
  readonly maxMemoryBytes?: number | undefined
  /**
   * For how long after a membership change a name's new registrar or home checks with the previous one.
   *
   * The registrar is the node that serializes the registrations of a name. Default 2 seconds.
   */
  readonly joinGrace?: Duration.Input | undefined
}

/** The valid ranges of the options. */
export const engineRules: Rules<EngineOptions> = {
  callTimeout: timer(),
  shutdownTimeout: time(),
  handoffTimeout: interval(),
  concurrentMoves: atLeast(1),
  maxStateBytes: atLeast(1),
  movesPerSecond: atLeast(0),
  minResidence: time(),
  redistributeAfter: time(),
  syncInterval: interval(),
  settleTimeout: time(),
  maxTombs: atLeast(0),
  tombAge: time(),
  stopWithin: interval(),
  snapshotBytes: atLeast(0),
  maxMemoryBytes: atLeast(1),
  joinGrace: time()
}

/** The engine's options with their defaults applied. Durations are in milliseconds. */
export interface ResolvedOptions {
  readonly shutdownTimeoutMs: number
  /** A leaving node stops handing off early if no process has moved for this long. */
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
  readonly witness: boolean
  readonly settleTimeoutMs: number
  readonly snapshotBytes: number | undefined
  readonly maxMemoryBytes: number | undefined
  readonly onReturn: "register" | "stop"
  /** The target size of replication frames. */
  readonly deltaBytes: number
}

export const millis = (input: Duration.Input | undefined, fallback: Duration.Input): number =>
  Duration.toMillis(Duration.fromInputUnsafe(input ?? fallback))

export const resolveOptions = (options: EngineOptions, maxFrameBytes: number): ResolvedOptions => ({
  shutdownTimeoutMs: millis(options.shutdownTimeout, TIMINGS.shutdownTimeout),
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
  witness: options.witness ?? true,
  settleTimeoutMs: millis(options.settleTimeout, "60 seconds"),
  stopWithinMs: millis(options.stopWithin, "2 seconds"),
  snapshotBytes: options.snapshotBytes,
  maxMemoryBytes: options.maxMemoryBytes,
  tombAgeMs: millis(options.tombAge, "5 minutes"),
  maxTombs: options.maxTombs ?? 100_000,
  deltaBytes: Math.min(256 * 1024, maxFrameBytes >>> 2)
})
