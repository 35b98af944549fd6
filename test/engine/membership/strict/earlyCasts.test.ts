/** Tests casts from a node that sees a claim before the store's response has reached the claim's own node. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Schema, Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Note", { payload: { n: Schema.Int } })] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: steer }) {}

/** Starts a process on "b", delays the store's responses to "b" by `extraMs`, and waits for the claim. */
const open = async (start: "registration" | "adoption" | "failover", extraMs: number) => {
  const handled: Array<number> = []
  const dropped: Array<unknown> = []
  const name = start === "failover" ? "job@c" : "job@b"
  let startsLeft = start === "failover" ? 2 : 1
  const delayResponses = (): void => cluster.world.stores.change({ outliers: { share: 1, extraMs } }, { node: "b" })
  const handlers = { Note: ({ n }: { readonly n: number }) => Effect.sync(() => void handled.push(n)) }
  const JobLive = Jobs.toLayer(Job, {
    init: () =>
      Effect.sync((): number => {
        if (--startsLeft === 0) delayResponses()
        return 0
      }),
    handlers
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, JobLive) }, {
    strict: () => ({})
  })
  await cluster.form("sender", "b", "c")
  await cluster.pass(6000)
  cluster.begin(
    "b",
    (jobs) =>
      Stream.runForEach(jobs.events, (event) => Effect.sync(() => event._tag === "CastDropped" && dropped.push(event)))
  )
  if (start === "adoption") {
    delayResponses()
    cluster.begin("b", (jobs) => Scope.provide(jobs.adopt(name, Job, handlers), Scope.makeUnsafe()))
  } else if (start === "failover") {
    await cluster.get("sender", (jobs) => jobs.register(name, Job, {}))
    cluster.world.crash("c")
  } else cluster.begin("sender", (jobs) => jobs.register(name, Job, {}))
  await cluster.until("the sender sees the claim", () => cluster.whereis("sender", name) === "b")
  const cast = (n: number) => cluster.get("sender", (jobs) => jobs.cast(Job, name, "Note", { n }))
  return { cast, cluster, dropped, handled }
}

it.each(["registration", "adoption", "failover"] as const)(
  "casts to a new process wait until the strict backend has confirmed its registration (%s)",
  async (start) => {
    const { cast, cluster, dropped, handled } = await open(start, 1000)
    await cast(1)
    await cast(2)
    await cluster.pass(100)
    expect(handled).toEqual([])
    await cluster.pass(3000)
    expect({ dropped, handled }).toEqual({ dropped: [], handled: [1, 2] })
  }
)

it("a waiting cast is reported as dropped if the node loses its lease before the registration is confirmed", async () => {
  const { cast, cluster, dropped, handled } = await open("failover", 120_000)
  await cast(1)
  await cluster.pass(1000)
  expect(dropped).toEqual([])
  await cluster.pass(60_000)
  expect(handled).toEqual([])
  expect(dropped).toHaveLength(1)
})
