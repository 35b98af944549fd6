/** The faults that can lose the state of a process in memory, and what each fault leaves for each kind of snapshot. */
import { assert } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Supervisor, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { account, accounting } from "../../../support/account.ts"

const { state } = account
const protocol = [
  ...account.protocol,
  Rpc.make("Slow", { payload: { millis: Schema.Int }, success: Schema.Int }),
  Rpc.make("Crash")
] as const

export const Anew = Process.make("Anew", { state, protocol })
const Plain = Process.make("Plain", { state, protocol, snapshot: false })
export const Often = Process.make("Often", { state, protocol, snapshot: { every: "10 seconds" } })
export const Always = Process.make("Always", { state, protocol, snapshot: "eachCall" })

/** The columns of the table. */
export const types = [Anew, Plain, Often, Always] as const
type Type = typeof types[number]
/** The types have one protocol: any of them will do where one is asked for. */
export const any = (type: Type): typeof Plain => type as typeof Plain

class Ledgers extends Sworm.Service<Ledgers>()("Ledgers", {
  processes: types,
  redistribution: "passive",
  restart: "permanent"
}) {}
type Client = Context.Service.Shape<typeof Ledgers>

const implementation = {
  init: accounting.init,
  resolveConflict: (mine: ReadonlyArray<string>, theirs: ReadonlyArray<string>) => [
    ...mine,
    ...theirs.filter((op) => !mine.includes(op)),
    "resolved"
  ],
  handlers: {
    ...accounting.handlers,
    Slow: ({ millis }: { readonly millis: number }, { state }: { readonly state: Ref.Ref<ReadonlyArray<string>> }) =>
      Effect.andThen(Effect.sleep(millis), Ref.modify(state, (ops) => [ops.length + 1, [...ops, "slow"]])),
    Crash: () => Effect.die("asked to")
  }
}

const layer = Ledgers.layer.pipe(
  Layer.provide(Ledgers.toLayer(Anew, implementation)),
  Layer.provide(Ledgers.toLayer(Plain, implementation)),
  Layer.provide(Ledgers.toLayer(Often, implementation)),
  Layer.provide(Ledgers.toLayer(Always, implementation))
)

export const IDS = ["a", "b", "c", "d", "e"]

/** Possible results for a state that had `["kept"]` at its last snapshot, and got `"since"` after that. */
export const ALL = ["kept", "since"]
const KEPT = ["kept"]
const NONE: ReadonlyArray<string> = []

/** Runs a process on one of five nodes, applies a fault, and reads its state afterwards. */
export class Story {
  readonly cluster: EngineCluster<Ledgers, Client>
  readonly type: Type
  source = ""
  /** Nodes that keep its state. */
  replicas: ReadonlyArray<string> = []
  /** Where it moves: to a node that keeps nothing. */
  target = ""
  /** The calling node, which has no faults. */
  asked = ""

  private constructor(cluster: EngineCluster<Ledgers, Client>, type: Type) {
    this.cluster = cluster
    this.type = type
  }

  static async of(type: Type, seed: number): Promise<Story> {
    const weather = { delay: { minMs: 1, maxMs: 3 } }
    const cluster = new EngineCluster<Ledgers, Client>({ service: Ledgers, layer }, { seed, weather })
    await cluster.form(...IDS)
    const story = new Story(cluster, type)
    await story.begin()
    return story
  }

  async begin(): Promise<void> {
    const { cluster, type } = this
    await this.register()
    this.source = cluster.whereis("a", "one")!
    await this.#add("kept")
    if (type !== Anew && type !== Plain) await cluster.until("it is kept", () => this.#keptBy().length === 1)
    this.replicas = this.#keptBy()
    const [target, asked] = IDS.filter((id) => id !== this.source && !this.replicas.includes(id))
    this.target = target!
    this.asked = asked!
    await cluster.until("all know where it is", () => IDS.every((id) => cluster.whereis(id, "one") === this.source))
    await this.#add("since")
  }

  register(): Promise<unknown> {
    const options = this.type === Anew ? { handoff: false } : {}
    return this.cluster.get("a", (ledgers) => ledgers.register("one", any(this.type), {}, options))
  }

  #add(op: string): Promise<unknown> {
    return this.cluster.get(this.source, (ledgers) => ledgers.client(any(this.type), "one").Add({ op }))
  }

