// Nightly only.
// Corrections of names in each condition. `test/adapters/observe/states.io.test.ts` has the commands.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Ref, Schema } from "effect"
import { Membership, type Process, Supervisor } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { GROUPED, ONE, openDepot, plainProgram, programOf, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual
const inside = Effect.map(Membership.Membership, (membership) => nodeInternalsOf(membership)!)
const shown = Effect.flatMap(inside, ({ states }) => states.get("Shelves", ONE))
const correct = (revision: string, state: unknown) =>
  Effect.flatMap(inside, (node) => node.correct({ sworm: "Shelves", name: ONE, revision, state }))
const replace = (state: unknown) => Effect.flatMap(shown, ({ revision }) => correct(revision, state))

const open = async (options?: Process.TypeOptions) => {
  const program = plainProgram({ idleTimeout: "10 seconds", restartLimit: { max: 0, within: 5000 }, ...options })
  const depot = await openDepot(program, ["a", "b"])
  const count = (key: unknown) => Effect.flatMap(program.client(), (shelf) => shelf.Count({ key: `${key}` }))
  await depot.run(Effect.andThen(count("first"), program.turn((self) => program.texts.set(self, "k", "kept"))))
  return { ...program, depot, count }
}

describe("an operator's correction of a state", () => {
  for (const id of "ab") {
    for (const condition of ["running", "moved", "passive", "asleep", "paused"]) {
      it(`keeps remembered responses and collection entries, and is logged (process: ${condition}, from node ${id})`, async () => {
        const { count, depot, get, page, turn } = await open()
        if (condition === "moved") await depot.move("b")
        if (condition === "passive") {
          // a timer that is due soon keeps the name in memory
          await depot.run(turn((self) => self.timers.after("Count", 25_000, { key: "first" })))
          await depot.pass(15_000)
        }
        if (condition === "asleep") await depot.asleep()
        if (condition === "paused") {
          await depot.failure(turn(() => Effect.die("boom")))
          await depot.until("it pauses", () => /pauses/.test(depot.warnings()))
        }
        await depot.run(replace(50), id)
        if (condition === "asleep") same(depot.running(), [])
        assert.match(depot.warnings("a") + depot.warnings("b"), /An operator has replaced the state of "one@a"/)
        same(await depot.run(Effect.all([get(), count("first"), count("next"), turn(page)])), [50, 1, 51, {
          k: "kept"
        }])
        await depot.restart()
        same(await depot.run(get()), 51)
      })
    }

    it(`starts a process whose state was unreadable (from node ${id})`, async () => {
      const { depot } = await open()
      const next = programOf({ schema: Schema.String }, "", { schema: Schema.String })
      await depot.restart(next)
      await depot.add(next, "b")
      await depot.failure(next.get())
      assert.match((await depot.run(shown)).unreadable!, /Expected string/)
      await depot.run(replace("one"), id)
      same(await depot.run(Effect.all([next.get(), next.turn(next.page)])), ["one", { k: "kept" }])
    })
  }

  it("differs from a reset, after which a process with an unreadable state starts afresh, without its collection entries", async () => {
    const { depot } = await open()
    const next = programOf({ schema: Schema.String }, "", { schema: Schema.String })
    await depot.restart(next)
    await depot.failure(next.get())
    await depot.run(Supervisor.Supervisor.use(({ reset }) => reset("Shelves", ONE)))
    same(await depot.run(Effect.all([next.get(), next.turn(next.page)])), ["", {}])
  })

  it("can address a sleeping process by its alias", async () => {
    const { depot, Shelves } = await open()
    await depot.run(Shelves.use((shelves) => shelves.alias("code", ONE)))
    await depot.asleep()
    same(await depot.run(Effect.flatMap(inside, ({ states }) => states.get("Shelves", "code"))), await depot.run(shown))
    same(depot.running(), [])
  })

  it("keeps the timers of the process", async () => {
    const { depot, turn } = await open()
    await depot.run(Effect.andThen(turn((self) => self.timers.after("Count", 2000, { key: "timer" })), replace(50)))
    await depot.eventually(shown, ({ state }) => state === 51)
  })

  it("is rejected after a concurrent turn, a deletion, or a new registration with the same state", async () => {
    const { depot, get, set, Shelves, turn } = await open()
    const { revision } = await depot.run(shown)
    let isBegun = false
    depot.fork(turn((self) => (isBegun = true, Effect.delay(Ref.set(self.state, 2), 1000))))
    await depot.until("the turn runs", () => isBegun)
    assert.match(await depot.failure(correct(revision, 50)), /has changed since/)
    same(await depot.run(get()), 2)
    await depot.run(Shelves.use((shelves) => shelves.unregister(ONE)))
    assert.match(await depot.failure(correct(revision, 50)), /no state/)
    await depot.run(set(1))
    assert.match(await depot.failure(correct(revision, 50)), /has changed since/)
    assert.notInclude(depot.warnings(), "An operator")
  })

  it("leaves the process running if it fails because a turn takes too long or the store is unavailable", async () => {
    const { codeOf, count, depot, Shelf, Shelves } = await open()
    const { revision } = await depot.run(shown)
    await depot.run(
      Shelves.use((shelves) => shelves.cast(Shelf, ONE, "Run", { code: codeOf(() => Effect.sleep(7000)) }))
    )
    assert.match(await depot.failure(Effect.delay(correct(revision, 50), 100)), /busy/)
    same(await depot.run(count("first")), 1)
    depot.world.stores.change({ away: "refusing" })
    await depot.failure(correct(revision, 50))
    depot.world.stores.heal()
    same(await depot.run(count("next")), 2)
  })

  it("whose commit has lost its response is logged, and reaches the process", async () => {
    const { depot, get } = await open()
    const { stores } = depot.world
    const { revision } = await depot.run(shown)
    const stop = stores.observe(({ method, store }) => {
      if (store === "snapshots") stores.change(method === "commit" ? undefined : { lostAnswers: 1 })
      if (method === "commit") stop()
    })
    await depot.run(Effect.ignore(correct(revision, 50)))
    same([(await depot.run(shown)).state, await depot.run(get()), /An operator/.test(depot.warnings())], [50, 50, true])
  })

  for (const options of [{}, GROUPED]) {
    it(`loses no call that races with it${options === GROUPED ? ", with groupCommit" : ""}`, async () => {
      const { count, depot, get } = await open(options)
      // A correction reads the revision first, and a call may commit before it is written.
      depot.world.stores.change({ delay: { minMs: 1, maxMs: 5 } })
      const calls = Effect.forEach(upTo(60), (n) => Effect.delay(count(n), n * 37 % 150), { concurrency: 2 })
      const raise = Effect.isSuccess(
        Effect.flatMap(shown, ({ revision, state }) => correct(revision, Number(state) + 1000))
      )
      const [, raised] = await depot.run(
        Effect.all([calls, Effect.forEach(upTo(40), () => Effect.delay(raise, 20))], { concurrency: 2 }),
        "b"
      )
      assert.includeMembers(raised, [true, false])
      same(await depot.run(get()), 61 + 1000 * raised.filter(Boolean).length)
    })
  }
})
