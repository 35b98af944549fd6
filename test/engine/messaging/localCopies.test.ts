// A value that passes within a node has only the fields of its schema, and shares no mutable object with its source.
import { expect, it } from "@effect/vitest"
import { Chunk, Effect, HashMap, Layer, Option, Predicate, Redacted, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Dice } from "../../support/faultScripts.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { steer } from "../support.ts"
import { generateSample } from "./generatedSchemas.ts"

const partsOf = (value: object): ReadonlyArray<readonly [unknown, unknown]> => {
  if (Redacted.isRedacted(value)) return [["value", Redacted.value(value)]]
  if (value instanceof Date || value instanceof URL) return [["text", value.toJSON()]]
  const isList = value instanceof Map || value instanceof Set || HashMap.isHashMap(value) || Chunk.isChunk(value)
  return Object.entries(isList ? [...value] : value)
}

/** Returns all data and classes in a value. Vitest's own comparison doesn't look into `Redacted`. */
const shapeOf = (value: unknown): unknown =>
  Predicate.isObjectOrArray(value)
    ? [value.constructor.name, ...partsOf(value).map(([key, part]) => [key, shapeOf(part)]).sort()]
    : value

const objectsIn = (value: unknown): ReadonlyArray<object> =>
  Predicate.isObjectOrArray(value) ? [value, ...partsOf(value).flatMap(([, part]) => objectsIn(part))] : []

const expectCopy = (copy: unknown, original: unknown, expected: unknown): void => {
  expect(shapeOf(copy)).toEqual(shapeOf(expected))
  const originals = new Set(objectsIn(original))
  expect(objectsIn(copy).filter((object) => originals.has(object))).toEqual([])
}

type AnyClient = Record<
  string,
  (payload?: unknown) => Effect.Effect<unknown, unknown> & Stream.Stream<unknown, unknown>
>

it("A local call gives the result of a remote call, for 150 generated schemas", () => {
  const dice = new Dice(seededRandom(1))
  const samples = Array.from({ length: 150 }, (_, at) => generateSample(dice, at % 4))
  const received: Array<unknown> = []
  const protocol = samples.flatMap(({ schema }, at) => [
    Rpc.make(`Get${at}`, { payload: { value: schema }, success: schema }),
    Rpc.make(`List${at}`, { success: schema, error: schema, stream: true }),
    Rpc.make(`Fail${at}`, { error: schema })
  ])
  const handlers = samples.flatMap(({ value }, at) => [
    [`Get${at}`, (payload: { readonly value: unknown }) => Effect.sync(() => (received.push(payload.value), value))],
    [`List${at}`, () => Stream.concat(Stream.succeed(value), Stream.fail(value))],
    [`Fail${at}`, () => Effect.fail(value)]
  ])
  const Shop = Process.make("Shop", { protocol: protocol as [] })
  class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop], placement: steer, durable: false }) {}
  const ShopLayer = Shops.toLayer(Shop, { init: () => Effect.void, handlers: Object.fromEntries(handlers) })
  return TestCluster.run(Layer.provide(Shops.layer, ShopLayer), { nodes: ["a", "b"] }, function* (cluster) {
    const resultsOn = (node: string, at: number) =>
      cluster.on(
        node,
        Shops.use(Effect.fnUntraced(function* (shops) {
          const shop = shops.ensure(Shop, "shop@a", {}) as AnyClient
          const response = yield* shop[`Get${at}`]!({ value: samples[at]!.value })
          const elements = yield* Stream.runCollect(Stream.catch(shop[`List${at}`]!(), Stream.succeed))
          return [response, received.pop(), yield* Effect.flip(shop[`Fail${at}`]!()), ...elements]
        }))
      )
    for (const [at, { value }] of samples.entries()) {
      const [local, remote] = [yield* resultsOn("a", at), yield* resultsOn("b", at)]
      expect(local).toHaveLength(5)
      expectCopy(local, value, remote)
      expect(JSON.stringify(shapeOf(local), (_, part) => typeof part === "bigint" ? 0 : part)).not.toContain("s3cret")
    }
  })
})

const Names = Schema.Struct({ names: Schema.Json })
const Token = Schema.Redacted(Schema.Struct({ id: Schema.String }), { disallowJsonEncode: true })
const Table = Schema.Struct({
  seats: Schema.optionalKey(Schema.Int).pipe(Schema.withConstructorDefault(Effect.succeed(2)))
})
const Adult = Schema.Struct({ age: Schema.Int })

class Full extends Schema.TaggedError<Full>()("Full", { note: Schema.String }) {}
class Banned extends Schema.TaggedError<Banned>()("Banned", { note: Schema.String }) {}

