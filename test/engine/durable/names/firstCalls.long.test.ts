// Nightly only.
// On a strict backend, `ensure` on the home of a name acquires it during the look-up, and runs the first turn beside the claim.
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const TRIP_MS = 10
/** By then, several sweeps have looked for unused names. */
const SWEPT_MS = 5000

const protocol = [Rpc.make("Add", { success: Schema.Int })] as const
const Lamp = Process.make("Lamp", {
  args: { watts: Schema.Int },
  state: Schema.Int,
  idleTimeout: "10 seconds",
  protocol
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], durable: true }) {}

/** Two nodes, and a new name whose home is `b`. A test may replace the hooks, which run in `init` and in the handler. */
const open = async () => {
  const hooks = { init: Effect.void as Effect.Effect<unknown>, handler: Effect.void as Effect.Effect<unknown> }
  const code = {
    init: () => Effect.as(hooks.init, 0),
    handlers: {
      Add: (_: unknown, { state }: { readonly state: Ref.Ref<number> }) =>
        Effect.andThen(hooks.handler, Ref.updateAndGet(state, (n) => n + 1))
    }
  }
  const layer = Layer.provide(Lamps.layer, Lamps.toLayer(Lamp, code))
  const cluster = new EngineCluster({ service: Lamps, layer }, {
    database: true,
    strict: () => ({})
  })
  await cluster.form("a", "b")
  const add = (id: string, name: string, watts = 40) =>
    cluster.begin(id, (lamps) => lamps.ensure(Lamp, name, { watts }).Add())
  // The first process of a node also marks the store.
  await cluster.ended(add("b", cluster.nameAt("b", (n) => `warm-${n}`)))
  await cluster.until("it sleeps", () => cluster.names("a").length + cluster.names("b").length === 0)
  const { stores } = cluster.world
  stores.change({ delay: { minMs: TRIP_MS / 2, maxMs: TRIP_MS / 2 } })
  const name = cluster.nameAt("b", (n) => `lamp-${n}`)
  /** The requests about the name, grouped by the round trip in which they have reached their stores. */
  const trips: Array<Array<string>> = []
  let lastMs = -Infinity
  stores.observe(({ args, method }) => {
    const text = JSON.stringify(args)
    if (!text.includes(name)) return
    if (cluster.nowMs - lastMs >= TRIP_MS / 2) trips.push([])
    lastMs = cluster.nowMs
    trips.at(-1)!.push(text.includes("deleteRange") ? "free" : method)
    trips.at(-1)!.sort()
  })
  const asleep = async () => {
    await cluster.until("it sleeps", () => cluster.names("a").length + cluster.names("b").length === 0)
    await cluster.pass(SWEPT_MS)
    trips.length = 0
  }
  return { add, asleep, cluster, hooks, name, stores, trips }
}

describe("the first call through `ensure`, made on the new process's home node,", { timeout: TIMEOUT_MS }, () => {
  it("reserves the name while looking it up, and stores its turn in parallel with the registry entry", async () => {
    const { add, asleep, cluster, name, trips } = await open()
    assert.deepStrictEqual(await cluster.ended(add("b", name)), Exit.succeed(1))
    assert.deepStrictEqual(trips, [["lookUp", "txn"], ["commit"], ["commit", "txn"]])
    await asleep()
    assert.deepStrictEqual(await cluster.ended(add("b", name)), Exit.succeed(2))
    assert.deepStrictEqual(trips, [["lookUp", "txn"], ["commit", "txn"]])
  })

  it("keeps the name reserved during a slow look-up", async () => {
    const { add, cluster, name, stores, trips } = await open()
    for (const store of ["names", "snapshots"] as const) {
      stores.change({ delay: { minMs: 1200, maxMs: 1200 } }, { store })
    }
    const call = cluster.begin("b", (lamps) => lamps.ensure(Lamp, name, { watts: 40 }, { timeout: "1 minute" }).Add())
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(1))
    assert.deepStrictEqual(trips.flat().filter((method) => method === "txn" || method === "free"), ["txn", "txn"])
    assert.deepStrictEqual(await cluster.ended(add("a", name)), Exit.succeed(2))
  })

  it("gets its response only once the registry entry is stored as well", async () => {
    const { add, cluster, hooks, name, stores, trips } = await open()
    hooks.init = Effect.sync(() => stores.change({ away: "refusing" }, { store: "strict", node: "b" }))
    const call = add("b", name)
    await cluster.pass(50 * TRIP_MS)
    assert.lengthOf(trips.flat().filter((method) => method === "commit"), 2, "the life and the turn are stored")
    assert.isUndefined(call.exit)
    stores.heal()
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(1))
  })

  it("gets the response of its committed turn if the registration fails afterwards", async () => {
    const { add, cluster, hooks, name, stores } = await open()
    hooks.init = Effect.sync(() => stores.change({ away: "refusing" }, { store: "strict", node: "b" }))
    assert.deepStrictEqual(await cluster.ended(add("b", name)), Exit.succeed(1))
    assert.isEmpty(cluster.names("a"), "the claim was never stored")
    await cluster.until("b is gone", () => cluster.status("a", "b") !== "alive")
    assert.deepStrictEqual(await cluster.ended(add("a", name)), Exit.succeed(2))
  })

  it("can change the process's registration before the registry entry is stored", async () => {
    const { add, cluster, hooks, name, trips } = await open()
    const lamps = await cluster.get("b", Effect.succeed)
    hooks.handler = Effect.forkDetach(lamps.join("hall", name), { startImmediately: true })
    await cluster.ended(add("b", name))
    await cluster.pass(TRIP_MS / 2)
    assert.lengthOf(await cluster.get("b", (lamps) => lamps.running().members("hall")), 1, `after ${trips.join(" | ")}`)
  })

  it("is interrupted as soon as its caller leaves, before that caller's cleanup", async () => {
    const { cluster, hooks, name } = await open()
    const begun = Deferred.makeUnsafe<void>()
    hooks.handler = Effect.suspend(() => Deferred.doneUnsafe(begun, Exit.void) ? Effect.never : Effect.void)
    let cleanup: Exit.Exit<number, unknown> | undefined
    const left = cluster.begin("b", (lamps) => {
      const first = lamps.ensure(Lamp, name, { watts: 40 }, { timeout: "1 minute" }).Add()
      const cleanUp = Effect.map(Effect.exit(lamps.client(Lamp, name).Add()), (exit) => void (cleanup = exit))
      return Effect.raceFirst(Effect.ensuring(first, cleanUp), Effect.delay(Deferred.await(begun), 10 * TRIP_MS))
    })
    await cluster.ended(left)
    assert.deepStrictEqual(cleanup, Exit.succeed(1))
  })

  it("releases the reserved name if no process is registered after all", async () => {
    const { add, cluster, name, trips } = await open()
    assert.isTrue(Exit.isFailure(await cluster.ended(add("b", name, 0.5))))
    await cluster.pass(SWEPT_MS)
    assert.deepStrictEqual(trips, [["lookUp", "txn"], ["free"]])
  })

  it("releases a reserved name that turns out to be an alias, before the alias's process needs it", async () => {
    const { add, asleep, cluster, hooks, name, trips } = await open()
    for (const home of ["a", "b"]) {
      const [real, alias] = [cluster.nameAt(home, (n) => `real-${n}`), cluster.nameAt("b", (n) => `${name}${home}${n}`)]
      await cluster.ended(add(home, real))
      await cluster.get(home, (lamps) => lamps.alias(alias, real))
      await asleep()
      let turns = 0
      hooks.handler = Effect.sync(() => turns++)
      assert.deepStrictEqual(await cluster.ended(add("b", alias)), Exit.succeed(2))
      await cluster.pass(10 * TRIP_MS)
      assert.deepStrictEqual(trips.flat().filter((method) => method === "txn" || method === "free"), [
        "txn",
        "free",
        "txn"
      ])
      assert.deepStrictEqual([cluster.whereis("a", alias), turns], [home, 1])
    }
  })
})

