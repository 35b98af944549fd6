/** Compares collections with maps, by seeded turns. Some turns die, and several are under way at once. */
import { assert } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { Buffer } from "node:buffer"
import { type Collection, States } from "@sworm/sworm"
import { diceOf } from "../../../linearizability/support.ts"
import { type plainProgram, type Self, upTo } from "./shelves.ts"

type Key = string | number
type Model = Map<Key, string>

export const RESTARTING = { restartLimit: { max: 1000, within: 1 } }

const CHARS = [..."aAb ~%_\\'\"\0\u0001\u0002\n\u007fé\u0301\ud7ff\ue000\ufeff\uffff🔑\u{10ffff}", ""]
const INTEGERS = [0, 1, 2, 9, 10, 11, 100, 2 ** 32, 1e15, 2 ** 53 - 2, 2 ** 53 - 1].flatMap((n) => [n, -n])

const compare = (a: Key, b: Key): number =>
  typeof a === "number" ? a - Number(b) : Buffer.compare(Buffer.from(a), Buffer.from(`${b}`))

const selected = (model: Model, { after, before, prefix = "", reverse }: Collection.ListOptions) =>
  [...model].map(([key, value]) => ({ key, value }))
    .filter(({ key }) => `${key}`.startsWith(prefix))
    .filter(({ key }) =>
      (after === undefined || compare(key, after) > 0) && (before === undefined || compare(key, before) < 0)
    )
    .sort((a, b) => compare(a.key, b.key) * (reverse === true ? -1 : 1))

export const agreesWithMap = Effect.fnUntraced(function* (program: ReturnType<typeof plainProgram>, seed: number) {
  const [dice, name] = [diceOf(seed), `model ${seed}`]
  const collections = [program.texts, program.numbers] as unknown as ReadonlyArray<
    Collection.RangedCollection<number, Key, string>
  >
  const chars = dice.shuffled(CHARS).slice(0, 6)
  const texts = [
    ...CHARS,
    ...upTo(30).map(() => dice.pick(chars) + dice.pick(chars)),
    "\0".repeat(512),
    "🔑".repeat(128)
  ]
  const maybe = <A>(value: A) => dice.chance(0.35) ? value : undefined
  let models: ReadonlyArray<Model> = [new Map(), new Map()]
  // an assertion in a handler would look like one of the planned defects
  const seen: Array<readonly [found: unknown, expected: unknown, what: unknown]> = []

  const step = Effect.fnUntraced(function* (self: Self, drafts: ReadonlyArray<Model>) {
    const [at, roll] = [dice.below(2), dice.below(100)]
    const [collection, model, pick] = [collections[at]!, drafts[at]!, () => dice.pick<Key>(at === 0 ? texts : INTEGERS)]
    const [key, value] = [pick(), dice.pick(["", `${dice.below(1e6)}`])]
    if (roll < 1) return yield* Effect.map(collection.clear(self), () => model.clear())
    if (roll < 50) return yield* Effect.map(collection.set(self, key, value), () => model.set(key, value))
    if (roll < 70) return yield* Effect.map(collection.remove(self, key), () => model.delete(key))
    if (roll < 82) {
      const keys = upTo(dice.below(6)).map(pick)
      const found = [yield* collection.get(self, key), ...yield* collection.getAll(self, keys)]
      return seen.push([found.map(Option.getOrUndefined), [key, ...keys].map((one) => model.get(one)), [key, keys]])
    }
    const [limit, prefix] = [dice.pick([1, 3, 7, 1000]), at === 0 ? maybe(dice.pick(chars)) : undefined]
    const range = { prefix, after: maybe(pick()), before: maybe(pick()) }
    const options = { ...range, limit, reverse: dice.chance(0.5) }
    const left = selected(model, options)
    if (roll < 85) {
      const removed = left.splice(0, limit).filter(({ key }) => model.delete(key)).length
      seen.push([yield* collection.removeRange(self, options), { removed, hasMore: left.length > 0 }, options])
    }
    if (roll < 90) seen.push([yield* collection.count(self, range), left.length, range])
    for (let next: Collection.ListOptions | undefined = options; next !== undefined;) {
      const page: Collection.CollectionPage<Key, string> = yield* collection.list(self, next)
      seen.push([[page.entries, page.next === undefined], [left.splice(0, limit), left.length === 0], next])
      next = left.length === 0 ? undefined : page.next
    }
  })

  const turn = (dies: boolean) =>
    program.turn(
      Effect.fnUntraced(function* (self) {
        const drafts = models.map((model) => new Map(model))
        for (const _ of upTo(1 + dice.below(20))) yield* step(self, drafts)
        if (dies) return yield* Effect.die("as planned")
        models = drafts
      }),
      name
    )

  for (const round of upTo(10)) {
    yield* Effect.forEach(upTo(4), () => turn(false), { concurrency: 4 })
    if (round % 3 === 0) assert.include(String(yield* Effect.flip(turn(true))), "as planned")
  }
  for (const [found, expected, what] of seen) {
    assert.deepStrictEqual(found, expected, `seed ${seed}: ${JSON.stringify(what)}`)
  }
  for (const [at, collection] of collections.entries()) {
    assert.deepStrictEqual(
      yield* Stream.runCollect(States.entries(program.Shelves, collection, name)),
      selected(models[at]!, {})
    )
  }
})
