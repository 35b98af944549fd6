/** Accounts that send to each other, and whose handlers do what their message lists. */
import { Effect, Layer, Ref, Schema, Stream, Tracer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, type SnapshotStore, Supervisor, Sworm } from "@sworm/sworm"
import { Dispatch } from "../../../../src/Dispatch.ts"
import type { LedgerMessage } from "../../../../src/messaging/calls/storedSendMessages.ts"
import { decodeAttachments } from "../../../../src/process/image/formats.ts"
import { unpack } from "../../../../src/process/image/packedState.ts"
import { EMPTY_LEDGER, isInUse, type SendLedger } from "../../../../src/durable/sends/rules.ts"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeSnapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { Stores } from "../names/rooms.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

const Lines = Schema.Array(Schema.String)
const payload = { steps: Lines }
const error = Schema.Literal("declined")

const protocol = [
  Rpc.make("Do", { payload, error }),
  Rpc.make("Pay", { payload, error, primaryKey: ({ steps }) => steps.join() }),
  Rpc.make("Read", { success: Lines }).annotate(Process.Reads, true)
] as const

/**
 * | step | |
 * | --- | --- |
 * | `+x`, `!x` | adds a line; adds it in place |
 * | `>bo@b +x;fail` | sends these steps; `>>` starts the receiver |
 * | `after 100 +x;fail` | sets a timer with these steps |
 * | `3* +x`, `try +x` | repeats a step; goes on however it ends |
 * | `sleep 100`, `wait door` | waits for a time; until the door is in `opened` |
 * | `code name` | runs the function of that name in `code` |
 * | `stop`, `fail`, `die`, `interrupt` | |
 */
export const Account = Process.make("Account", { state: Lines, protocol })

export class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], placement: steer, durable: true }) {}

/** The accounts in other releases of the program, which can't read the payload of `Do`, or the state. */
const releases = {
  usual: Account,
  otherPayload: Process.make("Account", {
    state: Lines,
    protocol: [Rpc.make("Do", { payload: { ...payload, memo: Schema.String }, error }), protocol[1], protocol[2]]
  }),
  otherState: Process.make("Account", { state: Schema.Array(Schema.Int), protocol })
}

/** The sworm in a later program, which lacks the accounts. Node "z" runs it. */
const Idle = Process.make("Idle", { protocol: [] })
class EmptyBank extends Sworm.Service<EmptyBank>()("Bank", { processes: [Idle], placement: steer, durable: true }) {}
const emptyBank = EmptyBank.layer.pipe(
  Layer.provide(EmptyBank.toLayer(Idle, { init: () => Effect.void, handlers: {} }))
)

export const backends = ["gossip", "strict"] as const
export type Backend = typeof backends[number]

export const [ADA, BO, CY] = ["ada@a", "bo@b", "cy@b"]

type Receivers = Sends.Receiver<typeof Account, string>
export type Self = Process.Self<ReadonlyArray<string>, typeof protocol[number]> & Sends.Sender<Receivers>

/** A commit of a row, which may include the record of its name, or a write of records alone. */
export interface Write {
  readonly store: "snapshots" | "names"
  readonly name: string
  readonly node: string
  readonly bytes: number
  readonly hasRecord: boolean
}

export interface TellersOptions {
  readonly run?: (self: Pick<Self, "name" | "stop">) => Effect.Effect<void>
  readonly releases?: Readonly<Record<string, keyof typeof releases>>
  /** Leaves out `Sends.from`. */
  readonly sendsNothing?: boolean
  /** A node without a store, which keeps the sworm in memory, and so has no sends. */
  readonly plainHost?: string
  readonly tracer?: Tracer.Tracer
}

export class Tellers {
  readonly stores: Stores
  readonly cluster: EngineCluster<Bank, Bank["Service"]>
  /** Each step that a handler has begun, also in turns that did not commit. */
  readonly begun: Array<string> = []
  readonly events: Array<Supervisor.SupervisorEvent> = []
  readonly written: Array<Write> = []
  readonly opened = new Set<string>()
  readonly code = new Map<string, (self: Self) => Effect.Effect<unknown>>()
  /** The steps of `returned`, given a line that describes the send. */
  onReturn = (line: string, _send: Sends.Returned<Receivers>): ReadonlyArray<string> => [`+${line}`]
  /** Stands between the nodes and the store. */
  onWrite = <A, E>(_write: Write, apply: Effect.Effect<A, E>): Effect.Effect<A, E> => apply
  /** Runs in each `init` that is given a state. */
  onInit: Effect.Effect<void> = Effect.void
  /** Whether `init` dies if it is given a state. */
  refusesStates = false

