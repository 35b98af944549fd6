// Nightly only.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Process } from "@sworm/sworm"
import { GROUPED, itemKeys, login, openDepot, plainProgram, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual

/** A process whose memory for answers is full. A low `maxStateBytes` gets there with fewer calls. */
const openFull = async (options: Process.TypeOptions, calls = 600) => {
  const program = plainProgram(options)
  const depot = await openDepot(program, ["a", "b"], calls > 10_000 ? {} : { maxStateBytes: 16_384 })
  const count = (keys: ReadonlyArray<unknown>) =>
    Effect.flatMap(
      program.client(),
      (shelf) => Effect.forEach(keys, (key) => shelf.Count({ key: `${key}` }), { concurrency: 100 })
    )
  const answers = await depot.run(count(upTo(calls)))
  const spilled = (await depot.run(itemKeys("entry"))).length
  assert.isAbove(spilled, 0)
  return { ...program, depot, count, answers, spilled }
}

describe("remembered responses that overflow into the store", () => {
  it("are those beyond the first 10,000, and queued calls look them up in shared reads", async () => {
    const { answers, count, depot, spilled } = await openFull(GROUPED, 10_500)
    same(spilled, 500)
    const reads = async (work: () => Promise<unknown>) =>
      (await depot.requests(work)).filter(({ method }) => method === "items").length
    assert.isAtMost(await reads(() => depot.run(count(upTo(1000, 20_000)))), 50)
    same(await reads(() => depot.run(count(upTo(100)))), 0)
    same(await depot.run(count(upTo(200, 9900))), answers.slice(9900, 10_100))
  })

  for (const [mode, options] of [["", {}], [", with groupCommit", GROUPED]] as const) {
    it(`are returned to retries after a move, sleep and a restart${mode}`, async () => {
      const { count, depot, get } = await openFull({ ...options, idleTimeout: "5 seconds" })
      const keys = ["twice", "twice", "\0", "🔑".repeat(300) + 1, "🔑".repeat(300) + 2, "twice"]
      const expected = [601, 601, 602, 603, 604, 601]
      same(await depot.run(count(keys)), expected)
      for (
        const change of [() => depot.move("b"), () => depot.move("a"), () => depot.asleep(), () => depot.restart()]
      ) {
        await change()
        same(await depot.run(count(keys)), expected, String(change))
      }
      same(await depot.run(get()), 604)
    })
  }

  it("are known on both sides of a partition", async () => {
    const { count, depot, get } = await openFull(GROUPED)
    await depot.part(["a"], ["b"])
    same(await depot.run(count(["new"]), "b"), [601])
    await depot.run(Effect.ignore(count(["new"])), "a")
    await depot.heal()
    await depot.untilLasting("one copy is left", () => depot.running().length <= 1)
    same([await depot.run(count(["new"])), await depot.run(get())], [[601], 601])
  })

  it("keep the caller and the payload that their idempotency keys are checked against", async () => {
    const { client, depot } = await openFull(GROUPED)
    const pay = (
      user: string,
      memo = user
    ) => (login.user = user, Effect.flatMap(client(), (shelf) => shelf.Pay({ key: "k", memo })))
    for (const _ of upTo(2)) same([await depot.run(pay("ada")), await depot.run(pay("bo"))], [601, 602])
    assert.match(await depot.failure(pay("ada", "other")), /payload/)
  })

  it("are not treated as missing while the store is unavailable", async () => {
    const { answers, count, depot } = await openFull(GROUPED)
    // the node would remember the entry that it has just written
    await depot.restart()
    await depot.run(count([0]))
    depot.world.stores.change({ away: "refusing" })
    assert.match(await depot.failure(count([599])), /has changed nothing/)
    depot.world.stores.heal()
    same(await depot.run(count([599, "new"])), [answers[599], 601])
  })

  it("are kept for rememberKeys, and removed by a later commit", async () => {
    const { answers, count, depot } = await openFull({ ...GROUPED, rememberKeys: "10 seconds" })
    await depot.pass(9000)
    same(await depot.run(count(["new", 599])), [601, answers[599]])
    await depot.pass(2000)
    same(await depot.run(count([599])), [602])
    await depot.pass(30_000)
    await depot.run(count(["later"]))
    await depot.eventually(itemKeys("entry"), ({ length }) => length === 0)
    same((await depot.requests(() => depot.run(count(["last"])))).map(({ method }) => method), ["commit"])
  })
})
