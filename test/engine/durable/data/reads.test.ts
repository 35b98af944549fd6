import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Collection, Process, Sends, States, Sworm } from "@sworm/sworm"
import { steer } from "../../support.ts"
import { ONE, openDepot, upTo } from "./shelves.ts"
import type { FoundItems } from "../../../../src/model/rows/transactions.ts"

const same = assert.deepStrictEqual

class Admission extends RpcMiddleware.Service<Admission>()("Admission") {}

const coded = { payload: { code: Schema.Int }, success: Schema.Unknown }
const protocol = [
  Rpc.make("Run", coded),
  Rpc.make("Keyed", { ...coded, primaryKey: ({ code }) => `${code}` }),
  Rpc.make("Look", coded).annotate(Process.Reads, true),
  Rpc.make("Flow", { ...coded, stream: true }),
  Rpc.make("Watch", { ...coded, stream: true }).annotate(Process.Reads, true).middleware(Admission),
  Rpc.make("Decline", { payload: coded.payload, error: Schema.String }),
  Rpc.make("Later", { payload: { code: Schema.Int, by: Schema.String } })
] as const
const Shelf = Process.make("Shelf", { state: Schema.Int, protocol, reentrant: true })
const numbers = Collection.of(Shelf, "numbers", Schema.Int, { keys: "integer" })
const Shelves = Sworm.Service<"Shelves">()("Shelves", { processes: [Shelf], durable: true, placement: steer })

type Self = Collection.CollectionOwner<number>
type Code = (self: Self) => Effect.Effect<unknown>
const CALLS = ["Run", "Keyed", "Look", "Flow", "Watch"] as const

const replaceBy = (keys: ReadonlyArray<number>): Code => (self) =>
  Effect.andThen(numbers.clear(self), Effect.forEach(keys, (key) => numbers.set(self, key, key), { discard: true }))
const count: Code = (self) => Effect.map(numbers.list(self), ({ entries }) => entries.length)
let unknownKey = 0
/** Also asks for a key that the process can't remember, so that it needs the store. */
const readOne = (self: Self) => Effect.map(numbers.getAll(self, [1, --unknownKey]), ([one]) => Option.getOrNull(one!))

/** A process with the entries 0, 1 and 2, whose handlers run the code that they are given. */
const open = async (ids = ["a"], run?: Code) => {
  const codes: Array<Code> = []
  const codeOf = (code: Code) => ({ code: codes.includes(code) ? codes.indexOf(code) : codes.push(code) - 1 })
  const handle = ({ code }: { readonly code: number }, self: Self) => codes[code]!(self)
  const flow = (payload: { readonly code: number }, self: Self) => Stream.fromEffect(handle(payload, self))
  const life = { starts: 0 }
  const hosted = Shelves.toLayer(Sends.from(Shelf, [Shelf]), {
    init: () => Effect.sync(() => (life.starts++, 0)),
    handlers: {
      Run: handle,
      Keyed: handle,
      Look: handle,
      Flow: flow,
      Watch: flow,
      Decline: () => Effect.fail("no"),
      Later: ({ by, code }, self) =>
        by === "a timer"
          ? Effect.asVoid(self.timers.after("Run", 100, { code }))
          : self.send(Shelf, ONE, by === "a send" ? "Run" : "Decline", { code })
    },
    returned: ({ payload }, self) => Effect.asVoid(handle(payload, self)),
    run
  })
  const layer = Shelves.layer.pipe(Layer.provide(hosted), Layer.provide(Layer.succeed(Admission)((handler) => handler)))
  const depot = await openDepot({ Shelves, layer }, ids)
  const client = Effect.map(Shelves, (shelves) => shelves.ensure(Shelf, ONE, {}))
  const shown: Array<unknown> = []
  const call = (tag: typeof CALLS[number], code: Code) =>
    Effect.flatMap(
      client,
      (shelf): Effect.Effect<unknown, unknown> =>
        tag === "Flow" || tag === "Watch"
          ? Effect.map(Stream.runForEach(shelf[tag](codeOf(code)), (one) => Effect.succeed(shown.push(one))), () =>
            shown.at(-1))
          : shelf[tag](codeOf(code))
    )
  const away = () => depot.world.stores.change({ away: "refusing" }, { store: "snapshots" })
  await depot.run(call("Run", replaceBy(upTo(3))))
  return { away, call, client, codeOf, depot, life, shown }
}

