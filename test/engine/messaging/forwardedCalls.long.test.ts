// Nightly only.
// [H21] Calls that were forwarded with their process: each is executed once, or fails with an unknown outcome, whatever
// happens to the new node.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const client = { timeout: "20 seconds" } as const

/** Starts a call that waited at a when its process moved to b, where it is being handled. */
const forwarded = async (asked: string, snapshot?: false) => {
  const stage = new Stage()
  const cluster = new EngineCluster<Things>(thingsOf(stage, { redistribution: "passive", snapshot }))
  await cluster.form("a", "b", "c")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 1 }))
  await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
  const pass = (id: string, door: string) =>
    cluster.begin(id, (things) => things.client(Thing, "one@a", client).Pass({ door, then: "nothing" }))
  pass("b", "first")
  await cluster.until("it is busy", () => stage.count("at first") === 1)
  const call = pass(asked, "second")
  await cluster.pass(50)
  const moving = cluster.moving("one@a", "b", "a")
  await cluster.pass(50)
  Effect.runSync(stage.open("first"))
  assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
  await cluster.until("it is under way", () => stage.count("at second") === 1)
  return { cluster, stage, call }
}

it(
  "[H21] a call that was forwarded with its process isn't executed again on the old node if the new one is lost",
  async () => {
    const { call, stage, cluster } = await forwarded("c", false)
    cluster.world.crash("b")
    const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(call)))
    assert.strictEqual(stage.count("at second"), 1)
    assert.strictEqual((error as { readonly reason?: string }).reason, "OutcomeUnknown")
  },
  TIMEOUT_MS
)

it.each(["a", "c"])(
  "a forwarded call from %s is retried if the new node of a replicated process is lost",
  async (asked) => {
    const { call, cluster, stage } = await forwarded(asked)
    cluster.world.crash("b")
    await cluster.until("it runs again", () => stage.count("at second") === 2)
    await cluster.get(asked, () => stage.open("second"))
    assert.isTrue(Exit.isSuccess(await cluster.ended(call)))
  },
  TIMEOUT_MS
)

// both would end with `Timeout` after 20 s without this: correct, but later and with less information

it(
  "[H21] a local call that was forwarded with its process fails with OutcomeUnknown before its deadline if the new node is lost",
  async () => {
    const { call, cluster } = await forwarded("a", false)
    cluster.world.crash("b")
    const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(call)))
    assert.strictEqual((error as { readonly reason?: string }).reason, "OutcomeUnknown")
  },
  TIMEOUT_MS
)

it(
  "a local call that was forwarded with its process requests its response again if the response was lost",
  async () => {
    const { call, stage, cluster } = await forwarded("a")
    cluster.world.network.change({ delay: { minMs: 1, maxMs: 2 }, loss: 1 })
    Effect.runSync(stage.open("second"))
    await cluster.pass(50)
    cluster.world.network.change({ delay: { minMs: 1, maxMs: 2 } })
    assert.isTrue(Exit.isSuccess(await cluster.ended(call)))
  },
  TIMEOUT_MS
)

it("a call that is queued at the loser of a conflict is handled by the surviving instance", async () => {
  const stages = new Map([["a", new Stage()], ["b", new Stage()]])
  const cluster = new EngineCluster<Things>((id) =>
    thingsOf(stages.get(id)!, { placement: steerOnAllSides, redistribution: "passive" })
  )
  await cluster.form("a", "b")
  await cluster.part(["a"], ["b"])
  const calls = []
  for (const [id, stage] of stages) {
    await cluster.get(id, (things) => Effect.andThen(things.register("one", Thing, { start: 0 }), stage.open("queued")))
    for (const door of ["busy", "queued"]) {
      calls.push(cluster.begin(id, (things) => things.client(Thing, "one", client).Pass({ door, then: "nothing" })))
      await cluster.until("a handler blocks the mailbox", () => stage.count("at busy") === 1)
    }
  }
  await cluster.heal()
  await cluster.pass(100)
  for (const stage of stages.values()) Effect.runSync(stage.open("busy"))
  for (const call of calls) assert.deepStrictEqual(await cluster.ended(call), Exit.void)
  await cluster.until("one instance stays", () => cluster.running().length === 1 && cluster.isAgreed())
  assert.strictEqual(stages.get(cluster.whereis("a", "one")!)!.count("at queued"), 2)
}, TIMEOUT_MS)

it.each([1, 2, 3, 4, 5, 6])(
  "calls that are made while a conflict is resolved either succeed or fail with OutcomeUnknown (seed %i)",
  async (seed) => {
    const cluster = new EngineCluster<Things>(
      thingsOf(new Stage(), { placement: steerOnAllSides, redistribution: "passive" }),
      {
        seed,
        weather: { delay: { minMs: 5, maxMs: 40 } }
      }
    )
    const ids = ["a", "b", "c"]
    await cluster.form(...ids)
    await cluster.part(["a"], ["b", "c"])
    for (const id of ["a", "b"]) await cluster.get(id, (things) => things.register("one", Thing, { start: 0 }))
    cluster.world.network.heal()
    const failed: Array<string> = []
    let isOver = false
    const callers = ids.map((id) =>
      cluster.begin(id, (things) =>
        Effect.gen(function* () {
          while (!isOver) {
            const exit = yield* Effect.exit(things.client(Thing, "one").Add({ by: 1 }))
            if (Exit.isFailure(exit)) failed.push(`${id}: ${Option.getOrThrow(Exit.findErrorOption(exit)).reason}`)
            yield* Effect.sleep(1)
          }
        }))
    )
    await cluster.together()
    await cluster.untilLasting("one copy stays", () => cluster.running().length === 1 && cluster.isAgreed())
    isOver = true
    for (const caller of callers) await cluster.ended(caller)
    // the outcome of calls that the closed copy was handling is unknown
    assert.deepStrictEqual(failed.filter((one) => !one.endsWith("OutcomeUnknown")), [])
  },
  TIMEOUT_MS
)
