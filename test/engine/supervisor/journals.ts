/** Processes whose state lists the lines written to them, so that a test sees which changes have survived a fault. */
import { Effect, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Supervisor, Sworm } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { steer } from "../support.ts"

const Lines = Schema.Array(Schema.String)
const line = Schema.String
const protocol = [
  Rpc.make("Write", { payload: { line }, success: Lines }),
  /** Has the line as its idempotency key. */
  Rpc.make("WriteOnce", { payload: { line }, success: Lines, primaryKey: ({ line }) => line }),
  Rpc.make("WriteSlowly", { payload: { line, ms: Schema.Int }, success: Lines }),
  /** Sets a timer that writes the line, and has the line as its id. */
  Rpc.make("WriteLater", { payload: { line, ms: Schema.Int } }),
  Rpc.make("Read", { success: Lines }).annotate(Process.Reads, true),
  Rpc.make("Crash"),
  Rpc.make("Stop", { payload: { afterMs: Schema.Int } })
] as const

/** Returns a line that doesn't fit the state's schema on a node, as if that node ran another version of the program. */
export const unreadableOn = (node: string): string => `unreadable on ${node}`

const journalOn = (node: string) =>
  Process.make("Journal", {
    args: { lines: Lines },
    state: Schema.Array(line.check(Schema.makeFilter((text) => text !== unreadableOn(node)))),
    protocol
  })

export const Journal = journalOn("any node")

interface Journals {
  readonly "~journals": never
}

type Event = Supervisor.SupervisorEvent
type Hook = (node: string, name: string) => Effect.Effect<unknown>

export interface JournalOptions extends Omit<Sworm.SwormOptions<ReadonlyArray<never>>, "processes"> {
  /** Whether a conflict concatenates both states, so that a state that is merged twice shows. Default `false`. */
  readonly merges?: boolean
  readonly run?: Hook
}

interface Observer {
  readonly events: Array<Event>
  onInit: Hook
  onWrite: (node: string, line: string) => Effect.Effect<unknown>
}

const appOn = (node: string, observer: Observer, { merges, run, ...options }: JournalOptions) => {
  const type = journalOn(node)
  // Snapshots can be merged more than once, which the concatenation doesn't allow for.
  const defaults = {
    placement: steer,
    redistribution: "passive",
    snapshot: options.durable ? undefined : false
  } as const
  class Service extends Sworm.Service<Journals>()("Journals", { ...defaults, ...options, processes: [type] }) {}
  const write = ({ line }: { readonly line: string }, { state }: { readonly state: Ref.Ref<ReadonlyArray<string>> }) =>
    Effect.andThen(observer.onWrite(node, line), Ref.updateAndGet(state, (lines) => [...lines, line]))
  const implementation = Service.toLayer(type, {
    init: ({ args, name }) => Effect.as(observer.onInit(node, name), args.lines),
    resolveConflict: merges === true ? (mine, theirs) => [...mine, ...theirs] : undefined,
    run: run && (({ name }) => Effect.asVoid(run(node, name))),
    handlers: {
      Write: write,
      WriteOnce: write,
      WriteSlowly: (payload, self) => Effect.delay(write(payload, self), payload.ms),
      WriteLater: ({ line, ms }, { timers }) => timers.after("Write", ms, { line }, { id: line }),
      Read: (_, { state }) => Ref.get(state),
      Crash: () => Effect.die("boom"),
      Stop: ({ afterMs }, self) => Effect.delay(self.stop, afterMs)
    }
  })
  const recordEvents = Service.use(({ events }) =>
    Effect.forkScoped(Stream.runForEach(events, (event) => Effect.sync(() => observer.events.push(event))))
  )
  const layer = Layer.provideMerge(Layer.effectDiscard(recordEvents), Layer.provide(Service.layer, implementation))
  return { service: Service, layer }
}

type Client = Sworm.SwormClient<typeof Journal>
type Calls = ReturnType<typeof callsOf>
const callsOf = (journals: Client, name: string) => journals.client(Journal, name)

