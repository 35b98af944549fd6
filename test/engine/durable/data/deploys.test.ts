// A deploy, or going back by one, loses nothing that the other program has stored.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Ref, Result, Schema } from "effect"
import { Versions } from "@sworm/sworm"
import { unmask } from "../../../../src/model/schemas/masking.ts"
import { compileType } from "../../../../src/process/definition/compileType.ts"
import { decodeImage, encodeState } from "../../../../src/process/image/stateForm.ts"
import { type InstanceImage, mergeImages } from "../../../../src/process/image/merge.ts"
import { GROUPED, itemKeys, ONE, openDepot, plainProgram, programOf, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual

const V1 = Schema.Struct({ euros: Schema.Finite })
const V2 = Schema.Struct({ cents: Schema.Int, currency: Schema.String })
type Money = typeof V2.Type
const up = ({ euros }: typeof V1.Type): Money => ({ cents: 100 * euros, currency: "EUR" })
const release = (down?: (money: Money) => typeof V1.Type) => {
  const shape = { schema: V2, versions: Versions.from(V1).to(V2, up, down) }
  return programOf(shape, up({ euros: 0 }), shape)
}
const [earlier, later] = [release(({ cents }) => ({ euros: cents / 100 })), release()]
const yen = (cents: number): Money => ({ cents, currency: "JPY" })
const more = (money: Money): Money => ({ ...money, cents: money.cents + 100 })

describe("a program with a `down` migration", () => {
  it("keeps the later version of a state through a wake, a crash and a move", async () => {
    const depot = await openDepot(later)
    await depot.run(later.set(yen(100)))
    await depot.restart(earlier)
    await depot.add(earlier, "b")
    const crash = () => depot.failure(earlier.turn(() => Effect.die("bug")))
    for (const change of [crash, () => depot.move("b"), () => depot.restart(later)]) {
      await depot.run(earlier.turn((self) => Ref.update(self.state, more)))
      await change()
    }
    same(await depot.run(later.get()), yen(400))
  })

  it("writes collection entries in the state version that their process has read", async () => {
    const depot = await openDepot(later)
    const names = ["get", "list", "neither"]
    for (const name of names) await depot.run(later.turn((self) => later.texts.set(self, "k", yen(100)), name))
    await depot.restart(earlier)
    await depot.run(earlier.turn((self) => earlier.texts.get(self, "k"), "get"))
    await depot.run(earlier.turn(earlier.page, "list", "Look"))
    const copy = (name: string) =>
      earlier.turn(
        (self) => Effect.andThen(earlier.texts.set(self, "copy", yen(200)), earlier.texts.get(self, "copy")),
        name
      )
    same(await depot.run(Effect.forEach(names, copy)), [yen(200), yen(200), up({ euros: 2 })].map(Option.some))
  })

  it("keeps the later version and its undeclared fields in a merge and a correction", () => {
    const type = compileType(earlier.Shelf, {}, { resolveConflict: () => yen(300) } as never)
    const stored = (cents: number) => ["~version", 2, { ...yen(cents), note: "kept" }]
    const sideOf = (data: unknown): InstanceImage => ({
      ...Effect.runSync(decodeImage(type, data)),
      section: "1/a",
      epoch: 1,
      continuity: 1
    })
    const [first, second] = [sideOf({ euros: 1, other: true }), sideOf(stored(200))]
    for (const [mine, theirs] of [[first, second], [second, first]] as const) {
      const merged = mergeImages({ type, sworm: "Shelves", name: "one" }, mine, theirs, assert.fail)
      same(encodeState(type, merged), Exit.succeed(stored(300)))
    }
    same(unmask(type.state, stored(200), yen(300)), Result.succeed(stored(300)))
  })
})

describe("the undeclared fields of a removed struct", () => {
  const withPayer = <Payer>(payer: Schema.Codec<Payer, unknown>) =>
    programOf({ schema: Schema.Record(Schema.String, Schema.NullOr(payer)) }, {}, { schema: Schema.Int }, GROUPED)
  const old = withPayer(Schema.Struct({ name: Schema.String }))
  const next = withPayer(Schema.Struct({ name: Schema.String, iban: Schema.optionalKey(Schema.String) }))
  const [ada, bo, kept] = [{ name: "ada", iban: "NL01" }, { name: "bo" }, { name: "ada" }]
  const states: ReadonlyArray<typeof old.Shelf.state.Type> = [{ kept, nulled: null }, { kept, nulled: bo, deleted: bo }]
  const codes = states.map((state) => old.codeOf((self) => Ref.set(self.state, state)))
  const removeAndFail = old.turn((self) => Effect.andThen(Ref.set(self.state, {}), Effect.interrupt))
  const ways = {
    calls: Effect.forEach(states, (state) => old.set(state)),
    "calls that overlap": Effect.forEach(states, (state) => old.set(state), { concurrency: 2 }),
    sends: old.turn((self) => Effect.forEach(codes, (code) => self.sendTo(ONE, code)), "sender")
  }

  it.each(Object.entries(ways))("aren't inherited by the struct that replaces it: %s", async (_, replace) => {
    const depot = await openDepot(next)
    await depot.run(next.set({ kept: ada, nulled: ada, deleted: ada }))
    await depot.restart(old)
    await depot.failure(removeAndFail)
    await depot.run(replace)
    await depot.eventually(old.get(), (state) => state["deleted"]?.name === "bo")
    await depot.restart(next)
    same(await depot.run(next.get()), { kept: ada, nulled: bo, deleted: bo })
  })
})

it("a longer rememberKeys also applies to responses that are only in the store", async () => {
  const brief = plainProgram({ ...GROUPED, rememberKeys: "5 seconds" })
  const depot = await openDepot(brief, ["a"], { maxStateBytes: 16_384 })
  const count = Effect.flatMap(
    brief.client(),
    (shelf) => Effect.forEach(upTo(100), (key) => shelf.Count({ key: `${key}`.padEnd(150) }), { concurrency: 100 })
  )
  const answers = await depot.run(count)
  assert.isNotEmpty(await depot.run(itemKeys("entry")))
  await depot.restart(plainProgram({ ...GROUPED, rememberKeys: "1 day" }))
  await depot.pass(20_000)
  same(await depot.run(count), answers)
})