  /** Whether the process runs on this node, as the node reports it. */
  serves(id: string): boolean {
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Ledgers", "one"))
    const runs = Effect.map(explain, ({ holder, status }) => status === "running" && holder?.node === id)
    return this.cluster.look(id, runs, false)
  }

  #keptBy(): ReadonlyArray<string> {
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Ledgers", "one"))
    return this.cluster.look("a", Effect.map(explain, ({ keptBy }) => keptBy), [])
  }

  /** Waits until a single copy runs; returns its state. */
  async left(): Promise<ReadonlyArray<string>> {
    const { asked, cluster } = this
    const up = (): ReadonlyArray<string> => cluster.world.running.map(({ id }) => id)
    await cluster.untilLasting(
      "one copy runs",
      () => cluster.running().length === 1 && cluster.isAgreed() && up().includes(cluster.whereis(asked, "one") ?? ""),
      500
    )
    return cluster.get(asked, (ledgers) => ledgers.client(any(this.type), "one").Get())
  }

  move() {
    return this.cluster.moving("one", this.target, this.source)
  }

  crash(...ids: ReadonlyArray<string>): void {
    for (const id of ids) this.cluster.world.crash(id)
  }
}

interface Row {
  readonly what: string
  readonly happens: (story: Story) => Promise<void>
  /** The expected state for each type. */
  readonly left: readonly [anew: typeof NONE, plain: typeof NONE, often: typeof NONE, always: typeof NONE]
}

const rows: ReadonlyArray<Row> = [
  {
    what: "a move",
    happens: async (story) => assert.isTrue(Exit.isSuccess(await story.cluster.ended(story.move()))),
    left: [NONE, ALL, ALL, ALL]
  },
  {
    what: "a leave, as of SIGTERM",
    happens: ({ source, cluster }) => cluster.leave(source),
    left: [NONE, ALL, ALL, ALL]
  },
  {
    what: "a drain",
    happens: async ({ source, cluster }) => {
      const drain = Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runDrain(handoff.drain()))
      await cluster.get(source, () => drain)
    },
    left: [NONE, ALL, ALL, ALL]
  },
  {
    what: "a leave that a handler holds up beyond shutdownTimeout",
    happens: async ({ source, cluster, type }) => {
      cluster.begin(
        source,
        (ledgers) => ledgers.client(any(type), "one", { timeout: "1 minute" }).Slow({ millis: 60_000 })
      )
      await cluster.pass(100)
      await cluster.leave(source)
    },
    left: [NONE, ALL, ALL, ALL]
  },
  {
    what: "a move whose source is lost before its target is prepared",
    happens: async (story) => {
      story.cluster.world.network.cut(story.source, story.target)
      story.move()
      await story.cluster.pass(20)
      story.crash(story.source)
    },
    left: [NONE, NONE, KEPT, ALL]
  },
  {
    what: "a move whose source and target are lost meanwhile",
    happens: async (story) => {
      story.move()
      await story.cluster.pass(2)
      story.crash(story.source, story.target)
    },
    left: [NONE, NONE, KEPT, ALL]
  },
  {
    what: "a crash of the process",
    happens: async ({ source, cluster, type }) => {
      await cluster.ask(source, (ledgers) => ledgers.client(any(type), "one").Crash())
    },
    left: [NONE, NONE, KEPT, ALL]
  },
  {
    what: "the loss of its node",
    happens: (story) => Promise.resolve(story.crash(story.source)),
    left: [NONE, NONE, KEPT, ALL]
  },
  {
    what: "the loss of its node and of all its replicas",
    happens: (story) => Promise.resolve(story.crash(story.source, ...story.replicas)),
    left: [NONE, NONE, NONE, NONE]
  },
  {
    what: "the loss of every node",
    happens: async (story) => {
      story.crash(...IDS)
      await story.cluster.form(...IDS)
      await story.register()
    },
    left: [NONE, NONE, NONE, NONE]
  }
]

/** Each fault with each process type. `check` plays the fault with a seed, and compares the state that is left. */
export const cells = rows.flatMap(({ happens, left, what }) =>
  types.map((type, at) => ({
    title: `${what}, process type: ${type.name}`,
    check: async (seed: number): Promise<void> => {
      const story = await Story.of(type, seed)
      await happens(story)
      assert.deepStrictEqual(await story.left(), left[at], `seed ${seed}`)
    }
  }))
)