/** The name that the methods of `JournalCluster` use by default. Its process runs on "a" whenever that is possible. */
export const NAME = "one@a"

export class JournalCluster extends EngineCluster<Journals, Client> {
  /** Has the events of all nodes, and the hooks that a test replaces to aim a fault at `init` or at a write. */
  readonly observer: Observer

  constructor(options: JournalOptions | ((node: string) => JournalOptions) = {}, setup: EngineClusterOptions = {}) {
    const observer: Observer = { events: [], onInit: () => Effect.void, onWrite: () => Effect.void }
    const apps = new Map<string, ReturnType<typeof appOn>>()
    const appOf = (node: string) => {
      const own = typeof options === "function" ? options(node) : options
      // A node may restart with another kind.
      const key = `${node} ${own.durable}`
      if (!apps.has(key)) apps.set(key, appOn(node, observer, own))
      return apps.get(key)!
    }
    super(appOf, setup)
    this.observer = observer
  }

  /** Starts the nodes, and registers `NAME`. */
  async open(...nodes: ReadonlyArray<string>): Promise<this> {
    await this.form(...nodes)
    await this.register(nodes[0]!)
    return this
  }

  register(node: string, name = NAME, lines: ReadonlyArray<string> = []) {
    return this.get(node, (journals) => journals.register(name, Journal, { lines }))
  }

  call<A, E>(node: string, use: (journal: Calls) => Effect.Effect<A, E>, name = NAME): Promise<A> {
    return this.get(node, (journals) => use(callsOf(journals, name)))
  }

  beginCall<A, E>(node: string, use: (journal: Calls) => Effect.Effect<A, E>, name = NAME) {
    return this.begin(node, (journals) => use(callsOf(journals, name)))
  }

  write(node: string, line: string, name = NAME): Promise<ReadonlyArray<string>> {
    return this.call(node, (journal) => journal.Write({ line }), name)
  }

  read(node: string, name = NAME): Promise<ReadonlyArray<string>> {
    return this.call(node, (journal) => journal.Read(), name)
  }

  crashProcess(node: string, name = NAME): Promise<unknown> {
    return this.call(node, (journal) => Effect.exit(journal.Crash()), name)
  }

  async entry(node: string, name = NAME) {
    return Option.getOrThrow(await this.get(node, (journals) => journals.running().entry(name)))
  }

  /** Partitions the network, and waits until each side runs all processes. */
  async split(one: ReadonlyArray<string>, other: ReadonlyArray<string>): Promise<void> {
    const count = this.running().length
    this.world.network.partition(one, other)
    await this.until("each side runs all processes", () => this.running().length === 2 * count)
  }

  /** Heals the network, and waits until the nodes have this number of instances in all, including frozen ones. */
  async reunite(instances = 1): Promise<void> {
    await this.heal()
    await this.until(
      `${instances} instances are left`,
      () => this.#countInstances() === instances && this.running().length === instances && this.isAgreed()
    )
  }

  #countInstances(): number {
    const lists = this.world.ready.map(({ id }) =>
      this.look(id, Supervisor.Supervisor.use(({ which }) => which("Journals", id)), [])
    )
    return lists.flat().length
  }

  eventsOf<Tag extends Event["_tag"]>(tag: Tag): ReadonlyArray<Event & { readonly _tag: Tag }> {
    return this.observer.events.filter((event): event is Event & { readonly _tag: Tag } => event._tag === tag)
  }

  /** The reports of lost and dropped states, as in `StateLost on a`. */
  get losses(): ReadonlyArray<string> {
    return [...this.eventsOf("StateLost"), ...this.eventsOf("StateDropped")].map(({ _tag, ref }) =>
      `${_tag} on ${ref.node}`
    )
  }

  warningsOn(node: string): string {
    return this.world.nodes.get(node)!.machine.warnings.join("\n")
  }
}
