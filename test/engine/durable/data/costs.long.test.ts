// Requests and bytes don't depend on how much a process has stored.
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { Log } from "@sworm/sworm"
import { openDepot, plainProgram, programOf, upTo } from "./shelves.ts"

const bytesIn = (value: unknown): number =>
  typeof value === "string" || value instanceof Uint8Array
    ? value.length
    : Object.values(Object(value) as object).reduce((sum: number, part) => sum + bytesIn(part), 0)

const costsAt = async (size: number) => {
  const program = plainProgram({ idleTimeout: "5 seconds" })
  const depot = await openDepot(program, ["a", "b"])
  const costOf = async (work: () => Promise<unknown>) => {
    let sent = 0
    depot.world.network.trace(({ body }) => void (sent += body.length))
    const requests = await depot.requests(work)
    return { methods: requests.map(({ method }) => method), stored: bytesIn(requests), sent }
  }
  const last = () => depot.run(program.turn((self) => program.numbers.list(self, { reverse: true, limit: 50 })))
  await depot.run(program.fill(upTo(size), "x".repeat(100)))
  const write = await costOf(() => depot.run(program.fill([size], "new")))
  const page = await costOf(last)
  const move = await costOf(() => depot.move("b").then(last))
  await depot.asleep()
  return { write, page, move, wake: await costOf(last) }
}

it("writing an entry, reading a page, moving and waking cost the same with 100 and 10,000 collection entries", async () => {
  const [small, large] = [await costsAt(100), await costsAt(10_000)]
  assert.deepStrictEqual([small.write.methods, small.page.methods], [["commit"], ["items"]])
  assert.isAbove(small.move.sent, 0)
  for (const what of ["write", "page", "move", "wake"] as const) {
    assert.deepStrictEqual(large[what].methods, small[what].methods, what)
    for (const bytes of ["stored", "sent"] as const) {
      assert.closeTo(large[what][bytes], small[what][bytes], 32, `${what}, ${bytes}`)
    }
  }
})

it("reading the end of a log costs the same with 500 and 10,000 entries, and any index can be read", async () => {
  const program = programOf({ schema: Schema.Struct({ lines: Log.schema }) }, { lines: Log.empty }, {
    schema: Schema.String
  })
  const log = Log.of(program.Shelf, "lines")
  const depot = await openDepot(program)
  const lines: Array<string> = []
  const append = async (count: number, bytes: number) => {
    const more = upTo(count, lines.length).map((n) => `${n}`.padEnd(bytes))
    lines.push(...more)
    for (const some of [more.slice(0, -1), more.slice(-1)]) {
      await depot.run(program.turn((self) => log.append(self, some)))
    }
  }
  const readsFrom = async (from: number) => {
    const read = program.turn((self) => Effect.orDie(log.read(self, from)))
    return (await depot.requests(async () => assert.deepStrictEqual(await depot.run(read), lines.slice(from)))).length
  }
  await append(500, 200)
  const few = await readsFrom(400)
  assert.isAbove(few, 0)
  for (const _ of upTo(19)) await append(500, 200)
  assert.closeTo(await readsFrom(9900), few, 1)
  await append(20, 5000)
  await append(2000, 1)
  for (const from of [0, 1, 9999, 10_010, 10_020, 12_019, 12_020, 20_000]) await readsFrom(from)
})