describe("a collection read while the store is unavailable", () => {
  const fallbacks: ReadonlyArray<(read: Effect.Effect<unknown>) => Effect.Effect<unknown>> = [
    Effect.orElseSucceed(() => "missing"),
    Effect.orDie,
    Effect.catchCause(() => Effect.succeed("missing")),
    Effect.catchCause(() => Effect.die("missing")),
    Effect.race(Effect.delay(Effect.succeed("missing"), 100))
  ]

  for (const tag of CALLS) {
    it(`fails the call with StoreUnavailable, even if the handler catches the error (message: ${tag})`, async () => {
      const { away, call, depot, life, shown } = await open(["a", "b"])
      const calls = fallbacks.map((fallback) => call(tag, (self) => fallback(readOne(self))))
      await depot.pass(1000)
      away()
      for (const one of calls) {
        for (const id of "ab") assert.propertyVal(await depot.run(Effect.flip(one), id), "code", "StoreUnavailable")
      }
      same(shown, [])
      depot.world.stores.heal()
      same([await depot.run(Effect.all(calls)), life.starts], [calls.map(() => 1), 1])
    })
  }

  it("fails a stream that waits for the reading fiber", async () => {
    const { away, call, depot } = await open()
    away()
    const flow = call("Flow", (self) => Effect.andThen(Effect.forkChild(readOne(self)), Effect.never))
    assert.include(await depot.failure(flow), "(StoreUnavailable)")
  })

  it("fails a reentrant call, and no handler commits a fallback value", async () => {
    const { away, call, client, codeOf, depot, life } = await open()
    const shelf = await depot.run(client)
    const heal = Effect.sync(() => depot.world.stores.heal())
    const inner = Effect.orDie(Effect.flip(shelf.Run(codeOf((self) => Effect.orDie(readOne(self))))))
    away()
    assert.propertyVal(await depot.run(call("Run", () => Effect.tap(inner, heal))), "code", "StoreUnavailable")
    away()
    await depot.failure(
      call(
        "Run",
        (self) =>
          Effect.catchCause(
            readOne(self),
            () => Effect.all([Ref.set(self.state, -1), heal, Effect.ignore(shelf.Run(codeOf(readOne)))])
          )
      )
    )
    same([await depot.run(call("Run", (self) => Ref.get(self.state))), life.starts], [0, 1])
  })

  for (const by of ["a timer", "a send", "returned", "run", "a forked fiber"]) {
    it(`is retried if it is made by background work (${by})`, async () => {
      const seen: Array<unknown> = []
      let tries = 0
      const code: Code = (self) =>
        Effect.suspend(() => {
          if (tries++ === 0) away()
          return Effect.map(Effect.orElseSucceed(readOne(self), () => "missing"), (value) => seen.push(value))
        })
      const delayed: Code = (self) => Effect.delay(code(self), 1000)
      const { away, call, client, codeOf, depot, life } = await open(["a"], by === "run" ? delayed : undefined)
      if (by === "a forked fiber") {
        await depot.run(call("Look", (self) => Effect.asVoid(Effect.forkDetach(delayed(self)))))
      } else if (by !== "run") await depot.run(Effect.flatMap(client, (shelf) => shelf.Later({ ...codeOf(code), by })))
      await depot.until("it has begun", () => tries > 0)
      await depot.pass(20_000)
      depot.world.stores.heal()
      await depot.until("it has read", () => seen.length > 0)
      same([seen, life.starts], [[1], 1])
    })
  }
})

