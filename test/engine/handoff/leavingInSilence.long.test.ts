// Nightly only.
// A node is closed at each step of a redistribution, while its peer or its store has stopped answering. The last steps of a move
// can't be interrupted, so their time limits must hold while the node closes.
import { assert, describe, it } from "@effect/vitest"
import { Layer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { counter, counting } from "../../support/counter.ts"
import { TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Kept = Process.make("Kept", { ...counter, snapshot: "eachCall" })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Kept], durable: true }) {}
const app = { service: Counters, layer: Layer.provide(Counters.layer, Counters.toLayer(Kept, counting)) }

const NAMES = ["one", "two", "three", "four"]
const SHUTDOWN_MS = 1000
/** The time before SIGKILL that docs/upgrading.md asks for. */
const ALLOWED_MS = SHUTDOWN_MS + 10_000
/** A node exceeds it while it waits for a silent store to take its last writes, as docs/upgrading.md says. */
const LAST_WRITES_MS = { gossip: 2000, strict: 8000 }
const STEP_MS = 2

type Silent = "peer" | "store" | "peer and store"

/** Closes a node this long after the first move from "a" to "b" has begun; returns whether that move was over. */
const closeAfter = async (afterMs: number, id: string, silent: Silent, isStrict: boolean): Promise<boolean> => {
  const cluster = new EngineCluster(app, {
    settings: { shutdownTimeout: SHUTDOWN_MS },
    strict: () => isStrict ? {} : undefined,
    database: true,
    weather: { delay: { minMs: 2, maxMs: 3 } }
  })
  const { network, stores, timeline } = cluster.world
  await cluster.form("a")
  for (const name of NAMES) await cluster.get("a", (counters) => counters.register(name, Kept, {}))
  cluster.start("b")
  await timeline.pass(cluster.nowMs + 60_000, () => cluster.running("a").length < NAMES.length)
  assert.isBelow(cluster.running("a").length, NAMES.length)
  await cluster.pass(afterMs)
  const isOver = cluster.running().length === NAMES.length

  if (silent !== "store") network.partition(["a"], ["b"])
  if (silent !== "peer") stores.change({ away: "silent" }, { node: id })
  const leaving = cluster.world.leave(id)!
  const awaitsLastWrites = isStrict ? silent !== "peer" : silent === "peer and store"
  const limitMs = ALLOWED_MS + (awaitsLastWrites ? LAST_WRITES_MS[isStrict ? "strict" : "gossip"] : 0)
  await cluster.until(`it has closed, ${afterMs} ms into the move`, () => leaving.exit !== undefined, limitMs)
  return isOver
}

describe.each([["a strict store", true], ["gossip", false]])("on %s", { timeout: TIMEOUT_MS }, (_, isStrict) => {
  it.each<[string, string, Silent]>([
    ["a source whose target is silent", "a", "peer"],
    ["a source whose store is silent", "a", "store"],
    ["a source that reaches nobody", "a", "peer and store"],
    ["a target whose source is silent", "b", "peer"],
    ["a target whose store is silent", "b", "store"],
    ["a target that reaches nobody", "b", "peer and store"]
  ])(
    "a node shuts down in time during a move although its peer or store doesn't respond (%s)",
    async (_, id, silent) => {
      let afterMs = 0
      while (!await closeAfter(afterMs, id, silent, isStrict)) afterMs += STEP_MS
      assert.isAbove(afterMs, 2 * STEP_MS, "the move has taken several steps")
    }
  )
})
