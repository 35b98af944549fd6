/** Processes with collections, whose handlers run the code that a test gives them. */
import { assert } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, type Memory, Process, Sends, SnapshotStore, Sworm, type Versions } from "@sworm/sworm"
import { isFullPage } from "../../../../src/model/rows/pages.ts"
import { ITEMS, type ItemWrite } from "../../../../src/model/rows/transactions.ts"
import type { StoreArrival } from "../../../../src/testing/simulation/StoreNetwork.ts"
import { EngineCluster, type NodeSettings } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

export const ONE = "one@a"
export const GROUPED = { snapshot: { every: "call", groupCommit: true } } as const
export const upTo = (length: number, from = 0): Array<number> => Array.from({ length }, (_, at) => from + at)

const coded = { payload: { code: Schema.Int }, error: Schema.Literal("declined") }
const keyed = {
  payload: { key: Schema.String, memo: Schema.optionalKey(Schema.String) },
  success: Schema.Int,
  primaryKey: ({ key }: { readonly key: string }) => key
}
/** The caller of `Pay`. */
export const login = { user: "ada" }
const protocol = [
  Rpc.make("Run", coded),
  Rpc.make("Look", coded).annotate(Process.Reads, true),
  Rpc.make("Count", keyed),
  Rpc.make("Pay", keyed).annotate(
    Process.KeyPerCaller,
    Effect.sync(() => login.user)
  )
] as const

export type Self<State = number> = Process.Self<State, typeof protocol[number]> & {
  readonly sendTo: (name: string, code: number) => Effect.Effect<void>
}
export type Code<A, State = number> = (self: Self<State>) => Effect.Effect<A, "declined">

export interface Shape<A> {
  readonly schema: Schema.Codec<A, unknown>
  readonly versions?: Versions.VersionList<A>
}

/** One release of a program. `Count` and `Pay` need a number as the state. */
export const programOf = <State, Value>(
  state: Shape<State>,
  first: State,
  value: Shape<Value>,
  options: Process.TypeOptions = {}
) => {
  const Shelf = Process.make("Shelf", { ...options, state: state.schema, versions: state.versions, protocol })
  const texts = Collection.of(Shelf, "texts", value.schema, { versions: value.versions })
  const numbers = Collection.of(Shelf, "numbers", value.schema, { keys: "integer", versions: value.versions })
  const Shelves = Sworm.Service<"Shelves">()("Shelves", {
    processes: [Shelf],
    durable: true,
    placement: steer,
    redistribution: "passive"
  })
  const codes: Array<Code<unknown, State>> = []
  const returned: Array<string> = []
  const count = (_: unknown, self: { readonly state: unknown }) =>
    Ref.updateAndGet(self.state as Ref.Ref<number>, (n) => n + 1)
  const layer = Layer.provide(
    Shelves.layer,
    Shelves.toLayer(Sends.from(Shelf, [Shelf]), {
      init: () => Effect.succeed(first),
      handlers: {
        Run: ({ code }, self) =>
          Effect.asVoid(
            codes[code]!(Object.assign(self, {
              sendTo: (name: string, code: number) => self.send(Shelf, name, "Run", { code })
            }))
          ),
        Look: ({ code }, self) => Effect.asVoid(codes[code]!(self as never)),
        Count: count,
        Pay: count
      },
      returned: ({ detail, reason }) => Effect.sync(() => void returned.push(`${reason}: ${detail}`))
    })
  )
  const codeOf = (code: Code<unknown, State>): number => codes.push(code) - 1
  const client = (name = ONE) => Effect.map(Shelves, (shelves) => shelves.ensure(Shelf, name, {}))
  /** Runs code in a handler, and returns its result once the call has succeeded. */
  const turn = <A>(code: Code<A, State>, name = ONE, tag: "Run" | "Look" = "Run") =>
    Effect.flatMap(client(name), (shelf) => {
      let result: A
      return Effect.map(
        shelf[tag]({ code: codeOf((self) => Effect.map(code(self), (one) => result = one)) }),
        () => result
      )
    })
  const get = (name = ONE) => turn((self) => Ref.get(self.state), name)
  const set = (next: State, name = ONE) => turn((self) => Ref.set(self.state, next), name)
  /** The first page of `texts`. */
  const page = (self: Self<State>) =>
    Effect.map(texts.list(self), ({ entries }) => Object.fromEntries(entries.map(({ key, value }) => [key, value])))
  const fill = (keys: ReadonlyArray<number>, one: Value, name = ONE) =>
    turn((self) => Effect.forEach(keys, (key) => numbers.set(self, key, one), { discard: true }), name)
  return { Shelf, Shelves, texts, numbers, layer, returned, codeOf, client, turn, get, set, page, fill }
}

