// [H21] Calls that were forwarded with their process: each is executed once, or fails with an unknown outcome, whatever
// happens to the new node.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const client = { timeout: "20 seconds" } as const

/** Starts a call that waited at a when its process moved to b, where it is being handled. */
const forwarded = async (asked: string) => {
  const stage = new Stage()
  const town = new Town<Things>(thingsOf(stage, { redistribution: "passive" }))
  await town.form("a", "b", "c")
  await town.get("a", (things) => things.register("one@a", Thing, { start: 1 }))
  await town.until("all know it", () => ["b", "c"].every((id) => town.whereis(id, "one@a") === "a"))
  const pass = (id: string, door: string) =>
    town.begin(id, (things) => things.client(Thing, "one@a", client).Pass({ door, then: "nothing" }))
  pass("b", "first")
  await town.until("it is busy", () => stage.count("at first") === 1)
  const call = pass(asked, "second")
  await town.pass(50)
  const moving = town.moving("one@a", "b", "a")
  await town.pass(50)
  Effect.runSync(stage.open("first"))
  assert.isTrue(Exit.isSuccess(await town.ended(moving)))
  await town.until("it is under way", () => stage.count("at second") === 1)
  return { town, stage, call }
}

it(
  "[H21] a call that was forwarded with its process isn't executed again on the old node if the new one is lost",
  async () => {
    const { call, stage, town } = await forwarded("c")
    town.world.crash("b")
    const error = Option.getOrThrow(Exit.findErrorOption(await town.ended(call)))
    assert.strictEqual(stage.count("at second"), 1)
    assert.strictEqual((error as { readonly reason?: string }).reason, "OutcomeUnknown")
  },
  TIMEOUT_MS
)

// both would end with `Timeout` after 20 s without this: correct, but later and with less information

it(
  "[H21] a call from the old node fails with OutcomeUnknown before its deadline if the new node is lost",
  async () => {
    const { call, town } = await forwarded("a")
    town.world.crash("b")
    const error = Option.getOrThrow(Exit.findErrorOption(await town.ended(call)))
    assert.strictEqual((error as { readonly reason?: string }).reason, "OutcomeUnknown")
  },
  TIMEOUT_MS
)

it("a call from the old node asks for its response again if that was lost", async () => {
  const { call, stage, town } = await forwarded("a")
  town.world.network.change({ delay: { minMs: 1, maxMs: 2 }, loss: 1 })
  Effect.runSync(stage.open("second"))
  await town.pass(50)
  town.world.network.change({ delay: { minMs: 1, maxMs: 2 } })
  assert.isTrue(Exit.isSuccess(await town.ended(call)))
}, TIMEOUT_MS)

it.each([1, 2, 3, 4, 5, 6])(
  "a call that waits at a copy which ends for another is answered by the surviving copy (seed %i)",
  async (seed) => {
    const town = new Town<Things>(thingsOf(new Stage(), { redistribution: "passive" }), {
      seed,
      weather: { delay: { minMs: 5, maxMs: 40 } }
    })
    const ids = ["a", "b", "c"]
    await town.form(...ids)
    await town.part(["a"], ["b", "c"])
    for (const id of ["a", "b"]) await town.get(id, (things) => things.register("one", Thing, { start: 0 }))
    town.world.network.heal()
    const failed: Array<string> = []
    let isOver = false
    const callers = ids.map((id) =>
      town.begin(id, (things) =>
        Effect.gen(function* () {
          while (!isOver) {
            const exit = yield* Effect.exit(things.client(Thing, "one").Add({ by: 1 }))
            if (Exit.isFailure(exit)) failed.push(`${id}: ${Option.getOrThrow(Exit.findErrorOption(exit)).reason}`)
            yield* Effect.sleep(1)
          }
        }))
    )
    await town.together()
    await town.untilLasting("one copy stays", () => town.running().length === 1 && town.isAgreed())
    isOver = true
    for (const caller of callers) await town.ended(caller)
    // the outcome of calls that the closed copy was handling is unknown
    assert.deepStrictEqual(failed.filter((one) => !one.endsWith("OutcomeUnknown")), [])
  },
  TIMEOUT_MS
)