const Club = Process.make("Club", {
  args: { names: Schema.Json },
  state: Schema.Struct({ members: Schema.mutable(Schema.Array(Schema.String)) }),
  protocol: [
    Rpc.make("Join", { payload: { name: Schema.String }, success: Schema.Array(Schema.String) }),
    Rpc.make("Args", { success: Names }),
    Rpc.make("Keep", { payload: { value: Schema.Any } }),
    Rpc.make("Book", { payload: { table: Table }, success: Table }),
    Rpc.make("Kept", { success: Schema.Any }),
    Rpc.make("Token", { success: Token }),
    Rpc.make("Invalid", { success: Schema.Union([Schema.Struct({ name: Schema.String }), Adult]) }),
    Rpc.make("Wrong", { success: Schema.String }),
    Rpc.make("Undeclared"),
    Rpc.make("Lookalike", { error: Full })
  ]
})
class Clubs extends Sworm.Service<Clubs>()("Clubs", { processes: [Club], metadata: Names }) {}

const EMPTY = { members: [] }
let kept: unknown
const ClubLayer = Clubs.toLayer(Club, {
  init: () => Effect.succeed(EMPTY),
  handlers: {
    Join: ({ name }, { state }) => Effect.map(Ref.get(state), ({ members }) => (members.push(name), members)),
    Args: (_, { args }) => Effect.succeed(args),
    Keep: ({ value }) => Effect.sync(() => kept = value),
    Book: ({ table }) => Effect.succeed(table),
    Kept: () => Effect.succeed(kept),
    Token: () => Effect.succeed(Redacted.make({ id: "one", secret: "s3cret" })),
    Invalid: () => Effect.succeed({ age: 1.5, secret: "s3cret" }),
    Wrong: () => Effect.succeed({ secret: "s3cret" } as never),
    Undeclared: () => Effect.fail({ secret: "s3cret" } as never),
    Lookalike: () => Effect.fail(new Banned({ note: "s3cret" }) as never)
  }
})

type ClubsClient = Effect.Success<typeof Clubs>

const itAlone = (
  title: string,
  test: (clubs: ClubsClient) => Generator<Effect.Effect<unknown, unknown>, void, never>
) =>
  itVirtual(
    title,
    () =>
      Effect.provide(
        Clubs.use(Effect.fnUntraced(test)),
        Clubs.layer.pipe(Layer.provide(ClubLayer), Layer.provide(Memory.layer))
      )
  )

itAlone("Processes whose init returns one constant have separate states", function* (clubs) {
  yield* clubs.ensure(Club, "chess", { names: [] }).Join({ name: "ada" })
  expect(yield* clubs.ensure(Club, "go", { names: [] }).Join({ name: "bo" })).toEqual(["bo"])
})

itAlone(
  "Args, metadata and the values of a sworm don't change with the objects of their writer or reader",
  function* (clubs) {
    const given = { names: ["ada"] }
    yield* clubs.register("chess", Club, given, { metadata: given })
    yield* clubs.putMeta("founders", given)
    given.names.push("writer")
    const reads: ReadonlyArray<Effect.Effect<unknown, unknown>> = [
      clubs.client(Club, "chess").Args(),
      Effect.map(clubs.entry("chess"), (entry) => Option.getOrThrow(entry).metadata),
      Effect.map(clubs.meta("founders"), Option.getOrThrow)
    ]
    for (const read of reads) {
      ;((yield* read) as typeof given).names.push("reader")
      expect(yield* read).toEqual({ names: ["ada"] })
    }
  }
)

itAlone("A cast doesn't share its payload, and Schema.Any passes only what isn't data by reference", function* (clubs) {
  const club = clubs.ensure(Club, "chess", { names: [] })
  const cycle: Array<unknown> = []
  cycle.push(cycle)
  for (const value of [{ run: () => "done" }, [new AbortController()], cycle]) {
    yield* club.Keep({ value })
    expect(yield* club.Kept() as Effect.Effect<unknown, unknown>).toBe(value)
  }
  const data = { at: new Date(1), bytes: Uint8Array.of(1), list: [{}] }
  yield* clubs.cast(Club, "chess", "Keep", { value: data })
  yield* club.Args()
  expectCopy(kept, data, data)
})

itAlone("A payload gets its defaults, even if it is valid without them", function* (clubs) {
  expect(yield* clubs.ensure(Club, "chess", { names: [] }).Book({ table: {} })).toEqual({ seats: 2 })
})

itAlone("A value that only a local call can return has no undeclared fields either", function* (clubs) {
  const club = clubs.ensure(Club, "chess", { names: [] })
  expect(Redacted.value(yield* club.Token())).toEqual({ id: "one" })
  expect(yield* club.Invalid()).toEqual({ age: 1.5 })
})

itAlone("A response or an error without the structure of its schema fails, as on another node", function* (clubs) {
  const club = clubs.ensure(Club, "chess", { names: [] })
  const errors = yield* Effect.all([
    Effect.flip(club.Wrong()),
    Effect.flip(club.Undeclared()),
    Effect.flip(club.Lookalike())
  ])
  expect(errors).toMatchObject([
    { code: "Encoding", detail: expect.stringContaining('reply to "Wrong": Expected string') },
    { code: "Encoding", detail: expect.stringContaining("add its schema to the option error") },
    { code: "Encoding" }
  ])
  expect(JSON.stringify(errors)).not.toContain("s3cret")
})
