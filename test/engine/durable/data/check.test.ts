// `States.check` finds each stored value that a deploy would make unreadable.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, SnapshotStore, States, Sworm } from "@sworm/sworm"
import { loggingTo } from "../../../adapters/setup/support.ts"
import { GROUPED, openDepot, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual

/** A program in which one part takes only the text "new". */
const release = (changed = "") => {
  const text = (part: string) => part === changed ? Schema.String.check(Schema.isPattern(/new/)) : Schema.String
  const Till = Process.make("Till", {
    ...GROUPED,
    args: { text: text("args") },
    state: Schema.Int,
    protocol: [
      Rpc.make("Begin"),
      Rpc.make("End", { payload: { text: text("timer") } }),
      Rpc.make("Echo", {
        payload: { key: Schema.String },
        success: text("answer"),
        error: text("error"),
        primaryKey: ({ key }) => key
      })
    ]
  })
  const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring", { payload: { text: text("stateless timer") } })] })
  const Book = Process.make("Book", {
    args: { text: text("start") },
    state: Schema.Int,
    protocol: [Rpc.make("Note", { payload: { text: text("send") } })]
  })
  // no node hosts it, so sends to it stay pending
  const Books = Sworm.Service<"Books">()("Books", { processes: [Book], durable: true })
  const Shelves = Sworm.Service<"Shelves">()("Shelves", {
    processes: [Till, Bell],
    durable: true,
    key: text("name"),
    metadata: text("metadata")
  })
  const layer = Layer.provide(Shelves.layer, [
    Shelves.toLayer(Sends.from(Till, [Books.receiver(Book)]), {
      init: () => Effect.succeed(0),
      handlers: {
        Begin: (_, self) =>
          Effect.andThen(self.timers.after("End", "1 day", OLD), self.send(Book, "book", "Note", OLD, { start: OLD })),
        End: (_, { timers }) => timers.cancel("End"),
        Echo: ({ key }) => key === "fail" ? Effect.fail(key) : Effect.succeed(key)
      },
      returned: () => Effect.void
    }),
    Shelves.toLayer(Bell, {
      init: () => Effect.void,
      handlers: { Ring: (payload, { timers }) => timers.after("Ring", "1 day", payload) }
    })
  ])
  return { Shelves, Till, Bell, layer }
}
const OLD = { text: "old" }
const program = release()
const { Bell, Shelves, Till } = program

const failuresOf = (part?: string, prefix?: string) =>
  Effect.map(
    States.check(release(part).Shelves, { prefix }),
    ({ unreadable }) => unreadable.map(({ detail, name }) => `${name}: ${detail.split(":")[0]}`)
  )

it("States.check lists each unreadable part of a process once", async () => {
  const depot = await openDepot(program)
  await depot.run(Shelves.use(Effect.fnUntraced(function* (all) {
    // more than a page of records comes first
    yield* Effect.forEach(upTo(101), (n) => all.register(`new ${n}`, Bell, {}), { concurrency: 50 })
    yield* all.register("till", Till, OLD, { metadata: "old" })
    yield* all.ensure(Till, "till", OLD).Begin()
    yield* Effect.flip(all.ensure(Till, "till", OLD).Echo({ key: "fail" }))
    yield* all.ensure(Bell, "new bell", {}).Ring(OLD)
  })))
  await depot.pass(1000)
  same(await depot.run(failuresOf()), [])
  same(await depot.run(failuresOf("args", "new")), [])
  const expected = {
    args: "till: its args",
    metadata: "till: its metadata",
    name: "till: its record",
    timer: 'till: its timer "End"',
    "stateless timer": 'new bell: its timer "Ring"',
    send: 'till: its send of "Note" to "Book"',
    start: 'till: the args of its send of "Note" to "Book"',
    error: "till: a remembered answer"
  }
  for (const [part, failure] of Object.entries(expected)) same(await depot.run(failuresOf(part)), [failure])
})

it("States.check of a renamed sworm names the store's other sworms, and counts no failure", async () => {
  const depot = await openDepot(program)
  const Renamed = Sworm.Service<"Racks">()("Racks", { processes: [Till, Bell], durable: true })
  const nothing = { states: 0, entries: 0, failures: 0, unreadable: [] }
  const lines: Array<string> = []
  const check = (sworm: States.SwormClass, prefix?: string) =>
    depot.run(Effect.provide(States.check(sworm, { prefix }), loggingTo(lines)))
  same(await check(Renamed), nothing)
  await depot.run(Shelves.use((all) => all.ensure(Till, "till", OLD).Begin()))
  same(await check(Shelves, "no such name"), nothing)
  assert.isEmpty(lines)
  same(await check(Renamed), { ...nothing, otherSworms: ["Shelves"] })
  assert.match(lines.join(), /no data of the sworm "Racks", but it has data of "Shelves"/)
  await depot.run(SnapshotStore.SnapshotStore.use((store) => store.put("Tables", "table", Uint8Array.of(1))))
  same(await check(Renamed), { ...nothing, otherSworms: ["Shelves", "Tables"] })
})

it("States.check skips a cancelled timer that the name record still has", async () => {
  const depot = await openDepot(program)
  const till = await depot.run(Effect.map(Shelves, (all) => all.ensure(Till, "till", OLD)))
  await depot.run(Effect.andThen(till.Begin(), Effect.delay(till.End(OLD), 1000)))
  same(await depot.run(failuresOf("timer")), [])
})

it("States.check reads remembered responses wherever they are stored, until they expire", async () => {
  const depot = await openDepot(program, ["a"], { maxStateBytes: 65_536 })
  const many = upTo(100).map((n) => `new ${n}`.padEnd(500))
  const keysOf = { block: ["old", ...many], row: ["old"], spilled: [...many, "old"] }
  for (const [name, keys] of Object.entries(keysOf)) {
    await depot.run(Shelves.use((all) => Effect.forEach(keys, (key) => all.ensure(Till, name, OLD).Echo({ key }))))
  }
  same(await depot.run(failuresOf("answer")), Object.keys(keysOf).map((name) => `${name}: a remembered answer`))
  depot.world.nodes.get("a")!.machine.jump(24 * 3_600_000)
  same(await depot.run(failuresOf("answer")), [])
})
