// [H21] Calls that an overloaded node has refused are not executed, however often they were sent.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, type SwormError } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { EngineCluster } from "../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const Worker = Process.make("Worker", {
  protocol: [Rpc.make("Work", { payload: { id: Schema.Int } })],
  mailboxCapacity: 20
})

/** Reasons after which a call was not executed, so that its caller may repeat it. */
const REFUSALS = ["NotRegistered", "MailboxFull", "Stopped", "UnknownMessage"]

/** Each call takes `takesMs` of processor time; those that `waits` picks wait 50 ms besides. */
const crowd = (seed: number, takesMs: number, timeout: number, waits: (id: number) => boolean = () => false) => {
  const executed: Array<number> = []
  class Workers extends Sworm.Service<Workers>()("Workers", {
    processes: [Worker],
    placement: steer,
    redistribution: "passive"
  }) {}
  const layer = Layer.provide(
    Workers.layer,
    Workers.toLayer(Worker, {
      init: () => Effect.void,
      handlers: {
        Work: ({ id }, { node }) =>
          Effect.suspend(() => {
            cluster.world.nodes.get(node)!.machine.work(takesMs)
            executed.push(id)
            return waits(id) ? Effect.sleep(50) : Effect.void
          })
      }
    })
  )
  const cluster = new EngineCluster<Workers, Sworm.SwormClient<typeof Worker>>({ service: Workers, layer }, { seed })
  const calls: Array<Simulation.Running<void, SwormError.CallError>> = []
  /** Whether the node is lost or leaving: its own callers may get no response then. */
  const isGone = (id: string): boolean => {
    const { leaving, machine } = cluster.world.nodes.get(id)!
    return machine.isDead || leaving !== undefined
  }
  const call = (from: string, name: string): void => {
    if (isGone(from)) return
    const id = calls.length
    calls.push(cluster.begin(from, (workers) => workers.client(Worker, name, { timeout: timeout }).Work({ id })))
  }
  /** Waits for all calls; returns the reasons of the failed ones, by number. */
  const failures = async (): Promise<ReadonlyMap<number, string>> => {
    const isOver = ({ exit, node }: (typeof calls)[number]): boolean => exit !== undefined || isGone(node)
    await cluster.until("all calls have ended", () => calls.every(isOver))
    const failed = new Map<number, string>()
    for (const [id, { exit }] of calls.entries()) {
      if (exit !== undefined && Exit.isFailure(exit)) {
        failed.set(id, Option.getOrThrow(Exit.findErrorOption(exit)).reason)
      }
    }
    return failed
  }
  return { call, executed, failures, cluster }
}

const neverRefused = (executed: ReadonlyArray<number>, failed: ReadonlyMap<number, string>): void => {
  assert.deepStrictEqual(executed.filter((id) => REFUSALS.includes(failed.get(id) ?? "")), [])
  assert.strictEqual(new Set(executed).size, executed.length, "each once")
}

it(
  "[H21] calls that were rejected after a stall aren't executed, although their callers had resent them",
  async () => {
    const { call, executed, failures, cluster } = crowd(1, 20, 5000)
    await cluster.form("a", "b")
    await cluster.get("a", (workers) => workers.register("one@b", Worker, {}))
    cluster.world.hold("b", true)
    for (let i = 0; i < 150; i++) call("a", "one@b")
    await cluster.pass(700)
    cluster.world.hold("b", false)
    // only a queue that grows refuses calls
    for (let i = 0; i < 400; i++) {
      call("a", "one@b")
      await cluster.pass(10)
    }
    const failed = await failures()
    neverRefused(executed, failed)
    assert.isAbove([...failed.values()].filter((reason) => reason === "MailboxFull").length, 50)
    assert.lengthOf(executed.filter((id) => id < 150), 150, "copies don't count as work")
  },
  TIMEOUT_MS
)

it.each(Array.from({ length: 16 }, (_, at) => at + 1))(
  "[H21] rejected calls aren't executed while processes move and end, and nodes are replaced and lost (seed %i)",
  async (seed) => {
    const { call, executed, failures, cluster } = crowd(seed, 8, 2000, (id) => id % 20 === 0)
    const random = seededRandom(seed)
    const pick = <A>(items: ReadonlyArray<A>): A => items[Math.floor(random() * items.length)]!
    const nodes = ["a", "b", "c"]
    const names = ["one@b", "two@b", "three@c"]
    await cluster.form(...nodes)
    for (const name of names) await cluster.get("a", (workers) => workers.register(name, Worker, {}))
    const happens = [
      () => void cluster.moving(pick(names), pick(nodes), "a"),
      () => void cluster.moving(pick(names), pick(nodes), "a"),
      () => void cluster.begin("a", (workers) => workers.unregister(pick(names))),
      () => cluster.world.hold("b", true),
      () => cluster.world.hold("b", true),
      () => cluster.world.hold("b", false),
      () => void cluster.world.leave(pick(["b", "c"])),
      () => cluster.world.running.some(({ id }) => id === "d") ? undefined : cluster.start("d")
    ]
    for (let step = 0; step < 12; step++) {
      for (let i = 0; i < 60; i++) call(pick(["a", "a", "b", "c"]), pick(names))
      await cluster.pass(random() * 800)
      pick(happens)()
    }
    if (random() < 0.3) cluster.world.crash("b")
    else cluster.world.hold("b", false)
    const failed = await failures()
    neverRefused(executed, failed)
  },
  TIMEOUT_MS
)
