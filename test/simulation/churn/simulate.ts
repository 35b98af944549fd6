/**
 * Eight clients create and delete their names without a pause, while the nodes of a strict backend are killed or shut
 * down, and replaced. Each response must fit the sequential model of the upgrade tests, and each client must keep
 * making progress. `npm test -- simulation/churn` runs 100 seeds. The model is stricter than the manual, which allows
 * `NameTaken` while an expired or stopped process is still being deleted. Other seeds can fail for that reason.
 */
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../../engine/engineCluster.ts"
import { diceOf } from "../../linearizability/support.ts"
import type { Dice } from "../../support/faultScripts.ts"
import { type Answer, BoxModel, boxOf, type Kind, LEASE_MS, lives, type Operation } from "./boxModel.ts"

const State = Schema.Struct({ life: Schema.Int, values: Schema.Array(Schema.Int) })
const Box = Process.make("Box", {
  args: { life: Schema.Int },
  state: State,
  restart: "transient",
  idleTimeout: "300 millis",
  protocol: [
    Rpc.make("Append", { payload: { value: Schema.Int }, success: State }),
    Rpc.make("Read", { success: State }),
    Rpc.make("Stop", { success: State })
  ]
})
class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true }) {}
const BoxLive = Boxes.toLayer(Box, {
  init: ({ args: { life } }) => Effect.succeed({ life, values: [] }),
  handlers: {
    Append: ({ value }, { state }) => Ref.updateAndGet(state, (box) => ({ ...box, values: [...box.values, value] })),
    Read: (_, { state }) => Ref.get(state),
    Stop: (_, { state, stop }) => Effect.tap(Ref.get(state), stop)
  }
})

type BoxesClient = Sworm.SwormClient<typeof Box>
type Failure = { readonly _tag: string; readonly reason?: string }

const send = (boxes: BoxesClient, name: string, { kind, value }: Operation): Effect.Effect<Answer, Failure> => {
  if (kind === "unregister") return Effect.as(boxes.unregister(name), "done")
  if (kind === "register" || kind === "lease") {
    return Effect.as(boxes.register(name, Box, { life: value }, kind === "lease" ? { lease: LEASE_MS } : {}), "done")
  }
  const box = kind === "ensure" ? boxes.ensure(Box, name, { life: value }) : boxes.client(Box, name)
  const call: Effect.Effect<typeof State.Type, Failure> = kind === "read"
    ? box.Read()
    : kind === "stop"
    ? box.Stop()
    : box.Append({ value })
  return Effect.map(call, ({ life, values }) => boxOf(life, ...values))
}

const answerOf = (exit: Exit.Exit<Answer, Failure> | undefined): Answer => {
  if (exit === undefined) return "unknown"
  if (Exit.isSuccess(exit)) return exit.value
  if (Exit.hasDies(exit)) throw new Error(`an operation has died: ${exit.cause}`)
  const error = Option.getOrUndefined(Exit.findErrorOption(exit))
  const reason = error?.reason ?? error?._tag
  return reason === "NameTaken" || reason === "NotRegistered" ? reason : "unknown"
}

interface Stage {
  readonly cluster: EngineCluster<Boxes, BoxesClient>
  readonly dice: Dice
  /** The nodes that accept new operations. */
  readonly callers: Set<string>
  readonly exited: Set<string>
}

/** A client is a coroutine that yields whenever it has to wait. */
class Client {
  /** The number of scripts that this client still has to complete with definite answers. */
  remaining = 0
  readonly steps: Generator<void> = this.#run()
  readonly #name: string
  readonly #stage: Stage
  readonly #model = new BoxModel()
  readonly #history: Array<string> = []

  constructor(name: string, stage: Stage) {
    this.#name = name
    this.#stage = stage
  }

  describe(): string {
    return [`"${this.#name}":`, ...this.#history.slice(-20)].join("\n")
  }

  *#run(): Generator<void> {
    while (true) {
      while (this.remaining === 0) yield
      if (yield* this.#runScript()) this.remaining--
    }
  }

  *#runScript(): Generator<void, boolean> {
    for (const step of this.#stage.dice.pick(lives)) {
      if (step === "expiry") {
        while ((yield* this.#ask("read")) !== "NotRegistered") yield
        continue
      }
      const answer = yield* this.#ask(step)
      // A script that was abandoned can leave a box without a lease, which would never expire.
      if (answer === "unknown" || (step === "lease" && answer === "NameTaken")) return false
    }
    return true
  }

  *#ask(kind: Kind): Generator<void, Answer> {
    const { callers, cluster, exited, dice } = this.#stage
    const node = dice.pick([...callers])
    const operation = { kind, value: this.#history.length }
    const running = cluster.begin(node, (boxes) => send(boxes, this.#name, operation))
    do yield
    while (running.exit === undefined && !exited.has(node))
    const answer = answerOf(running.exit)
    this.#history.push(`${cluster.nowMs} ${kind} ${operation.value} through ${node}: ${JSON.stringify(answer)}`)
    if (!this.#model.accepts(operation, answer)) throw new Error(`the last answer is wrong for ${this.describe()}`)
    return answer
  }
}

/** Runs one seed, and throws if a client gets a wrong answer or makes no progress. */
export const simulateChurn = async (seed: number): Promise<void> => {
  const dice = diceOf(seed)
  const cluster = new EngineCluster<Boxes, BoxesClient>(
    { service: Boxes, layer: Layer.provide(Boxes.layer, BoxLive) },
    {
      seed,
      database: true,
      strict: () => ({}),
      weather: { delay: { minMs: 1, maxMs: dice.pick([5, 30, 100]) } }
    }
  )
  const { world } = cluster
  world.stores.change({ delay: { minMs: 1, maxMs: dice.pick([20, 50, 100, 200]) } })
  await cluster.form("a", "b")
  const stage: Stage = { cluster, dice, callers: new Set(cluster.ids), exited: new Set() }
  const clients = Array.from({ length: 8 }, (_, at) => new Client(`box ${at}`, stage))
  const busyClients = () => clients.filter(({ remaining }) => remaining > 0)
  const runUntil = async (what: string, holds: () => boolean): Promise<void> => {
    for (const endMs = cluster.nowMs + 90_000; !holds(); await cluster.pass(10)) {
      if (cluster.nowMs > endMs) {
        throw new Error(
          [`waited in vain until ${what}`, ...busyClients().map((client) => client.describe())].join("\n")
        )
      }
      for (const client of clients) client.steps.next()
    }
  }

  for (const successor of "cdef") {
    for (const client of clients) client.remaining = Infinity
    const exitMs = cluster.nowMs + dice.pick([200, 500, 1000, 1500])
    await runUntil("the replacement is due", () => cluster.nowMs >= exitMs)
    const node = dice.pick([...stage.callers])
    stage.callers.delete(node)
    if (dice.chance(1 / 3)) world.crash(node)
    else {
      const leaving = world.leave(node)!
      await runUntil(`"${node}" has left`, () => leaving.exit !== undefined)
    }
    stage.exited.add(node)
    for (const client of clients) client.remaining = 3
    cluster.start(successor)
    await runUntil(`"${successor}" is ready`, () => world.ready.some(({ id }) => id === successor))
    stage.callers.add(successor)
    await runUntil("all clients have made progress", () => busyClients().length === 0)
  }
}
