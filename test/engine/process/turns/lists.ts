/** Lists of words on two nodes with a slow store. Each message runs steps that the test gives with it. */
import { Cause, Effect, type Exit, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sends, Sworm, type SwormError, View } from "@sworm/sworm"
import type { RowCommit } from "../../../../src/model/rows/transactions.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

export const [NAME, OTHER] = ["list@a", "other@b"]
export const WRITE_MS = 100

/** The key of the mark of the cluster that uses a store, and the time after which a node reads another cluster's again. */
const MARK = ["", "used by cluster"] as const
const MARK_KNOWN_MS = 1000

const Words = Schema.mutable(Schema.Array(Schema.String))
const job = { payload: { job: Schema.Int }, success: Schema.String, error: Schema.String }
const protocol = [
  Rpc.make("Do", job),
  Rpc.make("Once", { ...job, primaryKey: ({ job }) => `${job}` }),
  Rpc.make("Flow", { ...job, stream: true }),
  Rpc.make("Get", { success: Words }),
  Rpc.make("Read", { success: Schema.String }).annotate(Process.Reads, true)
] as const

/** Words are kept in brackets, by which they are found in the bytes of a row. */
const textOf = (words: ReadonlyArray<string>): string => words.map((word) => word.slice(2, -2)).join(" ")

type Options = Pick<Process.TypeOptions, "snapshot" | "reentrant" | "mailboxCapacity" | "backoff">

/** What only some tests need: a collection of the lists, and the strict backend. */
interface Extras {
  readonly hasNotes?: boolean
  readonly isStrict?: boolean
}

const declare = (options: Options) => {
  const shared = { snapshot: { every: "call", groupCommit: true } } as const
  const List = Process.make("List", { state: Words, protocol, ...{ ...shared, ...options } as typeof shared })
  return { List, Sender: Sends.from(List, [List]), Text: View.of(List, "Text", Schema.String, textOf) }
}

type Declared = ReturnType<typeof declare>
export type Service = Sworm.SwormClient<Declared["List"]>
export type Self = Process.Self<Array<string>, typeof protocol[number]> & Sends.SenderOf<Declared["Sender"], string>
export type Step = (self: Self, sworm: Service) => Effect.Effect<unknown, unknown>
export type Call = (sworm: Service) => Effect.Effect<unknown, unknown>

export const add = (word: string): Step => ({ state }) => Ref.update(state, (words) => [...words, `<<${word}>>`])
export const addInPlace = (word: string): Step => ({ state }) =>
  Effect.map(Ref.get(state), (words) => words.push(`<<${word}>>`))
export const sleep = (ms: number): Step => () => Effect.sleep(ms)
export const die: Step = () => Effect.die("as the test says")

const outcomeOf = (exit: Exit.Exit<unknown, unknown>): string => {
  const value = exit._tag === "Success" ? exit.value : Cause.squash(exit.cause)
  return (value as SwormError.CallError | undefined)?.reason ?? String(value)
}

