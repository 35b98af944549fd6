/** Tests a node whose wall clock says that its lease is over: either the clock was set forward, or the machine has slept. */
import { Effect, Fiber, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { times } from "../../../support/stubs.ts"
import { variants } from "../../../support/variants.ts"
import { steer } from "../../support.ts"

const Diary = Process.make("Diary", { protocol: [Rpc.make("Note", { payload: { value: Schema.Int } })] })
const options = { processes: [Diary], durable: false, placement: steer, redistribution: "passive" } as const
class Diaries extends Sworm.Service<Diaries>()("Diaries", options) {}

const NAME = "diary@b"
const STEP_MS = 30_000

type Cluster = TestCluster.Cluster<Diaries>

/** Runs a test with one process on the node "b". The history lists what has happened to that process since its start. */
const withDiary = (
  backend: TestCluster.BackendName,
  test: (cluster: Cluster, history: ReadonlyArray<string>) => Generator<Effect.Effect<unknown, unknown>, void, never>
) => {
  const history: Array<string> = []
  const note = (event: string, node: string) => Effect.sync(() => void history.push(`${event} on ${node}`))
  const program = (node: string) =>
    Layer.provide(
      Diaries.layer,
      Diaries.toLayer(Diary, {
        init: () => note("start", node),
        run: () => Effect.ensuring(Effect.never, note("stop", node)),
        handlers: { Note: ({ value }) => note(`${value}`, node) }
      })
    )
  return TestCluster.run(program, { backend, nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.client(Diaries, "a").register(NAME, Diary, {})
    yield* cluster.advance("500 millis")
    expect(history.splice(0)).toEqual(["start on b"])
    yield* Effect.gen(() => test(cluster, history))
  })
}

const stepClock = ({ world }: Cluster) => Effect.sync(() => world.nodes.get("b")!.machine.jump(STEP_MS))

const callFrom = (cluster: Cluster, node: string, value: number) =>
  cluster.client(Diaries, node).client(Diary, NAME).Note({ value })

/** Sends casts and calls in turn, without waiting for one before sending the next. */
const sendInTurn = (values: ReadonlyArray<number>) =>
  Diaries.use((diaries) =>
    Effect.forEach(
      values,
      (value) =>
        value % 2 === 0
          ? Effect.asVoid(diaries.cast(Diary, NAME, "Note", { value }))
          : diaries.client(Diary, NAME).Note({ value }),
      { concurrency: "unbounded" }
    )
  )

describe.each(variants(["etcd", "postgres"] as const))("on %s", (backend) => {
  it("a step of the wall clock restarts no process, and its calls and casts keep their order", () =>
    withDiary(backend, function* (cluster, history) {
      const values = times(24, (index) => index)
      for (const [round, node] of ["a", "b", "a", "b"].entries()) {
        yield* stepClock(cluster)
        yield* cluster.on(node, sendInTurn(values.slice(6 * round, 6 * round + 6)))
        yield* cluster.advance("700 millis")
      }
      // The last step meets an idle node.
      yield* stepClock(cluster)
      yield* cluster.advance("11 seconds")
      expect(history).toEqual(values.map((value) => `${value} on b`))
      expect(cluster.warnings).toEqual([])
    }))

  it("a machine that has slept beyond its lease begins no message", () =>
    withDiary(backend, function* (cluster, history) {
      // The monotonic clock stands still during a sleep, and the wall clock catches up afterwards.
      const { machine } = cluster.world.nodes.get("b")!
      machine.drift(1e-9)
      cluster.world.hold("b", true)
      yield* cluster.advance(STEP_MS)
      expect(history).toEqual(["start on a"])
      const call = yield* Effect.forkChild(Effect.exit(callFrom(cluster, "b", 1)), { startImmediately: true })
      machine.drift(1)
      yield* stepClock(cluster)
      cluster.world.hold("b", false)
      yield* Fiber.join(call)
      yield* cluster.advance("1 second")
      expect(history).toContain("stop on b")
      expect(history).not.toContain("1 on b")
    }))

  it("the processes stop if the immediate renewal times out, before the lease is over by the monotonic clock", () =>
    withDiary(backend, function* (cluster, history) {
      yield* cluster.partition(["b"], ["database"])
      yield* stepClock(cluster)
      yield* Effect.forkChild(Effect.exit(callFrom(cluster, "b", 1)))
      yield* cluster.advance("1 second")
      expect(history).toEqual([])
      yield* cluster.advance("3500 millis")
      expect(history).toEqual(["stop on b"])
    }))
})

it("the processes stop at once if the immediate renewal fails", () =>
  withDiary("postgres", function* (cluster, history) {
    cluster.world.stores.change({ away: "refusing" }, { node: "b" })
    yield* stepClock(cluster)
    yield* Effect.forkChild(Effect.exit(callFrom(cluster, "b", 1)))
    yield* cluster.advance("200 millis")
    expect(history).toEqual(["stop on b"])
  }))
