/**
 * Makes a program from a seed. Each seed enables a random subset of the operations and options, so that rare
 * combinations are frequent within some seeds (Groce et al., "Swarm Testing", 2012).
 *
 * A program combines five dimensions: the _action_, such as a send or a deletion; its _place_, such as a handler, a
 * timer or a hook; its _duration_, which may be just below or above a timeout; the _options_; and the _setup_, which is
 * durable or not, on either kind of backend. Faults range from moves and deploys to kills, network partitions, lost
 * writes and full memory.
 *
 * A program has two faults at most. A fault is an operation, so it can strike in the middle of a handler. Most pairs of
 * faults overlap (`faultPlans.ts`): for example, a node leaves during an outage, or all nodes die in the `stop` hook of
 * a move. In a deploy, the new nodes start first.
 *
 * Most seeds have a _theme_ (`themes.ts`), which makes related operations and faults frequent, such as sends and
 * deletions. Some situations need more coincidences than even these scripts reach, such as a shutdown during a wake.
 * For 8% of the seeds, one of the outlines in `scenarios.ts` therefore takes the place of the random scripts.
 *
 * Old `Ref`s and full memory occur only in the _rare themes_, which 6% of the remaining seeds have. If the only node of
 * a program becomes full, that node also hosts a _crowd_ (`crowd.ts`): more sleeping processes with timers than a full
 * node may wake. The node must keep that limit, and fire all of these timers once it has room again.
 */
import type { Process } from "@sworm/sworm"
import { Dice } from "./dice.ts"
import { withFaults } from "./faultPlans.ts"
import * as P from "./program.ts"
import { scenarioOf, SCENARIOS } from "./scenarios.ts"
import { type OptionShares, RARE_THEMES, type Theme, THEMES } from "./themes.ts"
import { CALL_TIMEOUT_MS, CLOSE_MS, HANDOFF_MS, START_MS } from "./timings.ts"

type Kinds = ReadonlyArray<P.OperationKind>

// An operation that is listed several times is chosen more often.
const FLOW: Kinds = ["sleep", "sleep", "sleep", "timeout", "race", "both", "ensuring", "uninterruptible"]
const REQUESTS: Kinds = [...P.MESSAGES, "call", "call", "stream", "query", "unregister"]
const TIMERS: Kinds = [...P.TIMER_CHANGES, "after"]
const IN_PROCESS: Kinds = ["mark", "mark", "mark", "fork", "stop", ...P.ENTRY_READS, ...TIMERS, ...FLOW, ...REQUESTS]
const IN_TURN: Kinds = [
  ...IN_PROCESS,
  ...P.NAMING,
  ...P.ENTRY_WRITES,
  ...P.MARKS,
  "put",
  "send",
  "send",
  "fork",
  "relay",
  "fail",
  "die",
  "interrupt"
]

/** The operations that each place may use. */
const PLACES = {
  client: [
    ...REQUESTS,
    ...P.NAMING,
    ...P.OBSERVERS,
    "call",
    "call",
    "call",
    "call",
    "adopt",
    "adopt",
    "multicall",
    "multicall",
    "reset",
    "sleep",
    "sleep",
    "timeout",
    "both"
  ],
  turn: [...IN_TURN, "staleMark"],
  stream: [...IN_TURN, "emit", "emit", "emit", "emit", "commit"],
  read: ["fail", "die", "stop", ...P.ENTRY_READS, ...P.ENTRY_READS, ...TIMERS, ...FLOW, ...REQUESTS],
  middleware: ["sleep", "die", "call", "cast", "join"],
  acquire: ["sleep", "die", "cast", "join", "publish", ...TIMERS],
  init: ["sleep", "die", "resource", "cast", "join", "setMetadata", "publish", ...TIMERS],
  run: [...IN_PROCESS, ...P.NAMING, "commit", "commit", "resource", "die"],
  beginHandoff: ["sleep"],
  singleton: [...FLOW, "fork", "resource", "die"],
  relay: ["sleep", "sleep", "call"],
  release: ["sleep"],
  stop: ["mark", "mark", "sleep", "cast", "publish", "call", "join", ...TIMERS]
} satisfies Record<string, Kinds>

type Place = keyof typeof PLACES

