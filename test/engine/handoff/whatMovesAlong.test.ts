// Data that moves with a process besides its state: waiting messages, and responses to earlier calls (PROTOCOL R6, H21).
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { Placement } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const townOf = (stage = new Stage()): Town<Things> => new Town(thingsOf(stage, { redistribution: "passive" }))

it("[R6] casts that wait when their process moves are handled on the new node, once each and in order", async () => {
  const stage = new Stage()
  const town = townOf(stage)
  await town.form("a", "b")
  await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  const passing = town.begin("b", (things) => things.client(Thing, "one@a").Pass({ door: "door", then: "nothing" }))
  await town.until("it waits", () => stage.count("at door") === 1)
  for (let i = 0; i < 5; i++) await town.get("a", (things) => things.cast(Thing, "one@a", "Add", { by: 1 }))
  const moving = town.moving("one@a", "b", "a")
  await town.pass(100)
  Effect.runSync(stage.open("door"))
  assert.isTrue(Exit.isSuccess(await town.ended(moving)))
  await town.ended(passing)
  await town.until("it is there", () => town.running().join() === "one@a on b")
  assert.strictEqual(await town.get("b", (things) => things.client(Thing, "one@a").Get()), 5)
}, TIMEOUT_MS)

it(
  "[R6] [H21] a call that was answered before a move is answered again on the new node, and not executed again",
  async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    await town.get("c", (things) => things.register("one@a", Thing, { start: 0 }))
    await town.until("all know it", () => ["b", "c"].every((id) => town.whereis(id, "one@a") === "a"))
    // both links to c are cut, so the response can't take a detour
    for (const from of ["a", "b"]) town.world.network.cut(from, "c")
    const calling = town.begin("c", (things) => things.client(Thing, "one@a", { timeout: "20 seconds" }).Add({ by: 7 }))
    await town.pass(700)
    assert.isUndefined(calling.exit)
    const moving = town.moving("one@a", "b", "a")
    assert.isTrue(Exit.isSuccess(await town.ended(moving)))
    // the node that answered could repeat it, too
    town.world.crash("a")
    town.world.network.heal()
    assert.deepStrictEqual(await town.ended(calling), Exit.succeed(7))
    assert.strictEqual(await town.get("b", (things) => things.client(Thing, "one@a").Get()), 7)
  },
  TIMEOUT_MS
)

/** Sends a call from c whose response is lost. Meanwhile `end` ends the process on a, and a new one starts on d. */
const unheard = async (stage: Stage, end: (town: Town<Things>) => Promise<unknown>) => {
  const placement = Placement.make(
    "by caller",
    (_, candidates, context) => candidates.find(({ id }) => id === (context?.caller === "d" ? "d" : "a"))
  )
  const town = new Town<Things>(thingsOf(stage, { redistribution: "passive", placement }))
  await town.form("a", "b", "c", "d")
  await town.get("a", (things) => things.register("one", Thing, { start: 0 }))
  await town.until("all know it", () => ["b", "c", "d"].every((id) => town.whereis(id, "one") === "a"))
  const busy = town.begin("a", (things) => things.client(Thing, "one").Pass({ door: "first", then: "nothing" }))
  await town.until("it is busy", () => stage.count("at first") === 1)
  for (const from of ["a", "b"]) town.world.network.cut(from, "c")
  const calling = town.begin("c", (things) => things.client(Thing, "one", { timeout: "20 seconds" }).Add({ by: 7 }))
  // the caller sends the call again, under the same number
  await town.pass(700)
  await end(town)
  await town.ended(busy)
  await town.get("d", (things) => things.register("one", Thing, { start: 0 }))
  await town.until("it is another one", () => town.running().join() === "one on d" && town.whereis("c", "one") === "d")
  town.world.network.heal()
  const exit = await town.ended(calling)
  // the call belongs to the previous process
  assert.strictEqual(await town.get("b", (things) => things.client(Thing, "one").Get()), 0)
  return exit
}

it("[H21] a repeated call gets its answer also if the process has ended since", async () => {
  const stage = new Stage()
  const exit = await unheard(stage, async (town) => {
    Effect.runSync(stage.open("first"))
    await town.pass(50)
    await town.get("b", (things) => things.unregister("one"))
  })
  assert.deepStrictEqual(exit, Exit.succeed(7))
}, TIMEOUT_MS)

it("[H21] a repeated call to a name that is gone fails as possibly executed", async () => {
  const stage = new Stage()
  const exit = await unheard(stage, async (town) => {
    // the call waits, and moves with the process
    const moving = town.moving("one", "b", "a")
    await town.pass(50)
    Effect.runSync(stage.open("first"))
    assert.isTrue(Exit.isSuccess(await town.ended(moving)))
    await town.get("b", (things) => things.unregister("one"))
  })
  const error = Option.getOrThrow(Exit.findErrorOption(exit))
  assert.strictEqual((error as { readonly reason?: string }).reason, "OutcomeUnknown")
}, TIMEOUT_MS)

it("a move that was requested on a node which then leaves ends for its callers", async () => {
  const stage = new Stage()
  const init = ({ handoff }: { readonly handoff: number | undefined }) =>
    handoff === undefined ? Effect.void : stage.pass("init")
  const town = new Town<Things>(thingsOf(stage, { redistribution: "passive", init }))
  await town.form("a", "b", "c")
  await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  await town.until("c knows it", () => town.whereis("c", "one@a") === "a")
  const moving = town.moving("one@a", "b", "c")
  await town.until("it is on its way", () => stage.count("at init") === 1)
  await town.leave("c")
  const error = Option.getOrThrow(Exit.findErrorOption(await town.ended(moving)))
  assert.strictEqual((error as { readonly _tag: string })._tag, "Unavailable")
  Effect.runSync(stage.open("init"))
  await town.until("it goes on without them", () => town.running().join() === "one@a on b")
}, TIMEOUT_MS)

it("[R6] a move that takes longer than handoffTimeout fails, and its process continues where it is", async () => {
  const stage = new Stage()
  const init = ({ handoff }: { readonly handoff: number | undefined }) =>
    handoff === undefined ? Effect.void : stage.pass("init")
  const app = thingsOf(stage, { redistribution: "passive", init })
  const town = new Town<Things>(app, { settings: { handoffTimeout: "1 second" } })
  await town.form("a", "b")
  await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  await town.get("a", (things) => things.client(Thing, "one@a").Add({ by: 7 }))
  const since = town.nowMs
  const error = Option.getOrThrow(Exit.findErrorOption(await town.ended(town.moving("one@a", "b", "a"))))
  assert.strictEqual((error as { readonly _tag: string })._tag, "HandoffError")
  assert.closeTo(town.nowMs - since, 1000, 100)
  assert.strictEqual(await town.get("b", (things) => things.client(Thing, "one@a").Get()), 7)
  Effect.runSync(stage.open("init"))
  await town.untilLasting(
    "one copy runs, where it was",
    () => town.running().join() === "one@a on a" && town.isAgreed()
  )
  assert.strictEqual(await town.get("b", (things) => things.client(Thing, "one@a").Get()), 7)
}, TIMEOUT_MS)
