// After a move without a state, a process has no state until its deferred `init` returns. Nothing may use a state meanwhile.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Latch, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Index, Membership, Process, Supervisor, Sworm, View } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const NAME = "room@a"
const INIT_MS = 3000

const slowOnB = (node: string): Effect.Effect<void> => node === "b" ? Effect.sleep(INIT_MS) : Effect.void

/** Records the tags of a node's events. */
const noting = (events: Array<string>) =>
  Layer.effectDiscard(
    Supervisor.Supervisor.use((supervisor) =>
      Effect.forkScoped(Stream.runForEach(supervisor.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
    )
  )

interface RoomOptions {
  readonly durable?: boolean
  /** Runs in `init` on each node. `setTimer` sets a timer that never fires during a test. */
  readonly onInit?: (node: string, setTimer: Effect.Effect<unknown>) => Effect.Effect<unknown, string>
}

/** Moves a room, whose state is the node on which `init` has run, from `a` to `b`. Returns while `init` runs there. */
const moveRoom = async ({ durable = false, onInit = slowOnB }: RoomOptions = {}) => {
  const Room = Process.make("Room", {
    state: Schema.Struct({ node: Schema.String }),
    protocol: [Rpc.make("Tick"), Rpc.make("Crash")]
  })
  const Where = View.of(Room, "Where", Schema.String, ({ node }) => node)
  const byNode = durable ? Index.of(Room, "byNode", ({ node }) => [node]) : undefined
  const settings = { processes: [Room], durable, placement: steer, redistribution: "passive" } as const
  class Rooms extends Sworm.Service<{ readonly "~rooms": never }>()("Rooms", settings) {}
  const [events, saved]: [Array<string>, Array<unknown>] = [[], []]
  const codeOn = (node: string) =>
    Rooms.toLayer(Room, {
      init: ({ timers }) => Effect.as(onInit(node, timers.after("Tick", "1 hour")), { node }),
      beginHandoff: () => Effect.succeed(Handoff.restart),
      stop: (_, { state }) => Effect.map(Ref.get(state), (last) => void saved.push(last)),
      handlers: { Tick: () => Effect.void, Crash: () => Effect.die("as the test says") }
    })
  const cluster = new EngineCluster(
    (node) => ({ service: Rooms, layer: Layer.provide(Rooms.layer, [noting(events), codeOn(node)]) }),
    { database: durable, strict: () => ({}) }
  )
  await cluster.form("a", "b")
  await cluster.get("a", (rooms) => rooms.register(NAME, Room, {}))
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  const warnings = () => cluster.world.nodes.get("b")!.machine.warnings
  return { Room, Rooms, Where, byNode, cluster, events, saved, warnings }
}

describe("a process that has moved without its state, and whose init runs only after the move,", () => {
  it("shows its followers the state that init returns as their first value", async () => {
    const { cluster, Where } = await moveRoom()
    expect(await cluster.get("b", (rooms) => Stream.runCollect(Stream.take(rooms.follow(Where, NAME), 1)))).toEqual([
      "b"
    ])
  })

  it("stores nothing while init runs, even if init sets a timer", async () => {
    const { cluster, warnings } = await moveRoom({
      durable: true,
      onInit: (node, setTimer) => node === "b" ? Effect.andThen(setTimer, slowOnB(node)) : Effect.void
    })
    await cluster.pass(2 * INIT_MS)
    expect(warnings()).toEqual([])
  })

  it("is indexed by the state that init returns, before its first message", async () => {
    const { byNode, cluster, Rooms } = await moveRoom({ durable: true })
    await cluster.pass(2 * INIT_MS)
    const found = await cluster.get("b", () => Stream.runCollect(Index.find(Rooms, byNode!)) as Effect.Effect<unknown>)
    expect(found).toEqual([{ name: NAME, key: ["b"] }])
  })

  it("rejects an operator's state correction, which the result of init would overwrite", async () => {
    const { cluster, Where } = await moveRoom({ durable: true })
    const answer = await cluster.get("b", () =>
      Effect.gen(function* () {
        const node = nodeInternalsOf(yield* Membership.Membership)!
        const { revision } = yield* node.states.get("Rooms", NAME)
        const correction = { sworm: "Rooms", name: NAME, revision, state: { node: "corrected" } }
        return yield* Effect.match(node.correct(correction), { onFailure: String, onSuccess: () => "accepted" })
      }))
    await cluster.pass(2 * INIT_MS)
    const shown = await cluster.get("b", (rooms) => Stream.runCollect(Stream.take(rooms.follow(Where, NAME), 1)))
    expect({ answer, shown }).toEqual({ answer: expect.stringContaining("try again"), shown: ["b"] })
  })

  it("reports no lost state if it crashes with its initial state unchanged", async () => {
    const { cluster, events, Room } = await moveRoom()
    await cluster.pass(2 * INIT_MS)
    events.length = 0
    await cluster.ask("b", (rooms) => rooms.client(Room, NAME).Crash())
    await cluster.pass(2 * INIT_MS)
    expect(events).toContain("Crashed")
    expect(events).not.toContain("StateLost")
  })

  it("doesn't warn of an invalid state if the last node leaves", async () => {
    const { cluster, warnings } = await moveRoom({ onInit: (node) => node === "b" ? Effect.never : Effect.void })
    const logged = warnings()
    await cluster.leave("a")
    await cluster.leave("b")
    expect(logged.filter((line) => line.includes("doesn't fit its schema"))).toEqual([])
  })

  it("gets no call of its stop hook during a retry of init", async () => {
    let starts = 0
    // The process starts on a, fails on b and on a, and then retries.
    const onInit = () =>
      ++starts === 1
        ? Effect.void
        : starts < 4
        ? Effect.fail("no setting")
        : Effect.uninterruptible(Effect.sleep(20_000))
    const { cluster, saved } = await moveRoom({ onInit })
    await cluster.until("the retry has begun", () => starts === 4)
    await cluster.get("a", (rooms) => rooms.unregister(NAME))
    await cluster.pass(30_000)
    expect(saved).toEqual([{ node: "a" }])
  })
})

/**
 * Heals a network partition while `init` runs on `b`, and another instance runs on `c`. The instance with the higher epoch
 * survives, and each crash on `c` raises the epoch there. The state lists the nodes on which `init` has run.
 */
const healDuringInit = async (crashesOnC: number) => {
  const Hall = Process.make("Hall", {
    state: Schema.Array(Schema.String),
    protocol: [Rpc.make("Get", { success: Schema.Array(Schema.String) }), Rpc.make("Crash")]
  })
  const settings = { processes: [Hall], placement: steer, redistribution: "passive" } as const
  class Halls extends Sworm.Service<{ readonly "~halls": never }>()("Halls", settings) {}
  const events: Array<string> = []
  const initOnB = Latch.makeUnsafe()
  const codeOn = (node: string) =>
    Halls.toLayer(Hall, {
      init: () => Effect.as(node === "b" ? initOnB.await : Effect.void, [node]),
      beginHandoff: () => Effect.succeed(Handoff.restart),
      stop: () => Effect.void,
      resolveConflict: (mine, theirs) => [...mine, ...theirs],
      handlers: { Get: (_, { state }) => Ref.get(state), Crash: () => Effect.die("as the test says") }
    })
  const cluster = new EngineCluster((node) => ({
    service: Halls,
    layer: Layer.provide(Halls.layer, [noting(events), codeOn(node)])
  }))
  await cluster.form("a", "b", "c")
  await cluster.part(["a", "b"], ["c"])
  for (const node of ["a", "c"]) await cluster.get(node, (halls) => halls.register(NAME, Hall, {}))
  for (let n = 0; n < crashesOnC; n++) await cluster.ask("c", (halls) => halls.client(Hall, NAME).Crash())
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  events.length = 0
  await cluster.heal()
  await cluster.pass(1000)
  await cluster.get("b", () => initOnB.open)
  await cluster.untilLasting("one instance is left", () => cluster.running().length === 1 && cluster.isAgreed())
  const state = await cluster.get("a", (halls) => halls.client(Hall, NAME).Get())
  return { events, node: cluster.whereis("a", NAME), state }
}

describe("a conflict with an instance whose init is still running after a move", () => {
  it("reports no lost state if that instance loses", async () => {
    const { events, ...survivor } = await healDuringInit(2)
    expect(survivor).toEqual({ node: "c", state: ["c"] })
    expect(events).not.toContain("StateLost")
  })

  it("is resolved after init if that instance survives", async () => {
    const { events, ...survivor } = await healDuringInit(0)
    expect(survivor).toEqual({ node: "b", state: ["b", "c"] })
    expect(events).not.toContain("StateLost")
  })
})