const ALWAYS: Kinds = ["call", "mark", "emit"]
const NEED_STORED_TURNS: Kinds = [...P.ENTRY_WRITES, ...P.ENTRY_READS, "send", "query", "commit", "reset"]
const NEED_THEME: Kinds = ["staleMark"]
/** The end of a process erases the evidence of its changes, so fewer seeds have ends. */
const ENDS: Kinds = ["stop", "unregister", "reset"]

/** Durations on both sides of each timeout. The two shortest timeouts limit the most waits. */
const LONG_DURATIONS: ReadonlyArray<number> = [CLOSE_MS, CLOSE_MS, HANDOFF_MS, HANDOFF_MS, CALL_TIMEOUT_MS, START_MS]
  .flatMap((ms) => [0.9 * ms, 1.1 * ms].map(Math.round))

const STOP_REASONS: ReadonlyArray<Process.StopReason> = [
  "Moved",
  "Unregistered",
  "Crashed",
  "Ended",
  "Shutdown",
  "Superseded",
  "Idle",
  "Followed"
]

const SETUPS = [
  ...Array(4).fill({ backend: "alone", durable: true }),
  ...Array(5).fill({ backend: "strict", durable: true }),
  ...Array(2).fill({ backend: "gossip", durable: true }),
  ...Array(4).fill({ backend: "strict", durable: false }),
  ...Array(3).fill({ backend: "gossip", durable: false })
] as ReadonlyArray<Pick<P.Program, "backend" | "durable">>

const OPTIONS: Required<Omit<OptionShares, "keepAll">> = {
  restart: [0.15, "permanent", "temporary"],
  restartLimit: [0.2, { max: 0, within: 5000 }, { max: 1, within: 60_000 }],
  startTimeout: [0.05, 1000],
  mailboxCapacity: [0.05, 0, 2],
  handoff: [0.1, false],
  shutdownTimeout: [0.2, 50, 1.5 * HANDOFF_MS, "brutal", "infinite"],
  idleTimeout: [0.9, 30, 1000, 8000, P.NEVER_MS, P.NEVER_MS],
  setOn: [0.4, "sworm", "registration"],
  backoff: [0.1, 200, 2000],
  reentrant: [0.6, true],
  rememberKeys: [0.1, 1000],
  snapshot: [0.45, { every: "call", groupCommit: true }, { every: "call", groupCommit: true }, {
    every: "call",
    replicas: 1
  }, { every: 500 }],
  placement: [0.2, "quorum", "quorum", "keepMajority", "leastLoaded"],
  redistribution: [0.05, "passive"],
  maxChildren: [0.05, 3],
  maxResident: [0.05, 1],
  lease: [0.08, 2000, 10_000],
  ensure: [0.5, true],
  index: [0.3, true],
  eviction: [0.3, "proof", "suspicion"],
  helpersClose: [0.6, "first", "last"]
}

/** The share of seeds that have each hook. */
const HOOKS: ReadonlyArray<readonly [P.Hook["place"], number]> = [
  ["acquire", 0.25],
  ["init", 0.4],
  ["run", 0.5],
  ["beginHandoff", 0.15],
  ["stop", 0.2],
  ["stop", 0.2],
  ["singleton", 0.15]
]

const MAX_DEPTH = 5
/** The other clients leave this much time to the client that links the processes. */
const LINKED_MS = 8000
const THEME_SHARE = 0.6
const RARE_THEME_SHARE = 0.06
const SCENARIO_SHARE = 0.08
/** The share of the programs with a default majority that do without it. */
const KEEP_ALL_SHARE = 0.4

type Setup = Omit<P.Program, "hooks" | "clients">

const setupOf = (seed: number, theme: Theme, dice: Dice): Setup => {
  const { backend, durable } = dice.pick(SETUPS.filter((one) => one.durable === (theme.durable ?? one.durable)))
  const chosen = Object.entries({ ...OPTIONS, ...theme.options }).filter(([, [share]]) => dice.chance(share))
  const { eviction, index, placement, ...others }: P.Options = Object.fromEntries(
    chosen.map(([name, [, ...values]]) => [name, dice.pick<unknown>(values)])
  )
  const options = {
    ...others,
    ...index && durable && { index },
    ...eviction && backend === "strict" && { eviction },
    ...placement && backend !== "alone" && { placement }
  }
  const nodes = backend === "alone" ? 1 : placement === undefined ? dice.pick([2, 2, 3]) : 3
  // The names vary, so that their homes do.
  const names = [..."pqrstuvwxyz"].slice(dice.below(9)).slice(
    0,
    dice.pick([theme.minNames ?? 1, theme.minNames ?? 1, 2, 2, 3])
  )
  return { seed, backend, durable, nodes, storeMs: dice.pick([2, 2, 20, 100]), names, options }
}

