// Names that are asleep in a store, as the endpoints, the command and the page show them. Looking at them wakes none.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect } from "effect"
import type { StoredResponse } from "../../../adapters/observe/responses.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { sworm } from "./inProcessCommand.ts"
import { start } from "./support.ts"
import { Hall, Hosting, Room, Rooms, startAsleep } from "./sleepingRooms.ts"

describe("sleeping processes", () => {
  it.live("are listed page by page, found and explained, and continue sleeping", () =>
    Effect.gen(function* () {
      const odd = "room-\u001b[2J'&"
      const { address, ask, inMemory, read, rooms } = yield* startAsleep("room-1", "room-2", "tower", odd)
      yield* rooms.join("public", "tower")
      yield* waitUntil("the tower is asleep", Effect.map(inMemory, (all) => all === "room-hall"))
      const page = (query: string) =>
        Effect.map(read(`/stored?sworm=Rooms&${query}`), (body) => body as unknown as StoredResponse)
      const first = yield* page("prefix=room-&limit=2")
      assert.deepStrictEqual(first.names.map(({ name }) => name), [odd, "room-1"])
      const rest = yield* page(`prefix=room-&limit=2&after=${first.next}`)
      assert.deepStrictEqual(rest.names.map(({ isAsleep, name }) => [name, isAsleep]), [
        ["room-2", true],
        ["room-hall", false]
      ])
      assert.deepStrictEqual((yield* page(`after=${rest.next}`)).names, [
        { name: "tower", type: "Room", groups: ["public"], aliases: [], isAsleep: true }
      ])
      assert.isUndefined((yield* page("")).next)
      for (const [path, status] of [["sworm=Counters", 404], ["sworm=Romms", 503], ["", 400]] as const) {
        assert.strictEqual((yield* ask(`/stored?${path}`)).status, status, path)
      }

      const run = (...args: ReadonlyArray<string>) => Effect.map(sworm(address, args), ({ err, out }) => out + err)
      const listed = yield* run("stored", "Rooms", "--prefix", "room-")
      assert.match(
        listed,
        /^NAME +TYPE +IS\n.*\nroom-1 +Room +asleep\nroom-2 +Room +asleep\nroom-hall +Hall +in memory\n$/
      )
      assert.isFalse(listed.includes("\u001b"), "a name does nothing to a terminal")
      assert.match(yield* run("stored", "Rooms", "--group", "public", "--limit", "1"), /\ntower .*\n.*--after/)
      const found = yield* run("find", "room-")
      assert.match(found, /\nroom-hall +Rooms +Hall +here\n[^]*\nroom-2 +Rooms +Room +asleep\n$/)
      const { status, why } = yield* read("/why?sworm=Rooms&name=tower")
      assert.match(`${status}: ${why}`, /^passive: it sleeps: .*next message wakes it$/)
      assert.match(yield* run("explain", "tower"), /^status +asleep$/m)
      assert.match(yield* run("explain", "room-hall"), /^status {2,7}running$/m, "the values are aligned to the left")
      assert.strictEqual(yield* inMemory, "room-hall", "nothing has woken")
    }))

  it.live("are counted by status, ls and the metrics, but not by count", () =>
    Effect.gen(function* () {
      const { address, ask, read, rooms } = yield* startAsleep("room-1", "room-2")
      yield* waitUntil(
        "they are counted",
        Effect.map(read("/sworms"), (all) => JSON.stringify(all).includes('"asleep":2'))
      )
      assert.include((yield* sworm(address, ["status"])).out, "1 name in 2 sworms, and 2 asleep\n")
      const hint = "2 processes are asleep. To list sleeping processes, run: sworm stored Rooms\n"
      for (
        const [args, out, err] of [
          [[], /NAMES +ASLEEP\n[^]*Rooms +1 +2\n/, hint],
          [["Rooms"], /room-hall .*\n$/, hint],
          [["Rooms", "--json"], /^\{.*\}\n$/, ""],
          [["Counters"], /^NAME .*\n$/, ""]
        ] as const
      ) {
        const listed = yield* sworm(address, ["ls", ...args])
        assert.match(listed.out, out)
        assert.deepStrictEqual([listed.code, listed.err], [0, err])
      }
      const metrics = yield* Effect.flatMap(ask("/metrics"), (response) => Effect.promise(() => response.text()))
      assert.include(metrics, 'sworm_sleeping_names{sworm="Rooms"} 2\n')
      assert.strictEqual(yield* rooms.running().count(), 1)
    }), 120_000)
})

describe("durable names are filtered and counted", () => {
  const startWithHalls = Effect.fnUntraced(function* (isStrict: boolean) {
    const node = yield* start({ also: Hosting, hasStore: true, isStrict })
    const rooms = Context.getUnsafe(node.services, Rooms) as Context.Service.Shape<typeof Rooms>
    const halls = Array.from({ length: 250 }, (_, at) => ({
      name: `hall-${String(at).padStart(3, "0")}`,
      args: {},
      metadata: { floor: at % 120, tags: ["hall", { isOpen: at < 200 }] }
    }))
    yield* rooms.registerAll(Hall, halls)
    yield* rooms.register("room", Room, {})
    return node
  })

  const asksAll = Effect.fnUntraced(function* (address: string) {
    const run = (...args: ReadonlyArray<string>) =>
      Effect.map(sworm(address, ["stored", "Rooms", ...args]), ({ err, out }) => out + err)
    assert.strictEqual(yield* run("--count", "--type", "Hall"), "250\n")
    assert.match(
      yield* run("--metadata", '{"floor":1,"tags":[{"isOpen":true}]}', "--limit", "3"),
      /^NAME .*\nhall-001 +Hall +in memory\nhall-121 +Hall +in memory\n$/
    )
  })

  for (const isStrict of [false, true]) {
    it.live(`on ${isStrict ? "a strict backend" : "gossip"}`, () =>
      Effect.gen(function* () {
        const { address, ask, read } = yield* startWithHalls(isStrict)
        yield* asksAll(address)
        const page = (query: string) =>
          Effect.map(read(`/stored?sworm=Rooms&${query}`), (body) => body as unknown as StoredResponse)
        assert.deepStrictEqual(yield* page("count=true"), { names: [], count: 251 })
        assert.strictEqual((yield* page("prefix=hall-1&limit=2")).next, "hall-101")
        assert.strictEqual((yield* page('metadata={"floor":5}&limit=2')).next, "hall-125")
        assert.strictEqual((yield* page('metadata={"floor":"5"}&count=true')).count, 0)
        for (const [query, status] of [["sworm=Rooms&metadata=floor", 400], ["sworm=Romms", 503]] as const) {
          assert.strictEqual((yield* ask(`/stored?${query}`)).status, status, query)
        }
      }), 120_000)
  }
})
