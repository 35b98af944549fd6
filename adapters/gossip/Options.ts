/** Options of the gossip backend, with defaults and presets. Values may differ between nodes unless noted. */
import type { Duration } from "effect"
import { type EngineOptions, engineRules, millis, type ResolvedOptions } from "../../src/membership/options.ts"
import { atLeast, interval, type Rules, time } from "../../src/util/options/numericOptions.ts"
import { TIMINGS } from "../../src/util/time/defaultTimings.ts"
import type { SwimConfig } from "./swim/swim.ts"

/** The options of `Gossip.layer`. */
export interface GossipOptions extends EngineOptions {
  /**
   * The timing of failure detection. `"wan"` (default) lets a node stall for 4 s, and detects a silent node within 9 s and
   * a crashed one within milliseconds. `"lan"` is three times faster. `"local"` is four times faster than that, for one
   * machine and for tests.
   */
  readonly preset?: Preset | undefined
  /**
   * How often this node tries to reconnect to seeds and dead nodes, so that the sides of a healed network partition
   * find each other.
   *
   * Nodes that died recently are retried more often: at first every 450 ms (with `"wan"`), and later at intervals of
   * one twentieth of the time since their death. Default 10 seconds.
   */
  readonly redialInterval?: Duration.Input | undefined
  /**
   * How many nodes, including this one, must be present to form a new cluster.
   *
   * On every node, set this to the number of nodes that start together, so that they form one cluster instead of
   * several. With `"existing"`, this node never forms a cluster. A node that finds an existing cluster joins it
   * immediately. Unless this option is set, a node also waits until all of its listed peers have connected or
   * refused. Default 1.
   *
   * Only a refused connection and a name that doesn't exist show that no node is there. A timeout, a missing route, a
   * failing DNS server, a proxy that closes the connection, and a rejected secret or certificate all count as silence.
   */
  readonly expect?: number | "existing" | undefined
  /**
   * If a node finds no cluster, how long it waits for other nodes before it forms a new cluster. Default 200 ms.
   *
   * Without this option or an `expect` above 1, the node first waits for peers that time out, or for a discovery that fails:
   * for 12 seconds with the `"wan"` preset, and 4 with `"lan"`.
   *
   * With `"wan"`, the wait is 24 seconds if a peer connects but doesn't respond. Operations are held meanwhile, and
   * their timeouts start afterwards.
   */
  readonly formDelay?: Duration.Input | undefined
  /**
   * How long a node can be dead before the cluster evicts it and drops its data.
   *
   * An evicted node that returns has to rejoin. Should be the same on all nodes. Default 24 hours.
   */
  readonly forgetAfter?: Duration.Input | undefined
}

export const gossipRules: Rules<GossipOptions> = {
  ...engineRules,
  redialInterval: interval(),
  // The check `others >= NaN` is never true, so a node with `expect: NaN` would wait forever.
  expect: { ...atLeast(1), words: ["existing"] },
  formDelay: time(),
  forgetAfter: interval()
}

/** The timing of failure detection: for a local network, for links that stall, or for one machine. */
export type Preset = "lan" | "wan" | "local"

/** The options with defaults applied, and durations in milliseconds. */
export interface ResolvedGossipOptions extends ResolvedOptions {
  readonly swim: SwimConfig
  readonly redialIntervalMs: number
  /** The number of nodes that must be present to form a cluster. With `Infinity`, this node never forms a cluster. */
  readonly expect: number
  readonly formDelayMs: number
  /** See `Members.backstopMs`. The backstop is longer than the failure detector needs for its verdict. */
  readonly backstopMs: number
  /** Whether a starting node waits for silent peers until the backstop, before it forms a cluster of its own. */
  readonly awaitsSilentPeers: boolean
  /** Whether a starting node forms no cluster while one of its listed peers is silent. */
  readonly awaitsListedPeers: boolean
}

const lanTimings = {
  probeIntervalMs: 500,
  probeTimeoutMs: 300,
  indirectProbes: 3,
  suspicionMaxMs: 2000,
  suspicionMinMs: 1000,
  retransmit: 4
}

const scaledTimings = (factor: number): typeof lanTimings => ({
  ...lanTimings,
  probeIntervalMs: lanTimings.probeIntervalMs * factor,
  probeTimeoutMs: lanTimings.probeTimeoutMs * factor,
  suspicionMaxMs: lanTimings.suspicionMaxMs * factor,
  suspicionMinMs: lanTimings.suspicionMinMs * factor
})

/** The timings of failure detection for each preset. */
const presets: Readonly<Record<Preset, Omit<SwimConfig, "forgetAfterMs">>> = {
  lan: lanTimings,
  wan: scaledTimings(3),
  local: scaledTimings(0.25)
}

export const presetOf = ({ preset }: GossipOptions): Preset => preset ?? TIMINGS.preset

/** Returns the engine's options, with the defaults that depend on the preset. */
export const engineOptions = (options: GossipOptions): EngineOptions => ({
  ...options,
  stopWithin: options.stopWithin ?? 4 * presets[presetOf(options)].probeIntervalMs
})

export const resolveGossip = (options: GossipOptions, engine: ResolvedOptions): ResolvedGossipOptions => ({
  ...engine,
  swim: { ...presets[presetOf(options)], forgetAfterMs: millis(options.forgetAfter, "24 hours") },
  redialIntervalMs: millis(options.redialInterval, "10 seconds"),
  expect: options.expect === "existing" ? Infinity : options.expect ?? 1,
  formDelayMs: millis(options.formDelay, "200 millis"),
  backstopMs: 2 * presets[presetOf(options)].suspicionMaxMs,
  awaitsSilentPeers: options.formDelay === undefined && (options.expect ?? 1) === 1,
  awaitsListedPeers: options.formDelay === undefined && options.expect === undefined
})