/** Writes the scripts of one program. */
class ScriptWriter {
  /** Every script so far, at any depth. */
  readonly #scripts: Array<Array<P.Operation>> = []
  readonly #dice: Dice
  readonly #names: ReadonlyArray<string>
  readonly #enabled: ReadonlySet<P.OperationKind>
  readonly #theme: Theme
  readonly #durations: ReadonlyArray<number>
  readonly #selfShare: number
  readonly #timeoutShare: number
  /** The share of sleeps that last about as long as a timeout. */
  readonly #longShare: number
  /** Makes the finalizer of a hook's first resource die, in some programs. */
  readonly #releaseVariant: Pick<P.Operation, "variant">
  #budget = 0

  constructor(setup: Setup, theme: Theme, dice: Dice) {
    const share = dice.pick([0.08, 0.15, 0.3, 0.5])
    const shareOf = (kind: P.OperationKind): number =>
      kind === "sleep" ? 0.7 : P.isOneOf(kind, P.CONTROL_FLOW) ? 0.35 : ENDS.includes(kind) ? share / 2 : share
    const possible = [...new Set<P.OperationKind>(Object.values(PLACES).flat())]
      .filter((kind) => setup.durable || !NEED_STORED_TURNS.includes(kind))
    this.#dice = dice
    this.#names = setup.names
    this.#enabled = new Set([
      ...ALWAYS,
      ...possible.filter((kind) =>
        (!NEED_THEME.includes(kind) && dice.chance(shareOf(kind))) || theme.operations.includes(kind)
      )
    ])
    this.#theme = theme
    this.#releaseVariant = new Dice(`release ${setup.seed}`).chance(0.15) ? { variant: "dies" } : {}
    this.#longShare = dice.pick([0, 0, 0, 0, 0.15, 0.4])
    this.#selfShare = dice.pick([0.1, 0.35, 0.7])
    this.#timeoutShare = dice.pick([0, 0.25, 0.6])
    this.#durations = dice.pick([[0, 1, 5, 20], [0, 5, 50, 300], [0, 10, 100, 1200], [5, 100, 1200, 6000]])
  }

  duration(): number {
    return this.#dice.pick(this.#durations)
  }

  #sleepMs(share = this.#longShare): number {
    return this.#dice.chance(share) ? this.#dice.pick(LONG_DURATIONS) : this.duration()
  }

  #resource(finalizer: P.Script): P.Operation {
    return { kind: "resource", ...this.#releaseVariant, body: finalizer }
  }

  /** Writes code that holds a resource, and works until it is interrupted. It may resist that, and may clean up afterwards. */
  writeWorker(place: "run" | "singleton"): P.Script {
    const dice = this.#dice
    const slow = (): P.Script => [{ kind: "sleep", ms: this.#sleepMs(2 * this.#longShare) }]
    const resource: P.Script = dice.chance(0.6) ? [this.#resource(dice.chance(0.5) ? slow() : [])] : []
    const batch: P.Script = dice.chance(0.5) ? [{ kind: "uninterruptible", body: slow() }] : []
    const also = dice.chance(0.7) ? this.write(place === "run" ? "stop" : "release", 3) : []
    return [...resource, { kind: "ensuring", body: [...this.write(place, 4), ...batch, { kind: "wait" }], also }]
  }

  /** Writes a hook. Each `acquire` opens a resource. */
  writeHook(place: P.Hook["place"]): P.Script {
    if (place === "singleton" || (place === "run" && this.#dice.chance(0.5))) return this.writeWorker(place)
    const resource: P.Script = place === "acquire" ? [this.#resource(this.write("release", 1))] : []
    return [...resource, ...this.write(place, place === "beginHandoff" ? 1 : 8)]
  }

  /** Writes a client that prepares the others: it starts processes, and links them, joins a group or follows the view. */
  writePreparation(): P.Script {
    if (this.#theme.isLinked) {
      const starts = this.#names.map((target): P.Operation => ({ kind: "call", target, body: [{ kind: "mark" }] }))
      return [...starts, { kind: "link", key: this.#dice.below(2) }]
    }
    const target = this.#dice.pick(this.#names)
    const joins = this.#enabled.has("publish") || this.#enabled.has("multicall")
    const join: P.Script = joins ? [{ kind: "join", target, key: 0 }] : []
    const follow: P.Script = this.#dice.chance(0.2) ? [{ kind: "follow", target }] : []
    return [{ kind: "call", target, body: [{ kind: "mark" }] }, ...join, ...follow]
  }

  /** Writes a script of at most about `budget` operations, nested ones included. */
  write(place: Place, budget: number): Array<P.Operation> {
    this.#budget = budget
    return this.#script(place, 0)
  }

  /** Inserts operations at a random position of a random script. */
  insert(...operations: P.Script): void {
    const script = this.#dice.pick(this.#scripts)
    script.splice(this.#dice.below(script.length + 1), 0, ...operations)
  }

  #script(place: Place, depth: number): Array<P.Operation> {
    const enabled = PLACES[place].filter((kind) => this.#enabled.has(kind)) as Kinds
    const favourites = enabled.filter((kind) => this.#theme.operations.includes(kind))
    const kinds = [...enabled, ...favourites, ...favourites]
    const script: Array<P.Operation> = []
    for (let left = this.#dice.below(5) + (depth > 2 ? 0 : 1); left > 0 && kinds.length > 0; left--) {
      const hasRoom = this.#budget-- > 0 && depth < MAX_DEPTH
      const kind = hasRoom ? this.#dice.pick(kinds) : kinds.includes("mark") ? "mark" : "sleep"
      script.push({ kind, ...this.#argumentsOf(kind, place, (inner = place) => this.#script(inner, depth + 1)) })
      if (this.#budget < 0) break
    }
    this.#scripts.push(script)
    return script
  }

  #argumentsOf(kind: P.OperationKind, place: Place, nested: (place?: Place) => P.Script): Partial<P.Operation> {
    const dice = this.#dice
    const target = place !== "client" && place !== "relay" && dice.chance(this.#selfShare)
      ? "self"
      : dice.pick(this.#names)
    const timeout = dice.chance(this.#timeoutShare) ? { ms: 1 + this.duration() } : {}
    const key = dice.pick([0, 0, 1])
    switch (kind) {
      case "call":
      case "uninterruptibleCall":
        return { target, ...timeout, body: nested("turn") }
      case "keyedCall":
        return { target, key, ...timeout, body: nested("turn") }
      case "guardedCall":
        return { target, ...timeout, body: nested("turn"), also: nested("middleware") }
      case "read":
        return { target, ...timeout, body: nested("read") }
      case "cast":
        return { target, body: nested("turn") }
      case "publish":
      case "multicall":
        return { key, body: nested("turn") }
      case "relay":
        return { body: nested("relay") }
      case "resource":
        return { body: nested("release") }
      case "send":
        return { target, ...dice.chance(0.4) && { variant: "start" }, body: nested("turn"), also: nested("turn") }
      case "stream": {
        const reader = { count: dice.pick([1, 2, 99, 99]), ms: dice.pick([0, this.duration()]) }
        const finalizer = dice.chance(0.3) && { also: nested("stop") }
        return { target, variant: dice.pick(["pull", "push"]), ...reader, body: nested("stream"), ...finalizer }
      }
      case "commit":
        return { ...timeout, body: nested("turn") }
      case "follow":
        return { target, ...dice.chance(0.5) && { ms: 3000 + this.duration() } }
      case "monitor":
        return { target: dice.pick([target, target, `${target}${key}`, P.ADOPTED]) }
      case "adopt":
        return { target: P.ADOPTED, ms: this.duration(), ...dice.chance(0.6) && { variant: "replace" } }
      case "put":
      case "remove":
      case "get":
        return { key: dice.pick(P.ENTRY_KEYS) }
      case "removeRange":
        return { key: dice.pick(P.ENTRY_KEYS), count: dice.pick([1, 2, 4]) }
      case "after":
      case "every":
        // A process can sleep until a timer that is due in more than 30 seconds.
        return {
          key,
          ms: (kind === "every" ? 10 : 0) +
            (dice.chance(this.#theme.hasLongTimers ? 0.7 : 0.1)
              ? dice.pick([35_000, 35_000, 90_000])
              : this.duration()),
          body: nested("turn")
        }
      case "cron":
        return { key, ms: dice.pick([1000, 5000]), body: nested("turn") }
      case "cancel":
      case "putMeta":
      case "link":
        return { key }
      case "join":
      case "leave":
      case "alias":
      case "unalias":
        return { target, key }
      case "setMetadata":
      case "unlink":
      case "renew":
      case "inspect":
      case "unregister":
      case "reset":
        return { target }
      case "sleep":
        return { ms: this.#sleepMs() }
      case "timeout":
        return { ms: this.duration(), body: nested() }
      case "race":
      case "both":
      case "ensuring":
        return { body: nested(), also: nested() }
      case "uninterruptible":
        return { body: nested() }
      case "fork":
        return {
          variant: dice.pick(["scoped", "scoped", "child", "detached"]),
          body: nested(place === "singleton" ? place : dice.pick([place, "run"]))
        }
      case "die":
      case "interrupt":
        return { count: dice.pick([1, 1, 2]) }
      default:
        return {}
    }
  }
}

const themeOf = (seed: number, dice: Dice): Theme => {
  // The choice of a rare theme has its own dice, so that a new one doesn't change the programs of the other seeds.
  const rareDice = new Dice(`rare ${seed}`)
  if (rareDice.chance(RARE_THEME_SHARE)) return rareDice.pick(Object.values(RARE_THEMES))
  return dice.chance(THEME_SHARE) ? dice.pick(Object.values(THEMES)) : { operations: [], faults: [] }
}

const programOf = (seed: number): P.Program => {
  // The choice of a scenario has its own dice, so that a new scenario doesn't change the programs of the other seeds.
  const scenarioDice = new Dice(`scenario ${seed}`)
  if (scenarioDice.chance(SCENARIO_SHARE)) return scenarioOf(scenarioDice.pick(Object.values(SCENARIOS)), seed)
  const dice = new Dice(seed)
  const theme = themeOf(seed, dice)
  const setup = P.withOptionsOfKind(setupOf(seed, theme, dice))
  const writer = new ScriptWriter(setup, theme, dice)
  const hasService = dice.chance(0.12)
  const hooks = HOOKS.flatMap(([place, share]): ReadonlyArray<P.Hook> => {
    if (place === "run" && theme.hasWorker) return [{ place, times: 4, body: writer.writeWorker(place) }]
    if (place === "run" && hasService) return [{ place, times: 1000, body: [{ kind: "poll" }] }]
    // The answer of `beginHandoff` would override `handoff: false`.
    if (!dice.chance(share) || (place === "beginHandoff" && setup.options.handoff === false)) return []
    const reason = place === "stop" && dice.chance(0.5) && { reason: dice.pick(STOP_REASONS) }
    // Such a hook acts only in a restart, a wake or a move.
    const skips = (place === "acquire" || place === "init") && dice.chance(0.3) && { skips: 1 }
    return [{ place, ...reason, ...skips, times: dice.pick([1, 2, 4]), body: writer.writeHook(place) }]
  })
  const preparing: ReadonlyArray<P.Client> = dice.chance(0.8)
    ? [{ node: dice.below(setup.nodes), atMs: 0, body: writer.writePreparation() }]
    : []
  const clients = Array.from({ length: dice.pick([2, 3, 5, 8]) }, (): P.Client => ({
    node: dice.below(setup.nodes),
    // The processes may be asleep when a late client begins, and a long fault may be in progress.
    atMs: (theme.isLinked ? LINKED_MS : 0) +
      dice.pick([0, writer.duration(), 3 * writer.duration(), 1500, 1500, dice.pick([5000, 12_000])]),
    body: writer.write("client", dice.pick([8, 15, 30]))
  }))
  return withFaults({ ...setup, hooks, clients: [...preparing, ...clients] }, theme, writer, dice)
}

export const generate = (seed: number): P.Program => {
  const program = programOf(seed)
  return new Dice(`sides ${seed}`).chance(KEEP_ALL_SHARE) ? P.withKeepAll(program) : program
}
