// Nightly only.
// Seeded histories of devices that connect, give up and reconnect, one socket at a time, while stores and links fail:
// - No `adopt` is refused because of a closed socket of its own node, and no closed socket answers.
// - Once all is quiet, each open socket answers on every node, with its metadata and group, and all other names are free.
import process from "node:process"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import type { Simulation } from "@sworm/sworm/testing"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { TIMEOUT_MS } from "../support.ts"
import { FORGETFUL, type GatewayOptions, type Gateways, socketOf, startGateways, who } from "./devices.ts"

const DEVICES = 8
const STORM_MS = 60_000
const QUIET_MS = 30_000
const SEEDS = Number(process.env["SWORM_SEEDS"] ?? 4)

const CONDITIONS: ReadonlyArray<Simulation.StoreCondition> = [
  { delay: { minMs: 100, maxMs: 2500 } },
  { delay: { minMs: 20, maxMs: 400 } },
  { lostAnswers: 0.4, failures: 0.1 },
  { away: "refusing" },
  { away: "silent" }
]

/** Steps that wait by yielding a condition. */
type Script<A = void> = Generator<() => boolean, A>

interface Holder {
  readonly label: string
  readonly socket: { readonly node: string; readonly hasJoined: boolean; readonly close: () => Effect.Effect<void> }
}

class History {
  /** What must have each name in the end. Names with an unknown outcome are missing. */
  readonly expected = new Map<string, Holder | "nobody">()
  readonly #cluster: Gateways
  readonly #random: () => number
  readonly #untilMs: number

  constructor(cluster: Gateways, seed: number) {
    this.#cluster = cluster
    this.#random = seededRandom(seed)
    this.#untilMs = cluster.nowMs + STORM_MS
  }

  async run(): Promise<void> {
    const devices = Array.from({ length: DEVICES }, (_, n) => this.#device(`device-${n}`, n))
    const waiting = new Map([this.#faults(), ...devices].map((script) => [script, (): boolean => true]))
    const limitMs = this.#untilMs + 3 * STORM_MS
    while (waiting.size > 0) {
      await this.#cluster.world.timeline.pass(limitMs, () => [...waiting.values()].some((isDue) => isDue()))
      assert.isBelow(this.#cluster.nowMs, limitMs, "every operation ends")
      for (const [script, isDue] of waiting) {
        const next = isDue() ? script.next() : undefined
        if (next?.done === true) waiting.delete(script)
        else if (next !== undefined) waiting.set(script, next.value)
      }
    }
  }

  #pick<A>(all: Iterable<A>): A {
    const list = [...all]
    return list[Math.floor(this.#random() * list.length)]!
  }

  /** A time of up to 16 seconds, in which each order of magnitude is as likely. */
  #anyMs(): number {
    return 2 ** (14 * this.#random())
  }

  *#sleep(millis: number): Script {
    let isDue = false
    this.#cluster.world.timeline.at(this.#cluster.nowMs + millis, () => void (isDue = true))
    yield () => isDue
  }

  *#await<A, E>(running: Simulation.Running<A, E>): Script<Exit.Exit<A, E>> {
    yield () => running.exit !== undefined
    assert.isFalse(Exit.hasDies(running.exit!), String(running.exit))
    return running.exit!
  }

  *#faults(): Script {
    const { ids, world: { network, stores } } = this.#cluster
    while (this.#cluster.nowMs < this.#untilMs) {
      yield* this.#sleep(this.#anyMs() / 4)
      const node = this.#pick(ids)
      if (this.#random() < 0.4) network.partition([node], [...ids].filter((id) => id !== node))
      if (this.#random() < 0.8) stores.change(this.#pick(CONDITIONS), this.#pick([{}, { node }]))
      yield* this.#sleep(25_000 * this.#random())
      network.heal()
      stores.heal()
    }
  }

  /** Even devices stay with one node. Each stops at a time of its own: with an open socket, or without one. */
  *#device(name: string, number: number): Script {
    const cluster = this.#cluster
    const nodes = number % 2 === 0 ? [this.#pick(cluster.ids)] : cluster.ids
    const lastMs = this.#untilMs - STORM_MS * this.#random()
    const fate = this.#pick(["open", "open", "closed", "closed"])
    for (let count = 0, isLast = false; !isLast; count++) {
      const [node, label] = [this.#pick(nodes), `socket ${count} of ${name}`]
      const { close, open } = socketOf(name, label)
      const patienceMs = this.#pick([this.#anyMs(), Infinity])
      const opened = yield* this.#await(cluster.begin(node, (devices) => Effect.timeout(open(devices), patienceMs)))
      const error = Option.getOrUndefined(Exit.findErrorOption(opened))
      assert.isFalse(error?._tag === "NameTaken" && error.ref.node === node, `${label} is refused by its own node`)
      assert.notStrictEqual(error?._tag, "Unregistered", label)
      isLast = cluster.nowMs > lastMs
      // the scope of a failed `adopt` stays open
      if (error !== undefined) {
        yield* this.#sleep(this.#anyMs() / 8)
        continue
      }
      const answer = yield* this.#await(cluster.begin(node, who(name)))
      // The node may have lost its quorum since, and then begins no message.
      if (!/has lost the quorum/.test(String(answer))) assert.deepStrictEqual(answer, Exit.succeed(label))
      if (isLast && fate === "open") {
        const hasJoined = Exit.isSuccess(
          yield* this.#await(cluster.begin(node, (devices) => devices.join("online", name)))
        )
        return void this.expected.set(name, { label, socket: { node, hasJoined, close } })
      }
      yield* this.#sleep(this.#anyMs())
      const closing = cluster.begin(node, close)
      yield* this.#random() < 0.5 ? this.#await(closing) : this.#sleep(1)
    }
    this.expected.set(name, "nobody")
  }
}

const checkHolder = async (cluster: Gateways, name: string, { label, socket }: Holder): Promise<void> => {
  for (const id of cluster.ids) assert.strictEqual(await cluster.get(id, who(name)), label)
  const { groups, metadata } = Option.getOrThrow(await cluster.get("a", (devices) => devices.running().entry(name)))
  assert.strictEqual(metadata, label)
  if (socket.hasJoined) assert.deepStrictEqual(groups, ["online"], label)
  await cluster.get(socket.node, socket.close)
}

const checkHistory = async (options: GatewayOptions, seed: number): Promise<void> => {
  const cluster = await startGateways({ ...options, seed })
  const history = new History(cluster, seed)
  await history.run()
  await cluster.together()
  await cluster.pass(QUIET_MS)
  for (const [name, holder] of history.expected) {
    if (holder !== "nobody") await checkHolder(cluster, name, holder)
    if (holder === "nobody" || holder.socket !== undefined) await cluster.get("a", socketOf(name, "the next").open)
  }
}

describe.each<[string, GatewayOptions]>([
  ["a strict backend", { backend: "strict" }],
  ["one node of a strict backend", { backend: "strict", ids: ["a"] }],
  ["gossip", { backend: "gossip" }],
  ["gossip that soon forgets nodes", { backend: "gossip", settings: FORGETFUL }],
  ["one node of gossip", { backend: "gossip", ids: ["a"] }]
])("adopted names on %s", { timeout: TIMEOUT_MS }, (_, options) => {
  const seeds = Array.from({ length: SEEDS }, (_, n) => n + 1)
  it.each(seeds)("serve calls, and are freed when their scopes close: seed %i", (seed) => checkHistory(options, seed))
})
