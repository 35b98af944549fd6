import { assert, describe, it } from "@effect/vitest"
import { Effect, Ref, Schema, Stream } from "effect"
import { Collection, Log, Process, SnapshotStore, States, Sworm, Versions } from "@sworm/sworm"
import { encodeSnapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import { versionedCodec } from "../../../../src/model/schemas/versionedCodec.ts"
import { itemKeys, ONE, openDepot, plainProgram, programOf, type Shape, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual

const V1 = Schema.Struct({ amount: Schema.Finite })
/** Cents in place of euros: only the stored version tells them apart. */
const V2 = Schema.Struct({ amount: Schema.Int })
const V3 = Schema.Struct({ cents: Schema.BigInt })
const up = ({ amount }: typeof V1.Type) => ({ amount: 100 * amount })
const two = Versions.from(V1).to(V2, up)

const release = <A>(shape: Shape<A>, initial: A) => {
  const program = programOf(shape, initial, shape)
  const write = (value: A) =>
    program.turn((self) => Effect.andThen(Ref.set(self.state, value), program.texts.set(self, "k", value)))
  const read = program.turn((self) =>
    Effect.zipWith(Ref.get(self.state), program.page(self), (state, { k }) => [state, k])
  )
  return { ...program, write, read }
}
const first = release({ schema: V1 }, { amount: 0 })
const reversible = release({
  schema: V2,
  versions: Versions.from(V1).to(V2, up, ({ amount }) => ({ amount: amount / 100 }))
}, { amount: 0 })
const second = release({ schema: V2, versions: two }, { amount: 0 })
const third = release({ schema: V3, versions: two.to(V3, ({ amount }) => ({ cents: BigInt(amount) })) }, { cents: 0n })
const both = <A>(value: A) => [value, value]

describe("state versions", () => {
  it("migrate states and entries once, through every step", async () => {
    const depot = await openDepot(first)
    await depot.run(first.write({ amount: 2 }))
    for (const _ of upTo(2)) {
      await depot.restart(second)
      same(await depot.run(second.read), both({ amount: 200 }))
    }
    await depot.restart(third)
    same(await depot.run(third.read), both({ cents: 200n }))
  })

  it("allow rolling back one deploy if there is a `down` migration, and lose no data if there is none", async () => {
    const depot = await openDepot(reversible)
    await depot.run(reversible.write({ amount: 250 }))
    await depot.restart(first)
    same(await depot.run(first.read), both({ amount: 2.5 }))
    await depot.restart(second)
    await depot.run(second.write({ amount: 300 }))
    await depot.restart(first)
    await depot.failure(first.read)
    await depot.restart(reversible)
    same(await depot.run(reversible.read), both({ amount: 300 }))
  })

  it("cause no warning while a field is renamed", async () => {
    const Renamed = Schema.Struct({ euros: Schema.Finite })
    const versions = Versions.from(V1).to(
      Renamed,
      ({ amount }) => ({ euros: amount }),
      ({ euros }) => ({ amount: euros })
    )
    const renaming = release({ schema: Renamed, versions }, { euros: 0 })
    const depot = await openDepot(first)
    await depot.run(first.write({ amount: 2 }))
    await depot.add(renaming, "b")
    await depot.move("b")
    await depot.run(Effect.andThen(renaming.write({ euros: 3 }), Effect.sleep("10 seconds")), "b")
    assert.notMatch(depot.warnings("a") + depot.warnings("b"), /euros|amount/)
  })

  it("are migrated when a process moves between nodes of two deployments", async () => {
    const depot = await openDepot(first)
    await depot.run(first.write({ amount: 2 }))
    await depot.add(reversible, "b")
    await depot.move("b")
    same(await depot.run(reversible.read, "b"), both({ amount: 200 }))
    await depot.run(reversible.write({ amount: 350 }), "b")
    await depot.move("a")
    same(await depot.run(first.read, "a"), both({ amount: 3.5 }))
  })

  it("keep the undeclared fields of a state within a version", async () => {
    const Noted = Schema.Struct({ ...V2.fields, note: Schema.optionalKey(Schema.String) })
    const noted = release<typeof Noted.Type>({ schema: Noted, versions: Versions.from(V1).to(Noted, up) }, {
      amount: 0
    })
    const depot = await openDepot(noted)
    await depot.run(noted.set({ amount: 1, note: "kept" }))
    await depot.restart(second)
    await depot.run(second.set({ amount: 2 }))
    await depot.restart(noted)
    same(await depot.run(noted.get()), { amount: 2, note: "kept" })
  })

  it("can move a log to another field, and the log is still deleted with its process", async () => {
    const [Old, New] = [Schema.Struct({ lines: Log.schema }), Schema.Struct({ history: Log.schema })]
    const old = release({ schema: Old }, { lines: Log.empty })
    const next = release({ schema: New, versions: Versions.from(Old).to(New, ({ lines }) => ({ history: lines })) }, {
      history: Log.empty
    })
    const [lines, history, texts] = [
      Log.of(old.Shelf, "lines"),
      Log.of(next.Shelf, "history"),
      upTo(8).map((n) => `${n}`.repeat(5000))
    ]
    const depot = await openDepot(old)
    for (const text of texts.slice(0, 4)) await depot.run(old.turn((self) => lines.append(self, [text])))
    await depot.restart(next)
    for (const text of texts.slice(4)) await depot.run(next.turn((self) => history.append(self, [text])))
    await depot.restart()
    same(await depot.run(next.turn((self) => Effect.orDie(history.read(self)))), texts)
    assert.isAtMost((await depot.run(next.get())).history.tail.length, 2)
    assert.isNotEmpty(await depot.run(itemKeys("log")))
    await depot.restart()
    await depot.run(next.Shelves.use((shelves) => shelves.unregister(ONE)))
    await depot.eventually(itemKeys("log"), ({ length }) => length === 0)
  })

  it("say why a value can't be converted", () => {
    const throwing = versionedCodec(
      V2,
      Versions.from(V1).to(V2, () => assert.fail("no rate"), () => assert.fail("no way"))
    )
    assert.match(String(throwing.decode({ amount: 1 })), /up from version 1 has thrown: .*no rate/)
    assert.match(String(throwing.encode({ amount: 1 })), /down to version 1 has thrown: .*no way/)
    assert.match(String(throwing.decode(["~version", 3, {}])), /has version 3, and this program knows 2/)
    assert.match(
      String(versionedCodec(V1, undefined).decode(["~version", 2, {}])),
      /version 2, and this program knows 1/
    )
    assert.match(String(versionedCodec(V2, two).decode({ amount: 0.001 })), /from version 1 give an invalid value/)
  })
})

describe("the States API", () => {
  it("streams states by prefix and entries over several pages, without waking or writing", async () => {
    const depot = await openDepot(first)
    const names = upTo(205, 100).map((n) => `n/${n}`)
    await depot.run(
      Effect.forEach([...names, "n", "n0", "n/ended"], (name, amount) => first.set({ amount }, name), {
        concurrency: 50
      })
    )
    await depot.run(
      Effect.andThen(
        first.fill(upTo(1000, -500), { amount: 1 }, "n"),
        first.Shelves.use((all) => all.unregister("n/ended"))
      )
    )
    await depot.restart(second)
    const entriesOf = (name: string) =>
      depot.run(Stream.runCollect(States.entries(second.Shelves, second.numbers, name)))
    const requests = await depot.requests(async () => {
      const states = await depot.run(Stream.runCollect(States.stream(second.Shelves, second.Shelf, { prefix: "n/" })))
      same(states, names.map((name, at) => ({ name, state: { amount: 100 * at } })))
      same(await entriesOf("n"), upTo(1000, -500).map((key) => ({ key, value: { amount: 100 } })))
      for (const name of ["n0", "n/ended", "nobody"]) same(await entriesOf(name), [])
      same(await depot.run(States.check(third.Shelves)), { states: 207, entries: 1000, failures: 0, unreadable: [] })
    })
    same([requests.filter(({ method }) => !["range", "get", "items", "list"].includes(method)), depot.names("a")], [
      [],
      []
    ])
  })

  it("lists the data that a new program can't read, on which streams and handlers fail", async () => {
    const depot = await openDepot(first)
    const odd = { amount: 0.001 }
    await depot.run(
      Effect.all([first.set(odd, "a state"), first.fill([-7], odd, "an entry"), first.fill(upTo(1001), odd, "many")])
    )
    await depot.run(SnapshotStore.SnapshotStore.use((store) => store.put("Shelves", "a wreck", Uint8Array.of(0xc1))))
    const { unreadable } = await depot.run(States.check(second.Shelves, { prefix: "a" }))
    same(unreadable.map(({ collection, key, name }) => [name, collection, key].join()), [
      "a state,,",
      "a wreck,,",
      "an entry,numbers,-7"
    ])
    const all = await depot.run(States.check(second.Shelves))
    same([all.failures, all.unreadable.length], [1004, 1000])
    assert.match(
      await depot.failure(Stream.runDrain(States.stream(second.Shelves, second.Shelf))),
      /"a state" .*can't be read/
    )
    assert.match(
      await depot.failure(Stream.runDrain(States.entries(second.Shelves, second.numbers, "an entry"))),
      /-7 can't be read/
    )
    await depot.restart(second)
    assert.match(
      await depot.failure(second.turn((self) => second.numbers.get(self, -7), "an entry")),
      /^Encoding .*-7 can't be read/
    )
  })

  it("finds the collection entries of a process that was last stored by an earlier release", async () => {
    const depot = await openDepot(first)
    await depot.run(first.write({ amount: 2 }))
    await depot.restart()
    await depot.run(SnapshotStore.SnapshotStore.use(Effect.fnUntraced(function* (store) {
      const snapshot = decodeRow((yield* store.get("Shelves", ONE))!)
      yield* store.put("Shelves", ONE, new Uint8Array(msgpack.encode(encodeSnapshot(snapshot))))
    })))
    const { entries } = await depot.run(States.check(first.Shelves))
    same(await depot.run(first.read), both({ amount: 2 }))
    same(entries, 1)
  })

  it("reports a missing process type or collection, and changed keys", async () => {
    const program = plainProgram()
    const depot = await openDepot(program)
    await depot.run(program.fill([1], ""))
    const [Shelf, Other] = [
      Process.make("Shelf", { state: Schema.Int, protocol: [] }),
      Process.make("Other", { protocol: [] })
    ]
    const swormOf = (type: typeof Shelf | typeof Other) => Sworm.Service<"Shelves">()("Shelves", { processes: [type] })
    const why = async (sworm: States.SwormClass) => (await depot.run(States.check(sworm))).unreadable[0]!.detail
    assert.match(await why(swormOf(Other)), /a "Shelf", which this program doesn't declare/)
    assert.match(await why(swormOf(Shelf)), /doesn't declare it/)
    Collection.of(Shelf, "numbers", Schema.String)
    assert.match(await why(swormOf(Shelf)), /key 1 is no text/)
    same(await depot.run(Stream.runCollect(States.stream(swormOf(Other), Other))), [])
    assert.match(await depot.failure(Stream.runDrain(States.stream(program.Shelves, Other))), /has no "Other"/)
  })
})
