import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema } from "effect"
import { type Code, GROUPED, ONE, openDepot, programOf, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual
const program = programOf({ schema: Schema.Int }, 0, { schema: Schema.Uint8Array }, GROUPED)
const { Shelves, numbers, turn } = program

const get = (key = 0): Code<number | undefined> => (self) =>
  Effect.map(numbers.get(self, key), (value) => Option.getOrUndefined(value)?.[0])
const set = (value: number, key = 0): Code<void> => (self) => numbers.set(self, key, Uint8Array.of(value))
const both = Effect.all([turn(get()), turn(get(), ONE, "Look")])

const open = async (ids?: Array<string>) => {
  const depot = await openDepot(program, ids)
  await depot.run(turn(set(1)))
  return depot
}

describe("a cached collection entry", () => {
  it.each([20, 200])("lets %i turns that read and write it be stored by group commits", async (length) => {
    const depot = await open()
    const add: Code<void> = (self) => Effect.flatMap(get()(self), (value) => set(value! + 1)(self))
    const adding = Effect.forEach(upTo(length), () => turn(add), { concurrency: "unbounded" })
    assert.isAtMost((await depot.requests(() => depot.run(adding))).length, 3)
    same(await depot.run(both), [length + 1, length + 1])
  })

  it("is read once after a restart, even if it is missing", async () => {
    const depot = await open()
    await depot.restart()
    const reads = Effect.all([turn(set(5, 5)), turn(get(0)), turn(get(1))])
    const requests = await depot.requests(() => depot.run(Effect.replicateEffect(reads, 5)))
    assert.lengthOf(requests.filter(({ method }) => method.includes("items")), 2)
  })

  it("is unaffected by a rolled-back turn or an in-place mutation", async () => {
    const depot = await open()
    for (const end of [Effect.interrupt, Effect.die("a bug")]) {
      await depot.failure(turn((self) => Effect.all([set(2)(self), get()(self), end])))
    }
    await depot.run(turn((self) => Effect.map(numbers.get(self, 0), (value) => Option.getOrThrow(value).fill(3))))
    same(await depot.run(both), [1, 1])
  })

  const deletions: Record<string, Effect.Effect<unknown, unknown, "Shelves">> = {
    remove: turn((self) => numbers.remove(self, 0)),
    clear: turn((self) => numbers.clear(self)),
    stop: turn((self) => self.stop),
    reset: Effect.flatMap(Shelves, (shelves) => shelves.reset(ONE, { dropState: true })),
    unregister: Effect.flatMap(Shelves, (shelves) => shelves.unregister(ONE))
  }
  it.each(Object.keys(deletions))("is no longer returned after it is deleted (by %s)", async (how) => {
    const depot = await open()
    await depot.run(Effect.andThen(deletions[how]!, turn(set(5, 5))))
    same(await depot.run(both), [undefined, undefined])
  })

  it("is replaced by another instance's write after a rejected commit", async () => {
    const depot = await open(["a", "b"])
    await depot.part(["a"], ["b"])
    await depot.run(turn(set(2)), "b")
    await depot.failure(turn(set(3)), "a")
    depot.world.crash("b")
    await depot.run(Effect.eventually(Effect.delay(turn(set(5, 5)), 1000)))
    same(await depot.run(both), [2, 2])
  })

  it("never shows a reader an older value than it has seen in the store", async () => {
    const depot = await open()
    depot.world.stores.change({ delay: { minMs: 500, maxMs: 500 } })
    depot.fork(turn((self) => Effect.all([set(2, 0)(self), set(2, 1)(self)])))
    await depot.pass(600)
    depot.world.stores.heal()
    same(await depot.run(turn((self) => Effect.all([get(1)(self), get(0)(self)]), ONE, "Look")), [2, 2])
  })
})