  constructor(backend: Backend, seed = 1, options: TellersOptions = {}) {
    const stores = this.stores = new Stores(seed)
    const write = <A, E>(one: Write, apply: () => Effect.Effect<A, E>): Effect.Effect<A, E> =>
      Effect.suspend(() => (this.written.push(one), this.onWrite(one, Effect.suspend(apply))))
    const storeOf = (node: string): SnapshotStore.SnapshotStore => {
      const store = stores.storeFor(node)
      return {
        ...store,
        acquire: (acquisition) => {
          const { first, name } = acquisition
          if (first?.row === undefined) return store.acquire(acquisition)
          const bytes = first.row.data.byteLength
          return write({ store: "snapshots", name, node, bytes, hasRecord: true }, () => store.acquire(acquisition))
        },
        commit: (commit) => {
          const { data, name, record, sworm } = commit
          if (sworm === "") return store.commit(commit)
          return write(
            { store: "snapshots", name, node, bytes: data.byteLength, hasRecord: record !== undefined },
            () => store.commit(commit)
          )
        },
        names: {
          ...store.names,
          write: (records) => {
            const bytes = records.reduce((sum, { data }) => sum + data.byteLength, 0)
            const name = records.map(({ name }) => name).join()
            return write({ store: "names", name, node, bytes, hasRecord: true }, () => store.names.write(records))
          }
        }
      }
    }
    this.cluster = new EngineCluster((id) => ({ service: Bank, layer: this.#layerOf(id, options) }), {
      seed,
      store: (id) => id === options.plainHost ? undefined : storeOf(id),
      ...backend === "strict" ? { strict: () => ({}) } : {}
    })
  }

  #layerOf(id: string, { plainHost, releases: given, run, sendsNothing = false, tracer }: TellersOptions) {
    const noting = Layer.effectDiscard(Effect.flatMap(
      Supervisor.Supervisor,
      ({ events }) => Effect.forkScoped(Stream.runForEach(events, (one) => Effect.sync(() => this.events.push(one))))
    ))
    const type = releases[given?.[id] ?? "usual"] as typeof Account
    const durable = id !== plainHost
    const Release = Sworm.Service<Bank>()("Bank", { processes: [type], placement: steer, durable })
    const handle = ({ steps }: { readonly steps: ReadonlyArray<string> }, self: Self) => this.#run(steps, self)
    const sender = Sends.from(type, [type])
    const accounts = Release.toLayer(sendsNothing || id === plainHost ? type as typeof sender : sender, {
      init: ({ handoff }) =>
        handoff === undefined
          ? Effect.succeed([])
          : this.refusesStates
          ? Effect.die("refused")
          : Effect.as(this.onInit, []),
      run,
      handlers: { Do: handle, Pay: handle, Read: (_, { state }) => Ref.get(state) },
      returned: (send, self) => {
        const line = `${send.reason}: ${send.tag === "Read" ? "" : send.payload.steps.join(";")}`
        return Effect.orDie(this.#run(this.onReturn(line, send), self))
      }
    })
    const tracing = tracer === undefined ? Layer.empty : Layer.succeed(Tracer.Tracer)(tracer)
    const layer = Release.layer.pipe(Layer.provide([noting, accounts]), Layer.provide(tracing))
    return id === "z" ? Layer.provide(emptyBank, noting) as unknown as typeof layer : layer
  }

  #run(steps: ReadonlyArray<string>, self: Self): Effect.Effect<void, "declined"> {
    return Effect.forEach(steps, (step) => Effect.suspend(() => this.#step(step, self)), { discard: true })
  }

  #step(step: string, self: Self): Effect.Effect<unknown, "declined"> {
    this.begun.push(step)
    const [verb = "", ...words] = step.split(" ")
    const rest = words.join(" ")
    if (verb.startsWith(">")) {
      const options = verb[1] === ">" ? { start: {} } : {}
      return self.send(Account, verb.replace(/^>+/, ""), "Do", { steps: rest.split(";") }, options)
    }
    if (verb.endsWith("*")) return this.#run(Array.from({ length: parseInt(verb) }, () => rest), self)
    if (verb.startsWith("+")) return Ref.update(self.state, (lines) => [...lines, step.slice(1)])
    if (verb.startsWith("!")) {
      return Effect.map(Ref.get(self.state), (lines) => (lines as Array<string>).push(step.slice(1)))
    }
    switch (verb) {
      case "after":
        return self.timers.after("Do", Number(words[0]), { steps: words.slice(1).join(" ").split(";") })
      case "try":
        return Effect.exit(this.#run([rest], self))
      case "sleep":
        return Effect.sleep(Number(rest))
      case "wait":
        return Effect.whileLoop({ while: () => !this.opened.has(rest), body: () => Effect.sleep(100), step: () => {} })
      case "code":
        return this.code.get(rest)!(self)
      case "stop":
        return self.stop
      case "fail":
        return Effect.fail("declined" as const)
      case "interrupt":
        return Effect.interrupt
      default:
        return Effect.die(verb === "die" ? "boom" : `no step "${step}"`)
    }
  }

  async open(ids: ReadonlyArray<string>, ...names: ReadonlyArray<string>): Promise<this> {
    await this.cluster.form(...ids)
    for (const name of names) await this.cluster.get(ids[0]!, (bank) => bank.register(name, Account, {}))
    return this
  }

  /** Kills all nodes, and starts these. */
  async restart(...ids: ReadonlyArray<string>): Promise<void> {
    for (const { id } of [...this.cluster.world.running]) this.cluster.world.crash(id)
    await this.cluster.form(...ids)
  }

  do(id: string, name: string, ...steps: ReadonlyArray<string>) {
    return this.cluster.ask(id, (bank) => bank.client(Account, name).Do({ steps }))
  }

  /** Like `do`, and fails the test if the call fails. */
  done(id: string, name: string, ...steps: ReadonlyArray<string>): Promise<void> {
    return this.cluster.get(id, (bank) => bank.client(Account, name).Do({ steps }))
  }

  lines(id: string, name: string): Promise<ReadonlyArray<string>> {
    return this.cluster.get(id, (bank) => bank.client(Account, name, { timeout: 30_000 }).Read())
  }

  /** Makes an internal call, as one that the network has delayed, or that of another copy. */
  internal<Payload, Reply>(id: string, name: string, message: LedgerMessage<Payload, Reply>, payload: Payload) {
    const callee = { sworm: "Bank", name, timeoutMs: 5000 }
    return this.cluster.get(
      id,
      () => Effect.flatMap(Dispatch, ({ call }) => call(callee, message, payload))
    ) as Promise<
      Reply
    >
  }

  // ---- the store

  snapshot(name: string): Uint8Array | undefined {
    return Effect.runSync(this.stores.snapshots.get("Bank", name))
  }

  /** The ledger in the snapshot store. */
  ledger(name: string): SendLedger {
    const bytes = this.snapshot(name)
    const row = bytes && decodeSnapshot(msgpack.decode(bytes))
    if (row === undefined || isEmptyRow(row)) return EMPTY_LEDGER
    return decodeAttachments(undefined, unpack(row.state as Uint8Array).answers, { nowMs: 0, wallMs: 0 }).ledger ??
      EMPTY_LEDGER
  }

  /** Number of writes of snapshots. */
  get writes(): number {
    return this.written.filter(({ store }) => store === "snapshots").length
  }

  /** Waits until the store has neither sends nor senders of these names, without calling them. */
  settled(names: ReadonlyArray<string> = [ADA, BO], withinMs?: number): Promise<void> {
    return this.until(`${names} are settled`, () => names.every((name) => !isInUse(this.ledger(name))), withinMs)
  }

  /** Like `until` of the cluster, in larger steps: for conditions that take seconds. */
  async until(what: string, holds: () => boolean, withinMs = 60_000): Promise<void> {
    for (const untilMs = this.cluster.nowMs + withinMs; !holds(); await this.cluster.pass(250)) {
      if (this.cluster.nowMs > untilMs) throw new Error(`not within ${withinMs} ms: ${what}`)
    }
  }

  /** Waits until a node has logged this warning. */
  warns(id: string, text: string): Promise<void> {
    return this.until(`"${id}" warns: ${text}`, () => this.#warnings(id).includes(text))
  }

  // ---- what has happened

  count(step: string): number {
    return this.begun.filter((one) => one === step).length
  }

  begins(step: string, times = 1): Promise<void> {
    return this.until(`"${step}" has begun ${times} times`, () => this.count(step) >= times)
  }

  told(tag: Supervisor.SupervisorEvent["_tag"]): number {
    return this.events.filter(({ _tag }) => _tag === tag).length
  }

  details(tag: "SendReturned" | "SendsDropped"): ReadonlyArray<string> {
    return this.events.flatMap((event) => event._tag === tag ? [event.detail] : [])
  }

  #warnings(id: string): string {
    return this.cluster.world.nodes.get(id)!.machine.warnings.join("\n")
  }
}

/** Two nodes with an account each. */
export const openBank = (backend: Backend = "gossip", options?: TellersOptions): Promise<Tellers> =>
  new Tellers(backend, 1, options).open(["a", "b"], ADA, BO)

/** Node "a" with both accounts, whose virtual time costs much less than that of a cluster. */
export const openAlone = (backend: Backend = "gossip", options?: TellersOptions): Promise<Tellers> =>
  new Tellers(backend, 1, options).open(["a"], ADA, BO)