it("a call by an alias doesn't disturb a concurrent wake of its process", async () => {
  const { add, asleep, cluster, hooks, name, stores } = await open()
  hooks.handler = Effect.sleep(20 * TRIP_MS)
  for (const home of ["b", "a"]) {
    const [real, alias] = [cluster.nameAt(home, (n) => `real-${n}`), cluster.nameAt("b", (n) => `${name}${home}${n}`)]
    await cluster.ended(add(home, real))
    await cluster.get(home, (lamps) => lamps.alias(alias, real))
    await asleep()
    // The alias is reserved until its look-up returns, so the store refuses the claim of the woken process.
    const byName = add(home, real)
    await cluster.pass(TRIP_MS / 4)
    for (const store of ["names", "snapshots"] as const) {
      if (home === "a") stores.change({ delay: { minMs: 5 * TRIP_MS, maxMs: 5 * TRIP_MS } }, { store, node: "b" })
    }
    const byAlias = add("b", alias)
    const responses = [await cluster.ended(byName), await cluster.ended(byAlias)]
    assert.sameDeepMembers(responses, [Exit.succeed(2), Exit.succeed(3)], `the home is ${home}`)
    assert.strictEqual(cluster.whereis("b", alias), home)
  }
}, TIMEOUT_MS)

it("a look-up that finds a process which has just started doesn't reserve its name again", async () => {
  const { cluster, hooks, name, trips } = await open()
  const lamps = await cluster.get("b", Effect.succeed)
  // The look-up reaches the store after the life has begun, and returns after the claim is written.
  const late = Effect.delay(lamps.client(Lamp, name).Add(), TRIP_MS / 2)
  hooks.init = Effect.forkDetach(late, { startImmediately: true })
  await cluster.get("b", (lamps) => lamps.register(name, Lamp, { watts: 40 }))
  await cluster.pass(10 * TRIP_MS)
  assert.deepStrictEqual(trips.flat().filter((method) => method === "txn" || method === "lookUp").sort(), [
    "lookUp",
    "lookUp",
    "txn",
    "txn"
  ])
}, TIMEOUT_MS)

it("a first call from another node reserves the name on its home during the lookup", async () => {
  const { add, cluster, name, trips } = await open()
  assert.deepStrictEqual(await cluster.ended(add("a", name)), Exit.succeed(1))
  assert.deepStrictEqual(trips, [["lookUp", "txn"], ["commit"], ["txn"], ["commit"]])
}, TIMEOUT_MS)

describe("looking up a name doesn't reserve it in the strict backend", { timeout: TIMEOUT_MS }, () => {
  it("for a call without `ensure`", async () => {
    const { cluster, name, trips } = await open()
    assert.isTrue(Exit.isFailure(await cluster.ask("b", (lamps) => lamps.client(Lamp, name).Add())))
    await cluster.pass(SWEPT_MS)
    assert.deepStrictEqual(trips, [["lookUp"]])
  })

  it("if the name is invalid", async () => {
    const { add, cluster, name, trips } = await open()
    const long = cluster.nameAt("b", (n) => `${name}-${n}`.padEnd(600))
    assert.isTrue(Exit.isFailure(await cluster.ended(add("b", long))))
    assert.notInclude(trips.flat(), "txn")
  })
})
