/** Accounts whose handlers do what their message lists, for the tests of turns, timers and stored states. */
import { assert } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema, Stream } from "effect"
import { ClusterSchema } from "effect/cluster"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { type Placement, Process, type SnapshotStore, Supervisor, Sworm } from "@sworm/sworm"
import { Stores } from "../../durable/names/rooms.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer } from "../../support.ts"
import { encodeSnapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

/** `+x` adds a line; `sleep 100`; `after 100 +x;die` and `every 100 +x` set the timer "t"; `cancel`; `stop`; `fail`; `die`. */
const steps = { steps: Schema.Array(Schema.String) }
const Lines = Schema.Array(Schema.String)

export class Login extends RpcMiddleware.Service<Login>()("Login") {}

const protocol = [
  Rpc.make("Do", { payload: steps, success: Lines, error: Schema.Literal("declined") }),
  Rpc.make("Pay", { payload: steps, success: Lines, primaryKey: ({ steps }) => steps.join() }),
  Rpc.make("Insist", { payload: steps, success: Lines }).annotate(ClusterSchema.Uninterruptible, true),
  Rpc.make("Guarded").middleware(Login),
  Rpc.make("Keep", { payload: { value: Schema.Unknown } }),
  Rpc.make("Read", { success: Lines }).annotate(Process.Reads, true)
] as const

const options = { args: { init: Lines }, state: Lines, protocol }
export const Account = Process.make("Account", { ...options, snapshot: "eachCall" })
export const Sleeper = Process.make("Sleeper", { ...options, snapshot: "eachCall", idleTimeout: "1 second" })
/** Only a sworm in memory has this type. */
export const Periodic = Process.make("Periodic", {
  ...options,
  snapshot: { every: "100 millis" },
  idleTimeout: "1 second"
})
/** In memory, this type has no snapshots. */
export const Plain = Process.make("Plain", options)
export type Type = typeof Account | typeof Sleeper | typeof Periodic | typeof Plain

interface Bank {
  readonly "~bank": never
}
type Client = Sworm.SwormClient<typeof Account>
type Self = Pick<Process.Self<ReadonlyArray<string>, typeof protocol[number]>, "timers"> & {
  readonly state?: Ref.Ref<ReadonlyArray<string>>
  readonly stop?: Effect.Effect<void>
}

export const NAME = "ada@a"

export interface BankOptions {
  /** Default `true`, unless the account merges. */
  readonly durable?: boolean
  /** Whether the account has `resolveConflict`. */
  readonly merges?: boolean
  readonly placement?: Placement.Placement
  /** Decides how long the stores take. */
  readonly seed?: number
  /** Adds faults to the store of a node. */
  readonly store?: (store: SnapshotStore.SnapshotStore, id: string) => SnapshotStore.SnapshotStore
  readonly cluster?: Pick<EngineClusterOptions, "memory" | "settings" | "strict">
}

/** A cluster with one account, which lives on "a" while that is there. */
export class AccountCluster {
  readonly stores: Stores
  readonly cluster: EngineCluster<Bank, Client>
  /** Each step that a handler has begun, also in turns that did not commit. */
  readonly begun: Array<string> = []
  readonly events: Array<Supervisor.SupervisorEvent> = []
  /** Whether the step `flaky` dies. */
  isFlaky = true
  #type: Type = Account

  constructor(
    { merges = false, durable = !merges, seed = 1, store = (same) => same, placement = steer, cluster }: BankOptions =
      {}
  ) {
    this.stores = new Stores(seed)
    const processes = durable ? [Account, Sleeper, Plain] : [Account, Sleeper, Plain, Periodic]
    const snapshot = durable ? undefined : false
    class Service extends Sworm.Service<Bank>()("Bank", { processes, placement, durable, snapshot }) {}
    const handle = ({ steps }: { readonly steps: ReadonlyArray<string> }, self: Self) =>
      Effect.andThen(this.#run(steps, self), Ref.get(self.state!))
    const layers = processes.map((type) =>
      Service.toLayer(type as typeof Account, {
        init: ({ args, timers }) => Effect.as(this.#run(args.init, { timers }), []),
        resolveConflict: merges
          ? (mine, theirs) => [...mine, ...theirs.filter((one) => !mine.includes(one))]
          : undefined,
        handlers: {
          Do: handle,
          Pay: handle,
          Insist: handle,
          Guarded: () => Effect.void,
          Keep: () => Effect.void,
          Read: (_, { state }) => Ref.get(state)
        }
      })
    )
    const login = Layer.succeed(Login)(() => Effect.die("a malformed token"))
    const noting = Layer.effectDiscard(Effect.flatMap(
      Supervisor.Supervisor,
      ({ events }) => Effect.forkScoped(Stream.runForEach(events, (one) => Effect.sync(() => this.events.push(one))))
    ))
    const layer = Service.layer.pipe(Layer.provide([noting, ...layers]), Layer.provide(login))
    this.cluster = new EngineCluster({ service: Service, layer } as never, {
      ...cluster,
      store: (id) => durable ? store(this.stores.storeFor(id), id) : undefined
    })
  }

  #run(steps: ReadonlyArray<string>, self: Self): Effect.Effect<void> {
    return Effect.forEach(steps, (step) =>
      Effect.suspend(() => {
        this.begun.push(step)
        const [verb, ms, ...rest] = step.split(" ")
        if (verb === "after" || verb === "every") {
          return self.timers[verb]("Do", Number(ms), { steps: rest.join(" ").split(";") }, { id: "t" })
        }
        if (verb === "cancel") return self.timers.cancel("t")
        if (verb === "sleep") return Effect.sleep(Number(ms))
        // only "Do" declares the error
        if (verb === "fail") return Effect.fail("declined" as never)
        if (verb === "stop") return self.stop!
        if (verb === "die" || verb === "flaky") return verb === "die" || this.isFlaky ? Effect.die("boom") : Effect.void
        return Ref.update(self.state!, (lines) => [...lines, step.slice(1)])
      }), { discard: true })
  }

  /** Starts the nodes, and registers the account. */
  async open(type: Type = Account, ids: ReadonlyArray<string> = ["a", "b"], init: ReadonlyArray<string> = []) {
    this.#type = type
    await this.cluster.form(...ids)
    await this.register(ids[0]!, init)
    return this
  }

  async register(id: string, init: ReadonlyArray<string> = []): Promise<void> {
    await this.cluster.get(id, (bank) => bank.register(NAME, this.#type as typeof Account, { init }))
  }

  client(bank: Client, timeout = 5000) {
    return bank.client(this.#type as typeof Account, NAME, { timeout })
  }

  do(id: string, ...steps: ReadonlyArray<string>): Promise<Exit.Exit<ReadonlyArray<string>, unknown>> {
    return this.cluster.ask(id, (bank) => this.client(bank).Do({ steps }))
  }

  /** Like `do`, and fails the test unless the call succeeds. */
  async done(id: string, ...steps: ReadonlyArray<string>): Promise<void> {
    assert.strictEqual(textOf(await this.do(id, ...steps)), "")
  }

  lines(id: string): Promise<ReadonlyArray<string>> {
    return this.cluster.get(id, (bank) => this.client(bank).Read())
  }

  count(step: string): number {
    return this.begun.filter((one) => one === step).length
  }

  told(tag: Supervisor.SupervisorEvent["_tag"]): ReadonlyArray<string> {
    return this.events.flatMap((event) => event._tag === tag && "detail" in event ? [event.detail ?? ""] : [])
  }

  /** Makes the account's row one of an earlier release, which tells only its epoch. */
  dropHead(): void {
    const { snapshots } = this.stores
    const row = decodeRow(Effect.runSync(snapshots.get("Bank", NAME))!)
    const data = new Uint8Array(msgpack.encode(encodeSnapshot({ ...row, handled: [[], [], []] })))
    Effect.runSync(snapshots.remove("Bank", NAME))
    const version = { version: row.epoch, id: row.holder, over: undefined }
    assert.isTrue(Effect.runSync(snapshots.commit({ sworm: "Bank", name: NAME, ...version, data, items: [] })))
  }

  /** Kills all nodes, and starts "a" again after this time. */
  async restart(afterMs = 100): Promise<void> {
    for (const { id } of this.cluster.world.running) this.cluster.world.crash(id)
    await this.cluster.pass(afterMs)
    await this.cluster.form("a")
  }
}

/** The error of an exit as text; empty for a success. */
export const textOf = (exit: Exit.Exit<unknown, unknown>): string => Exit.isFailure(exit) ? String(exit.cause) : ""
