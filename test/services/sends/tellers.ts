/** Accounts that send to each other, and whose handlers do what their message lists. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, type SnapshotStore, Supervisor, Sworm } from "@sworm/sworm"
import { Stores, townOptions } from "../durable/rooms.ts"
import { Town } from "../simulated.ts"
import { steer } from "../support.ts"

const Lines = Schema.Array(Schema.String)

/** `+x` adds a line; `>bo@b +x;fail` sends these steps, and `>>` starts the receiver; `sleep 100`; `stop`; `fail`; `die`. */
export const Account = Process.make("Account", {
  state: Lines,
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Do", { payload: { steps: Lines }, error: Schema.Literal("declined") }),
    Rpc.make("Read", { success: Lines }).annotate(Process.Reads, true)
  ]
})

export class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], placement: steer, names: "durable" }) {}

/** The sworm in a later program, which lacks the accounts. Node "z" runs it. */
const Idle = Process.make("Idle", { protocol: [] })
class EmptyBank extends Sworm.Service<EmptyBank>()("Bank", { processes: [Idle], placement: steer, names: "durable" }) {}
const emptyBank = EmptyBank.layer.pipe(
  Layer.provide(EmptyBank.toLayer(Idle, { init: () => Effect.void, handlers: {} }))
)

export const backends = ["gossip", "strict"] as const

export class Tellers {
  readonly stores: Stores
  readonly town: Town<Bank, Bank["Service"]>
  /** Each step that a handler has begun, also in turns that did not commit. */
  readonly begun: Array<string> = []
  readonly events: Array<Supervisor.SupervisorEvent> = []
  writes = 0

  /** `isFleeting`: the account "fleeting" calls `stop` as soon as it runs. */
  constructor(backend: typeof backends[number], seed = 1, isFleeting = false) {
    this.stores = new Stores(seed)
    const accounts = Bank.toLayer(Sends.from(Account, [Account]), {
      init: () => Effect.succeed([]),
      run: isFleeting ? ({ name, stop }) => name === "fleeting" ? stop : Effect.void : undefined,
      handlers: {
        Do: Effect.fnUntraced({ self: this }, function* (this: Tellers, { steps }, self) {
          for (const step of steps) {
            this.begun.push(step)
            const [verb = "", ...rest] = step.split(" ")
            if (verb.startsWith(">")) {
              const payload = { steps: rest.join(" ").split(";") }
              yield* self.send(Account, verb.replace(/^>+/, ""), "Do", payload, verb[1] === ">" ? { start: {} } : {})
            } else if (verb === "sleep") yield* Effect.sleep(Number(rest[0]))
            else if (verb === "fail") return yield* Effect.fail("declined" as const)
            else if (verb === "die") return yield* Effect.die("boom")
            else if (verb === "stop") yield* self.stop
            else yield* Ref.update(self.state, (lines) => [...lines, step.slice(1)])
          }
        }),
        Read: (_, { state }) => Ref.get(state)
      },
      returned: (send, { state }) => {
        const steps = send.tag === "Do" ? send.payload.steps.join(";") : ""
        return Ref.update(state, (lines) => [...lines, `${send.reason}: ${steps}`])
      }
    })
    const noting = Layer.effectDiscard(Effect.flatMap(
      Supervisor.Supervisor,
      ({ events }) => Effect.forkScoped(Stream.runForEach(events, (one) => Effect.sync(() => this.events.push(one))))
    ))
    const usual = townOptions(this.stores, seed)
    const fenced = usual.store!.fenced!
    const store: SnapshotStore.SnapshotStore = {
      ...usual.store!,
      fenced: { ...fenced, put: (...args) => Effect.suspend(() => (this.writes++, fenced.put(...args))) }
    }
    const layer = Bank.layer.pipe(Layer.provide([noting, accounts]))
    const layerOf = (id: string) => id === "z" ? Layer.provide(emptyBank, noting) as unknown as typeof layer : layer
    this.town = new Town((id) => ({ service: Bank, layer: layerOf(id) }), {
      ...usual,
      store,
      ...backend === "strict" ? { strict: () => ({}) } : {}
    })
  }

  async open(ids: ReadonlyArray<string>, ...names: ReadonlyArray<string>): Promise<this> {
    await this.town.form(...ids)
    for (const name of names) await this.town.get(ids[0]!, (bank) => bank.register(name, Account, {}))
    return this
  }

  do(id: string, name: string, ...steps: ReadonlyArray<string>) {
    return this.town.ask(id, (bank) => bank.client(Account, name).Do({ steps }))
  }

  lines(id: string, name: string): Promise<ReadonlyArray<string>> {
    return this.town.get(id, (bank) => bank.client(Account, name, { timeout: 30_000 }).Read())
  }

  count(step: string): number {
    return this.begun.filter((one) => one === step).length
  }

  told(tag: Supervisor.SupervisorEvent["_tag"]): number {
    return this.events.filter(({ _tag }) => _tag === tag).length
  }
}