/** Registers `NAME` and `OTHER`, each with a stored empty list. `run` is that of `NAME`. */
export const openLists = async (
  { hasNotes, isStrict, ...options }: Options & Extras = {},
  run?: (self: Pick<Self, "timers">) => Effect.Effect<void>
) => {
  const { List, Sender, Text } = declare(options)
  const notes = hasNotes === true ? Collection.of(List, "notes", Schema.Int) : undefined
  const sworm = { processes: [List], durable: true, placement: steer, redistribution: "passive" } as const
  class Lists extends Sworm.Service<{ readonly "~lists": never }>()("Lists", sworm) {}
  const jobs: Array<ReadonlyArray<Step>> = []
  const handle = Effect.fnUntraced(function* ({ job }: { readonly job: number }, self: Self) {
    for (const step of jobs[job]!) yield* step(self, yield* Lists) as Effect.Effect<void, string>
    return textOf(yield* Ref.get(self.state))
  })
  const code = Lists.toLayer(Sender, {
    init: () => Effect.succeed([]),
    handlers: {
      Do: handle,
      Once: handle,
      // each step ends with an element
      Flow: ({ job }, self) =>
        Stream.scoped(
          Stream.unwrap(Effect.map(Lists, (lists) =>
            Stream.mapEffect(Stream.fromIterable(jobs[job]!), (step) =>
              Effect.map(
                Effect.andThen(step(self, lists) as Effect.Effect<void, string>, Ref.get(self.state)),
                textOf
              ))))
        ),
      Get: (_, { state }) => Ref.get(state),
      Read: (_, { state }) => Effect.map(Ref.get(state), textOf)
    },
    returned: () => Effect.void,
    ...run && { run: (self) => self.name === NAME ? run(self) : Effect.never }
  })
  const cluster = new EngineCluster({ service: Lists, layer: Layer.provide(Lists.layer, code) }, {
    database: true,
    strict: () => isStrict === true ? {} : undefined
  })
  const { stores } = cluster.world

  /** Returns the payload of a message that runs these steps. */
  const jobOf = (...steps: ReadonlyArray<Step>) => ({ job: jobs.push(steps) - 1 })
  const to = (name: string, ...steps: ReadonlyArray<Step>): Call => (sworm) =>
    sworm.client(List, name).Do(jobOf(...steps))
  const turn = (...steps: ReadonlyArray<Step>): Call => to(NAME, ...steps)
  const read: Call = (sworm) => sworm.client(List, NAME).Read()
  const send = (name: string, ...steps: ReadonlyArray<Step>): Step => (self) =>
    self.send(List, name, "Do", jobOf(...steps))
  /** Makes the calls on a node, 5 ms apart and without waiting for each other. Returns their answers, or the reasons of errors. */
  const burst = (id: string, ...calls: ReadonlyArray<Call>): Promise<Array<string>> =>
    cluster.get(
      id,
      (sworm) =>
        Effect.forEach(calls, (call, at) => Effect.map(Effect.exit(Effect.delay(call(sworm), 5 * at)), outcomeOf), {
          concurrency: "unbounded"
        })
    )

  await cluster.form("a", "b")
  for (const name of [NAME, OTHER]) await cluster.get("a", (sworm) => sworm.ensure(List, name, {}).Do(jobOf()))
  await cluster.pass(WRITE_MS)
  stores.change({ delay: { minMs: WRITE_MS / 2, maxMs: WRITE_MS / 2 } }, { node: "a", store: "snapshots" })

  /** The list of each write of `NAME` from now on. */
  const writes: Array<string> = []
  stores.observe(({ args, method, result }) => {
    const row = args[0] as RowCommit
    if (method === "commit" && result === true && row.name === NAME) {
      writes.push(textOf(new TextDecoder().decode(row.data).match(/<<\w+>>/g) ?? []))
    }
  })
  const stored = (): string => writes.at(-1) ?? ""
  /** What the store had each time that `witness` ran. */
  const witnessed: Array<string> = []
  const witness = () => Effect.sync(() => void witnessed.push(stored()))
  const { machine } = cluster.world.nodes.get("a")!

  /** Gives the store to another cluster: the next write is refused after `WRITE_MS`. Returns a function that takes it back. */
  const loseStore = async (): Promise<() => Promise<void>> => {
    const mark = (cluster: string, atMs: number) =>
      stores.of(machine).snapshots.put(...MARK, new TextEncoder().encode(JSON.stringify({ cluster, node: "x", atMs })))
    await cluster.get("a", () => Effect.clockWith((clock) => mark("another", clock.currentTimeMillisUnsafe())))
    await cluster.until(
      "the node has read the mark",
      () => machine.warnings.some((text) => text.includes("another cluster"))
    )
    await cluster.pass(MARK_KNOWN_MS)
    return () => cluster.get("a", () => Effect.andThen(mark("expired", -1e12), Effect.sleep(MARK_KNOWN_MS)))
  }

  return {
    cluster,
    List,
    Text,
    notes,
    jobOf,
    to,
    turn,
    read,
    send,
    burst,
    writes,
    stored,
    witness,
    witnessed,
    loseStore
  }
}

export type Lists = Awaited<ReturnType<typeof openLists>>
