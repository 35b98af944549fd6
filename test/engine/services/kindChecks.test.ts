// A node doesn't start if a sworm's kind is unclear or can't be met, or if the sworm has an option of a removed mode.
import { describe, expect, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Schema } from "effect"
import { Memory, Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Postgres from "@sworm/sworm/postgres"

type Backend = Layer.Layer<Sworm.Backend, unknown>

interface Declaration {
  readonly sworm?: object
  readonly type?: object
  readonly implementation?: object
}

const withStore: Backend = Layer.provide(Memory.layerTest, SnapshotStore.layerMemory)

const roomsOf = ({ implementation, sworm, type }: Declaration) => {
  const Room = Process.make("Room", { state: Schema.Int, protocol: [], ...type })
  class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], ...sworm }) {}
  const code = Rooms.toLayer(Room, { init: () => Effect.succeed(0), handlers: {}, ...implementation })
  return { host: Layer.provide(Rooms.layer, code), client: Rooms.layerClient }
}

/** Builds a node, and returns the message of its `InvalidInput`, or "started". */
const start = async (makeNode: () => Layer.Layer<never, unknown>): Promise<string> => {
  const exit = await Effect.runPromiseExit(Effect.scoped(Effect.suspend(() => Layer.build(makeNode()))))
  if (Exit.isSuccess(exit)) return "started"
  const error = Cause.squash(exit.cause)
  expect(error).toBeInstanceOf(SwormError.InvalidInput)
  return String(error)
}

const host = (declaration: Declaration, backend: Backend = withStore): Promise<string> =>
  start(() => Layer.provide(roomsOf(declaration).host, backend))

describe("a node with a store", () => {
  it.each([{}, { snapshot: "eachCall" }])("refuses to host a sworm that omits `durable` (%j)", async (sworm) => {
    expect(await host({ sworm })).toMatch(/sworm "Rooms".*Add durable: true .* or durable: false/)
  })

  it.each([true, false])("hosts a sworm with durable: %s", async (durable) => {
    expect(await host({ sworm: { durable } })).toBe("started")
  })

  it("needs no `durable` of a sworm that it only calls", async () => {
    expect(await start(() => Layer.provide(roomsOf({}).client, withStore))).toBe("started")
  })
})

describe("a node without a store", () => {
  it("hosts a sworm that omits `durable`", async () => {
    expect(await host({}, Memory.layerTest)).toBe("started")
  })

  it("refuses to host a durable sworm", async () => {
    expect(await host({ sworm: { durable: true } }, Memory.layerTest)).toMatch(/has no store\. Use Setup\.layer/)
  })

  it("says where the store belongs if only the sworm's layer has it", async () => {
    const rooms = roomsOf({ sworm: { durable: true } }).host
    const node = () => Layer.provide(rooms, [Memory.layerTest, SnapshotStore.layerMemory])
    expect(await start(node)).toContain("Provide the store to the backend")
  })
})

describe("an option of a removed mode fails at the start, with its upgrade step:", () => {
  const durable = true
  const periodic = { snapshot: { every: "1 second" } }
  const replicated = { snapshot: { every: "call", replicas: 1 } }

  it.each<[string, Declaration, RegExp]>([
    [
      'names: "durable"',
      { sworm: { names: "durable" } },
      /names .* removed\. Replace names: "durable" by durable: true/
    ],
    ['names: "memory"', { sworm: { names: "memory" } }, /names .* removed\..* names: "memory" by durable: false/],
    ["a period in a durable sworm", { sworm: { durable, ...periodic } }, /every of sworm "Rooms" .* groupCommit: true/],
    ["a period in its type", { sworm: { durable }, type: periodic }, /every of "Room" .* groupCommit: true/],
    ["replicas in a durable sworm", { sworm: { durable, ...replicated } }, /replicas of sworm "Rooms" .* Leave it out/],
    ["replicas in its type", { sworm: { durable }, type: replicated }, /replicas of "Room" .* Leave it out/],
    [
      "resolveConflict in a durable sworm",
      { sworm: { durable }, implementation: { resolveConflict: Math.max } },
      /resolveConflict of "Room" .* Leave it out/
    ]
  ])("%s", async (_, declaration, step) => {
    expect(await host(declaration)).toMatch(step)
  })

  // The options are checked before a backend connects, so these need neither a server nor a node.
  it.each<[string, (options: never) => unknown]>([
    ["etcd", Etcd.layerClient],
    ["PostgreSQL", Postgres.layerClient]
  ])("sleepingNames on %s", async (_, layer) => {
    for (const sleepingNames of [true, false]) {
      const node = () => layer({ sleepingNames } as never) as Layer.Layer<never>
      expect(await start(node)).toMatch(/sleepingNames .* removed\. Leave it out/)
    }
  })
})

it.each([
  { durable: true, snapshot: { every: "call", replicas: 0, groupCommit: true } },
  { durable: false, snapshot: { every: "1 second", replicas: 2 } }
])("the options that remain are accepted (%j)", async (sworm) => {
  const implementation = sworm.durable ? {} : { resolveConflict: Math.max }
  expect(await host({ sworm, implementation })).toBe("started")
})
