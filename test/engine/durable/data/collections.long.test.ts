// Nightly only.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Collection, Memory, Process, SnapshotStore, Supervisor, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { agreesWithMap, RESTARTING } from "./model.ts"
import { type Code, GROUPED, itemKeys, ONE, openDepot, plainProgram, type Self, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual
const TWO = "two@a"

for (const [mode, options] of [["with a commit for each turn", {}], ["with groupCommit", GROUPED]] as const) {
  const open = async (...ids: ReadonlyArray<string>) => {
    const program = plainProgram({ ...options, ...RESTARTING, idleTimeout: "20 seconds" })
    const depot = await openDepot(program, ["a", ...ids])
    /** Adds an entry, and counts it in the state. */
    const add = (key: string) => (self: Self) =>
      Effect.andThen(Ref.update(self.state, (n) => n + 1), program.texts.set(self, key, ""))
    const summary = (self: Self) =>
      Effect.zipWith(Ref.get(self.state), program.page(self), (n, page) => `${n}: ${Object.keys(page)}`)
    await depot.run(program.turn(add("a")))
    return { ...program, program, depot, add, summary, read: (id?: string) => depot.run(program.turn(summary), id) }
  }

  describe(`collections (${mode})`, () => {
    it("behave like a Map", async () => {
      const { depot, program } = await open()
      for (const seed of upTo(6)) await depot.run(agreesWithMap(program, seed))
    })

    it("are committed or rolled back with the state", async () => {
      const { add, depot, read, texts, turn } = await open()
      for (const end of [Effect.die("boom"), Effect.interrupt]) {
        await depot.failure(turn((self) => Effect.all([texts.clear(self), add("lost")(self), end])))
        same(await read(), "1: a")
      }
      await depot.failure(turn((self) => Effect.andThen(add("unfit")(self), Ref.set(self.state, 0.5))))
      same(
        await depot.failure(turn((self) => Effect.andThen(add("b")(self), Effect.fail("declined" as const)))),
        "declined"
      )
      await depot.restart()
      same(await read(), "2: a,b")
    })

    it("keep the writes of the turns before and after a turn that is rolled back", async () => {
      const { add, depot, read, texts, turn } = await open()
      const undone = turn((self) => Effect.andThen(texts.clear(self), add("x".repeat(513))(self)))
      const calls = [turn(add("b")), turn(add("c")), Effect.flip(undone), turn(add("d")), turn(add("e"))]
      const requests = await depot.requests(() => depot.run(Effect.all(calls, { concurrency: "unbounded" })))
      same(requests.filter(({ method }) => method === "commit").length < 4, options === GROUPED)
      await depot.restart()
      same(await read(), "5: a,b,c,d,e")
    })

    it("hide pending writes from readers, and accept writes only in a turn", async () => {
      const { add, depot, read, summary, texts, turn } = await open()
      let self: Self | undefined
      const slow = depot.fork(turn((own) => Effect.andThen(add("b")(self = own), Effect.sleep(1000))))
      await depot.until("the turn has written", () => self !== undefined)
      same(await depot.run(turn(summary, ONE, "Look")), "1: a")
      assert.match(
        await depot.failure(turn((own) => texts.set(own, "c", ""), ONE, "Look")),
        /^Encoding .*only a handler/
      )
      await depot.ended(slow)
      await depot.run(Process.commit(self!, add("d")(self!)))
      same(await read(), "3: a,b,d")
    })

    it("follow their process through moves, sleep and the loss of its node", async () => {
      const { add, depot, read, summary, turn } = await open("b")
      await depot.move("b")
      same(await depot.run(turn(summary, ONE, "Look")), "1: a")
      const calls = depot.fork(Effect.forEach([..."bcdef"], (key) => turn(add(key)), { concurrency: 2 }))
      await depot.move("a")
      await depot.ended(calls)
      await depot.asleep()
      await depot.run(turn(add("g")))
      depot.world.crash("a")
      await depot.until("b has taken over", () => depot.status("b", "a") === "dead")
      same(await read("b"), "7: a,b,c,d,e,f,g")
    })

    it("match the state and the acknowledged writes in each successful read, on both sides of a partition", async () => {
      const { add, depot, read, summary, turn } = await open("b")
      await depot.part(["a"], ["b"])
      const kept = ["a"]
      for (const [id, key] of ["bb", "ac", "bd", "ae"]) {
        if (await depot.run(Effect.isSuccess(turn(add(key!))), id)) kept.push(key!)
        for (const side of "ab") {
          const seen = await depot.run(Effect.option(turn(summary)), side)
          if (Option.isSome(seen)) same(seen.value, `${kept.length}: ${kept}`)
        }
      }
      await depot.heal()
      await depot.untilLasting("one copy is left", () => depot.running().length <= 1)
      assert.isAbove(kept.length, 2)
      same(await read(), `${kept.length}: ${kept}`)
    })

    it("roll back a call whose read fails in a store outage, even if its handler catches the error", async () => {
      const { add, depot, page, read, turn } = await open()
      depot.world.stores.change({ away: "refusing" })
      assert.match(
        await depot.failure(turn((self) => Effect.andThen(add("b")(self), Effect.exit(page(self))))),
        /has changed nothing/
      )
      depot.world.stores.heal()
      same(await read(), "1: a")
    })

    for (const kind of ["timer", "send"]) {
      it(`let a message (a ${kind}) take effect once after a store outage has ended`, async () => {
        const { add, codeOf, depot, page, read, returned, summary, turn } = await open()
        let tries = 0
        const code = codeOf((self) => {
          if (tries++ === 0) depot.world.stores.change({ away: "refusing" })
          return Effect.andThen(add("b")(self), page(self))
        })
        await depot.run(
          kind === "send"
            ? turn((self) => self.sendTo(ONE, code), TWO)
            : turn((self) => self.timers.after("Run", 99, { code }))
        )
        await depot.until("it has begun", () => tries > 0)
        await depot.pass(20_000)
        depot.world.stores.heal()
        await depot.eventually(turn(summary), (seen) => seen !== "1: a")
        await depot.asleep()
        same([await read(), returned], ["2: a,b", []])
        assert.isBelow(tries, 50)
      })
    }

    it("return a send to its sender if its handler exceeds a collection limit, and the next send is handled", async () => {
      const { add, codeOf, depot, read, returned, turn } = await open()
      await depot.run(
        turn((self) => Effect.forEach(["x".repeat(513), "b"], (key) => self.sendTo(ONE, codeOf(add(key)))), TWO)
      )
      await depot.until("it has come back", () => returned.length > 0)
      assert.include(returned[0], "512 bytes")
      await depot.asleep()
      same(await read(), "2: a,b")
    })

    it("log a timer whose handler exceeds a collection limit, and the timer is retried with pauses", async () => {
      const { add, codeOf, depot, read, turn } = await open()
      let tries = 0
      const code = codeOf((self) => (tries++, add("x".repeat(513))(self)))
      await depot.run(turn((self) => self.timers.after("Run", 100, { code })))
      assert.isAbove(await depot.until("it was tried ten times", () => tries >= 10, 600_000), 7 * 60_000)
      assert.include(depot.warnings(), "512 bytes")
      same(await read(), "1: a")
    })

    for (
      const how of [
        "clear",
        "stop",
        "unregister",
        "unregister asleep",
        "reset",
        "reset asleep",
        "reset moved",
        "unregister moved"
      ]
    ) {
      it(`are empty and removed from the store after their data is dropped (by ${how})`, async () => {
        const { add, depot, fill, numbers, read, Shelves, texts, turn } = await open(
          ...how.endsWith("moved") ? ["b"] : []
        )
        await depot.run(Effect.all([fill(upTo(1100), ""), turn(add("other"), TWO)]))
        if (how.endsWith("asleep")) await depot.asleep()
        if (how.endsWith("moved")) await depot.move("b")
        if (how === "clear") {
          await depot.run(turn((self) => Effect.all([texts.clear(self), numbers.clear(self), Ref.set(self.state, 0)])))
        } else if (how === "stop") await depot.run(turn((self) => Effect.andThen(add("last")(self), self.stop)))
        else if (how.startsWith("unregister")) await depot.run(Shelves.use((shelves) => shelves.unregister(ONE)))
        else await depot.run(Supervisor.Supervisor.use(({ reset }) => reset("Shelves", ONE, { dropState: true })))
        assert.match((await depot.eventually(itemKeys("entry"), ({ length }) => length <= 1)).join(), /other$/)
        same([await read(), (await depot.run(itemKeys("collections"))).length], ["0: ", 1])
      })
    }

    it("finish removing old entries after a crash during the cleanup, and keep the entries written later", async () => {
      const { depot, fill, numbers, turn } = await open()
      await depot.run(fill(upTo(3500), ""))
      await depot.run(turn((self) => Effect.andThen(numbers.clear(self), numbers.set(self, 1, "new"))))
      await depot.restart()
      await depot.eventually(itemKeys("sweep"), ({ length }) => length === 0)
      same((await depot.run(itemKeys("entry"))).length, 2)
      same(await depot.run(turn((self) => numbers.get(self, 1))), Option.some("new"))
    })
  })
}

describe("a collection rejects", () => {
  it("a write that exceeds a limit, and rolls back the turn without a restart", async () => {
    const program = plainProgram()
    const { get, numbers, texts, turn } = program
    const depot = await openDepot(program)
    const many = (count: number, bytes: number) => (self: Self) =>
      Effect.forEach(upTo(count), (n) => numbers.set(self, n, "x".repeat(bytes)))
    const refused: ReadonlyArray<readonly [Code<unknown>, RegExp]> = [
      [(self) => texts.set(self, "é".repeat(257), ""), /more than 512 bytes/],
      [(self) => texts.get(self, "\ud800"), /not a well-formed string/],
      [(self) => texts.remove(self, 1 as never), /not a well-formed string/],
      [(self) => texts.set(self, "a", 1 as never), /"a" does not encode/],
      ...[0.5, NaN, 2 ** 53].map((key) => [(self: Self) => numbers.get(self, key), /not a safe integer/] as const),
      ...[0, 1.5, 1001].map((limit) => [(self: Self) => texts.list(self, { limit }), /from 1 to 1000/] as const),
      [(self) => numbers.getAll(self, upTo(1001)), /at most 1000 keys/],
      [many(1, 128 * 1024), /more than 131072/],
      [many(10_001, 0), /10000 writes/],
      [many(33, 131_000), /4194304 bytes/]
    ]
    await depot.run(get())
    const epoch = depot.epoch("a", ONE)
    for (const [code, why] of refused) {
      assert.match(await depot.failure(turn((self) => Effect.andThen(Ref.set(self.state, 1), code(self)))), why)
    }
    same([await depot.run(get()), await depot.run(itemKeys("entry")), depot.epoch("a", ONE)], [0, [], epoch])
    for (const code of [many(10_000, 0), many(31, 131_000), many(31, 131_000)]) await depot.run(turn(code))
  })

  it("the `self` of a process of another type", async () => {
    const program = plainProgram()
    const foreign = Collection.of(Process.make("Other", { state: Schema.Int, protocol: [] }), "texts", Schema.Int)
    assert.match(
      await (await openDepot(program)).failure(program.turn((self) => foreign.set(self, "a", 1))),
      /another process type/
    )
  })

  it("an invalid declaration", () => {
    const { Shelf } = plainProgram()
    assert.throws(() => Collection.of(Shelf, "texts", Schema.Int), /declared twice/)
    for (const name of ["", "\n1", "x".repeat(101)]) {
      assert.throws(() => Collection.of(Shelf, name, Schema.Int), /printable/)
    }
    assert.throws(() => Collection.of(Shelf, "new", Schema.Int, { keys: "int" as never }), /integer/)
  })

  itVirtual("a sworm in memory at startup", () =>
    Effect.gen(function* () {
      const Note = Process.make("Note", { state: Schema.Int, protocol: [] })
      Collection.of(Note, "lines", Schema.String)
      class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], durable: false }) {}
      const notes = Layer.provide(Notes.layer, Notes.toLayer(Note, { init: () => Effect.succeed(0), handlers: {} }))
      const built = Layer.build(notes.pipe(Layer.provide(Memory.layer), Layer.provide(SnapshotStore.layerMemory)))
      assert.match(String(yield* Effect.exit(built)), /has a collection, but .* not durable/)
    }))
})
