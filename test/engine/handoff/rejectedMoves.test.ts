// A move that `beginHandoff` refuses leaves `run` alone; one that goes ahead carries the state after `run` has ended.
import { Effect, Exit, Layer, Option, Ref, Schema, Semaphore } from "effect"
import { Rpc } from "effect/rpc"
import { assert, describe, it } from "vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { steer } from "../support.ts"

const Worker = Process.make("Worker", { state: Schema.Int, protocol: [Rpc.make("Get", { success: Schema.Int })] })
class Workers extends Sworm.Service<Workers>()("Workers", {
  processes: [Worker],
  placement: steer,
  redistribution: "passive"
}) {}

type State = Ref.Ref<number>

interface Code {
  readonly ask: (state: State) => Effect.Effect<Handoff.HandoffAnswer<number>>
  /** Runs when `run` is interrupted. */
  readonly atEnd?: (state: State) => Effect.Effect<unknown>
  readonly lock?: Semaphore.Semaphore
}

const started = async ({ ask, atEnd = () => Effect.void, lock }: Code) => {
  const seen = { asked: 0, interrupted: 0 }
  const layer = Workers.toLayer(Worker, {
    init: () => Effect.succeed(1),
    handlers: { Get: (_, { state }) => Ref.get(state) },
    run: ({ state }) =>
      Effect.onInterrupt(lock?.withPermit(Effect.never) ?? Effect.never, () => (seen.interrupted++, atEnd(state))),
    beginHandoff: (self) => Effect.suspend(() => (seen.asked++, ask(self.state)))
  })
  const cluster = new EngineCluster({ service: Workers, layer: Layer.provide(Workers.layer, layer) })
  await cluster.form("a", "b")
  await cluster.get("a", (workers) => workers.register("one@a", Worker, {}))
  const move = async () => Exit.isSuccess(await cluster.ended(cluster.moving("one@a", "b", "a")))
  const get = () => cluster.get("b", (workers) => workers.client(Worker, "one@a").Get())
  return { cluster, seen, move, get }
}

const resume = (state: State) => Effect.map(Ref.get(state), Handoff.resume)
const whileBusy = (state: State) => Effect.map(Ref.get(state), (n) => n === 1 ? Handoff.ignore : Handoff.resume(n))

describe("a process with `run` and beginHandoff", () => {
  it("is not interrupted by a move that it refuses", async () => {
    const { get, move, seen } = await started({ ask: whileBusy })
    assert.deepStrictEqual([await move(), await get(), seen], [false, 1, { asked: 1, interrupted: 0 }])
  })

  it("gets one call of beginHandoff if `run` doesn't change the state as it ends", async () => {
    const { get, move, seen } = await started({ ask: resume })
    assert.deepStrictEqual([await move(), await get(), seen], [true, 1, { asked: 1, interrupted: 1 }])
  })

  it("moves with the state changes that `run` makes as it ends", async () => {
    const { get, move } = await started({ ask: resume, atEnd: (state) => Ref.set(state, 2) })
    assert.deepStrictEqual([await move(), await get()], [true, 2])
  })

  it("moves with the data that `run` leaves outside the state as it ends", async () => {
    let cursor = 5
    const { get, move } = await started({
      ask: () => Effect.succeed(Handoff.resume(cursor)),
      atEnd: () => Effect.sync(() => cursor++)
    })
    assert.deepStrictEqual([await move(), await get()], [true, 6])
  })

  it("moves with a state that beginHandoff takes out of the process", async () => {
    const { get, move } = await started({ ask: (state) => Effect.map(Ref.getAndSet(state, 0), Handoff.resume) })
    assert.deepStrictEqual([await move(), await get()], [true, 1])
  })

  it("moves without its state if beginHandoff asks for a restart", async () => {
    const { get, move, cluster } = await started({
      ask: (state) => Effect.as(Ref.set(state, 2), Handoff.restart)
    })
    assert.isTrue(await move())
    const ref = await cluster.get("b", (workers) => workers.running().whereis("one@a"))
    assert.deepStrictEqual([Option.getOrThrow(ref).node, await get()], ["b", 1])
  })

  it("moves if beginHandoff waits for the end of `run`", async () => {
    const lock = Semaphore.makeUnsafe(1)
    const { get, move } = await started({ lock, ask: (state) => lock.withPermit(resume(state)) })
    assert.deepStrictEqual([await move(), await get()], [true, 1])
  })

  it("gets another call of beginHandoff, with `run` stopped, when its node leaves", async () => {
    const { get, move, cluster } = await started({ ask: whileBusy, atEnd: (state) => Ref.set(state, 2) })
    assert.isFalse(await move())
    await cluster.leave("a")
    assert.strictEqual(await get(), 2)
  })
})