describe("if all entries of a collection are replaced", () => {
  it("a slow read that arrives after the old entries were removed is repeated", async () => {
    const { call, depot } = await open()
    depot.world.stores.change({ delay: { minMs: 500, maxMs: 500 } })
    const reads = depot.fork(Effect.all([call("Look", count), call("Flow", readOne)], { concurrency: 2 }))
    await depot.pass(100)
    depot.world.stores.heal()
    await depot.run(call("Run", replaceBy(upTo(5))))
    same(await depot.ended(reads), Exit.succeed<[number, number]>([5, 1]))
  })

  it("again and again, each read still returns a complete set of entries", async () => {
    const { call, depot } = await open()
    depot.world.stores.change({ delay: { minMs: 0.1, maxMs: 40 } })
    for (const _ of upTo(2)) depot.fork(Effect.forever(call("Run", replaceBy(upTo(3)))))
    for (const _ of upTo(15)) same(await depot.run(Effect.all([call("Look", count), call("Watch", readOne)])), [3, 1])
  })

  it("between two pages of a read, a reading handler is retried, and a reading stream fails", async () => {
    const { call, depot } = await open()
    const twoPages: Code = Effect.fnUntraced(function* (self) {
      const first = yield* numbers.list(self, { limit: 2 })
      const second = yield* Effect.delay(numbers.list(self, first.next), 500)
      return [...first.entries, ...second.entries].map(({ key }) => key)
    })
    const [handler, ...streams] = (["Look", "Flow", "Watch"] as const).map((tag) => depot.fork(call(tag, twoPages)))
    await depot.run(Effect.delay(call("Run", replaceBy([-3, -2, -1])), 100))
    same(await depot.ended(handler!), Exit.succeed([-3, -2, -1]))
    for (const stream of streams) assert.include(String(await depot.ended(stream)), "cleared between two of its pages")
  })

  it("a running States.entries fails, whereas other writes don't make it fail", async () => {
    const { call, depot } = await open()
    await depot.run(call("Run", replaceBy(upTo(600))))
    const scanDuring = (code: Code) =>
      States.entries(Shelves, numbers, ONE).pipe(
        Stream.tap(({ key }) => key === 0 ? Effect.andThen(call("Run", code), Effect.sleep(1000)) : Effect.void),
        Stream.runCount
      )
    same(await depot.run(scanDuring((self) => numbers.set(self, 1, 5))), 600)
    assert.include(await depot.failure(scanDuring(replaceBy(upTo(600)))), "was cleared while it was read")
  })

  it("before States.check reads the first page, the new entries are checked", async () => {
    const { call, depot } = await open()
    const stop = depot.world.stores.observe(({ method }) => {
      if (method === "range") depot.world.stores.change({ delay: { minMs: 500, maxMs: 500 } })
    })
    const checked = depot.fork(States.check(Shelves))
    await depot.pass(100)
    stop()
    depot.world.stores.heal()
    await depot.run(call("Run", replaceBy(upTo(5))))
    same(Exit.map(await depot.ended(checked), ({ entries }) => entries), Exit.succeed(5))
  })
})

describe("a range of keys in a collection", () => {
  it.each([[100, false], [1000, false], [1000, true]])(
    "is read in linear time by a loop that removes %i entries (reverse: %s)",
    async (size, reverse) => {
      const { call, depot } = await open()
      await depot.run(call("Run", replaceBy(upTo(size))))
      let read = 0
      depot.world.stores.observe(({ result }) =>
        void (read += (result as Partial<FoundItems> | undefined)?.items?.length ?? 0)
      )
      const removeAll: Code = Effect.fnUntraced(function* (self) {
        yield* Effect.repeat(numbers.removeRange(self, { limit: 20, reverse }), { while: ({ hasMore }) => hasMore })
        yield* numbers.set(self, 50, 50)
        return yield* numbers.count(self)
      })
      same(await depot.run(call("Run", removeAll)), 1)
      assert.isAtLeast(read, size)
      assert.isAtMost(read, 3.1 * size)
    }
  )

  it("is counted over several pages, and removed up to a limit", async () => {
    const { call, depot } = await open()
    const run = (code: Code) => depot.run(call("Run", code))
    await run(replaceBy(upTo(2001)))
    same(await depot.run(call("Look", (self) => numbers.count(self))), 2001)
    same(await run((self) => numbers.count(self, { after: 0 })), 2000)
    same(await run((self) => numbers.removeRange(self, { before: 1100 })), { removed: 100, hasMore: true })
    same(await run((self) => numbers.removeRange(self, { before: 1100, limit: 1000 })), {
      removed: 1000,
      hasMore: false
    })
    same(await run((self) => numbers.count(self)), 901)
  })

  it("is not removed by a read-only handler, or with a misspelt bound", async () => {
    const { call, depot } = await open()
    const refusal = async (tag: "Look" | "Run", options: object) =>
      String(await depot.run(Effect.flip(call(tag, (self) => numbers.removeRange(self, options)))))
    assert.include(await refusal("Look", {}), "only a handler that may change the state")
    assert.include(await refusal("Run", { befor: 1 }), "befor")
    assert.include(await refusal("Run", 1 as never), "takes options")
    same(await depot.run(call("Run", count)), 3)
  })
})