export const plainProgram = (options?: Process.TypeOptions) =>
  programOf({ schema: Schema.Int }, 0, { schema: Schema.String }, options)

/** The keys of the items in a store that begin with a word. */
export const itemKeys = Effect.fnUntraced(function* (word: string) {
  const { range } = yield* SnapshotStore.SnapshotStore
  const keys = new Set<string>()
  for (let from = `${word} `;;) {
    const page = yield* range({ sworm: ITEMS, from, to: `${word}!`, limit: 1e6 })
    for (const [key] of page) keys.add(from = key)
    if (!isFullPage(page)) return [...keys]
  }
})

/** Stores items with a single request, as if processes had committed them earlier. */
export const putItems = (items: ReadonlyArray<ItemWrite>) =>
  SnapshotStore.SnapshotStore.use((store) => {
    const row = { sworm: ITEMS, name: "test items", version: 1, id: "test", over: undefined, data: new Uint8Array() }
    return store.commit({ ...row, items })
  })

interface Program {
  readonly Shelves: unknown
  readonly layer: Layer.Layer<"Shelves", never, Sworm.Backend>
}
type Asked<A, E> = Effect.Effect<A, E, "Shelves" | Memory.Services | SnapshotStore.SnapshotStore>

/** Simulated nodes on one store. Unless a node is given, the first that runs is asked. */
export class Depot extends EngineCluster<"Shelves", unknown> {
  readonly #deployed: { program: Program }

  constructor(program: Program, settings: NodeSettings = {}) {
    const deployed = { program }
    super(() => ({ service: deployed.program.Shelves as never, layer: deployed.program.layer }), {
      database: true,
      settings
    })
    this.#deployed = deployed
  }

  /** Kills all nodes, and starts one with this program. */
  async restart(program = this.#deployed.program): Promise<void> {
    for (const { id } of [...this.world.running]) this.world.crash(id)
    await this.add(program, "a")
  }

  async add(program: Program, id: string): Promise<void> {
    this.#deployed.program = program
    await this.form(id)
  }

  fork<A, E>(effect: Asked<A, E>, id = this.world.running[0]!.id) {
    const { snapshots } = this.world.stores.of(this.world.nodes.get(id)!.machine)
    return this.begin(
      id,
      () => Effect.provideService(effect, SnapshotStore.SnapshotStore, snapshots) as Effect.Effect<A, E>
    )
  }

  async run<A, E>(effect: Asked<A, E>, id?: string): Promise<A> {
    const exit = await this.ended(this.fork(effect, id))
    return Exit.isSuccess(exit) ? exit.value : assert.fail(String(exit.cause))
  }

  /** Expects a failure, and returns its reason and text. */
  async failure<A, E>(effect: Asked<A, E>, id?: string): Promise<string> {
    const exit = await this.ended(this.fork(effect, id))
    if (Exit.isSuccess(exit)) return assert.fail(`it has succeeded with ${JSON.stringify(exit.value)}`)
    return Option.match(Exit.findErrorOption(exit), {
      onNone: () => `defect: ${exit.cause}`,
      onSome: (error) => `${Object(error).reason ?? ""} ${error}`.trim()
    })
  }

  eventually<A, E>(effect: Asked<A, E>, holds: (found: A) => boolean): Promise<A> {
    return this.run(Effect.repeat(Effect.delay(effect, 250), { until: holds }))
  }

  async move(to: string, name = ONE): Promise<void> {
    await this.ended(this.moving(name, to, to))
    await this.until("it has moved", () => this.running().includes(`${name} on ${to}`))
  }

  async asleep(): Promise<void> {
    await this.until(
      "all names are asleep",
      () => this.world.running.every(({ id }) => this.names(id).length === 0),
      180_000
    )
  }

  /** The requests that reach the snapshot store during some work. */
  async requests(work: () => Promise<unknown>): Promise<ReadonlyArray<StoreArrival>> {
    const seen: Array<StoreArrival> = []
    await work().finally(
      this.world.stores.observe((arrival) => void (arrival.store === "snapshots" && seen.push(arrival)))
    )
    return seen
  }

  warnings(id = "a"): string {
    return this.world.nodes.get(id)!.machine.warnings.join("\n")
  }
}

export const openDepot = async (program: Program, ids = ["a"], settings?: NodeSettings): Promise<Depot> => {
  const depot = new Depot(program, settings)
  await depot.form(...ids)
  return depot
}
