// Nightly only.
// [H23] States on other nodes: acknowledged changes survive the loss of the node that acknowledged them.
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Supervisor, Sworm } from "@sworm/sworm"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { countOf, TIMEOUT_MS } from "../../support.ts"

const protocol = [
  Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int }),
  Rpc.make("Get", { success: Schema.Array(Schema.String) }),
  Rpc.make("Crash"),
  Rpc.make("Spoil"),
  Rpc.make("Age", { success: Schema.UndefinedOr(Schema.Number) })
] as const

const state = Schema.Array(Schema.String)

const Ledger = Process.make("Ledger", { args: { first: Schema.String }, state, protocol, snapshot: "eachCall" })
const Twice = Process.make("Twice", {
  args: { first: Schema.String },
  state,
  protocol,
  snapshot: { every: "call", replicas: 2 }
})
const Sketch = Process.make("Sketch", {
  args: { first: Schema.String },
  state,
  protocol,
  snapshot: { every: "1 second" }
})

class Books extends Sworm.Service<Books>()("Books", { processes: [Ledger, Twice, Sketch], restart: "permanent" }) {}

/** How often a handler ran, by operation: on whatever node. */
const runs = new Map<string, number>()

const implementation = {
  init: ({ args, snapshotAge }: Process.InitContext<{ readonly first: string }, ReadonlyArray<string>>) =>
    Effect.sync(() => {
      if (failures > 0) throw new Error(`it fails ${failures--} times more`)
      ages.push(snapshotAge === undefined ? undefined : Duration.toMillis(snapshotAge))
      return [args.first]
    }),
  resolveConflict: (mine: ReadonlyArray<string>, theirs: ReadonlyArray<string>) => [...new Set([...mine, ...theirs])],
  handlers: {
    Add: ({ op }: { readonly op: string }, { state }: { readonly state: Ref.Ref<ReadonlyArray<string>> }) =>
      Effect.suspend(() => {
        runs.set(op, (runs.get(op) ?? 0) + 1)
        return Ref.modify(state, (ops) => [ops.length + 1, [...ops, op]])
      }),
    Get: (_: unknown, { state }: { readonly state: Ref.Ref<ReadonlyArray<string>> }) => Ref.get(state),
    Crash: () => Effect.die("asked to"),
    Spoil: (_: unknown, { state }: { readonly state: Ref.Ref<ReadonlyArray<string>> }) =>
      Effect.andThen(Ref.update(state, (ops) => [...ops, "spoiled"]), Effect.die("half way")),
    Age: () => Effect.succeed(ages.at(-1))
  }
}

const ages: Array<number | undefined> = []
/** How often `init` still fails. */
let failures = 0

const layer = Books.layer.pipe(
  Layer.provide(Books.toLayer(Ledger, implementation)),
  Layer.provide(Books.toLayer(Twice, implementation)),
  Layer.provide(Books.toLayer(Sketch, implementation))
)

const IDS = ["a", "b", "c", "d", "e"]

type Books_ = Context.Service.Shape<typeof Books>

const form = async (seed: number, ids: ReadonlyArray<string> = IDS): Promise<EngineCluster<Books, Books_>> => {
  runs.clear()
  ages.length = 0
  const cluster = new EngineCluster<Books, Books_>({ service: Books, layer }, {
    seed,
    weather: { delay: { minMs: 1, maxMs: 5 } }
  })
  await cluster.form(...ids)
  return cluster
}

const add = (type: typeof Ledger | typeof Twice | typeof Sketch, name: string, op: string) => (books: Books_) =>
  books.client(type as typeof Ledger, name).Add({ op })

const get = (type: typeof Ledger | typeof Twice | typeof Sketch, name: string) => (books: Books_) =>
  books.client(type as typeof Ledger, name).Get()

/** The events of all nodes that run, from now on. */
const events = (
  cluster: EngineCluster<Books, Books_>
): ReadonlyArray<Supervisor.SupervisorEvent & { readonly at: string }> => {
  const seen: Array<Supervisor.SupervisorEvent & { readonly at: string }> = []
  for (const { id } of cluster.world.ready) {
    const services = cluster.world.nodes.get(id)!.services!
    const take = (event: Supervisor.SupervisorEvent) => Effect.sync(() => void seen.push({ ...event, at: id }))
    cluster.world.run(id, Stream.runForEach(Context.get(services, Supervisor.Supervisor).events, take))
  }
  return seen
}

const other = (cluster: EngineCluster<Books, Books_>, ...not: ReadonlyArray<string | undefined>): string =>
  cluster.world.ready.map(({ id }) => id).find((id) => !not.includes(id))!

const home = async (cluster: EngineCluster<Books, Books_>, asked: string, name: string): Promise<string> => {
  await cluster.until(`"${name}" is somewhere`, () => cluster.whereis(asked, name) !== undefined)
  return cluster.whereis(asked, name)!
}

/** Snapshots that all nodes of this program have sent so far. */
const sent = (): { readonly snapshots: number; readonly bytes: number } => ({
  snapshots: countOf("sworm_snapshots_sent"),
  bytes: countOf("sworm_snapshots_sent_bytes")
})

/** Nodes that keep the state of a name, by its claim. */
const replicas = (cluster: EngineCluster<Books, Books_>, id: string, name: string): ReadonlyArray<string> =>
  cluster.look(
    id,
    Effect.flatMap(
      Supervisor.Supervisor,
      (supervisor) => Effect.map(supervisor.explain("Books", name), ({ keptBy }) => keptBy)
    ),
    []
  )

describe("[H23] a state that is stored with each call", { timeout: TIMEOUT_MS }, () => {
  it("is replicated to a cordoned node if there is no other node", async () => {
    const cluster = await form(1, ["a", "b"])
    await cluster.get("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.cordon("b")))
    await cluster.get("a", (books) => books.register("book", Ledger, { first: "1" }))
    assert.strictEqual(await home(cluster, "a", "book"), "a")
    await cluster.get("b", add(Ledger, "book", "2"))
    assert.deepStrictEqual(replicas(cluster, "a", "book"), ["b"])
    cluster.world.crash("a")
    await cluster.until("it runs there", () => cluster.whereis("b", "book") === "b")
    assert.deepStrictEqual(await cluster.get("b", get(Ledger, "book")), ["1", "2"])
  })

  it.each([1, 2, 3, 4, 5, 6])(
    "survives the loss of one node after the other, with everything acknowledged (seed %i)",
    async (seed) => {
      const cluster = await form(seed)
      await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
      const acknowledged = ["0"]
      for (let round = 1; round <= 4; round++) {
        const holder = await home(cluster, cluster.world.ready[0]!.id, "one")
        const caller = other(cluster, holder)
        for (let n = 0; n < 3; n++) {
          const op = `${round}.${n}`
          await cluster.get(caller, add(Ledger, "one", op))
          acknowledged.push(op)
        }
        cluster.world.crash(holder)
        await cluster.until("it runs again", () => (cluster.whereis(caller, "one") ?? holder) !== holder)
        assert.deepStrictEqual(await cluster.get(caller, get(Ledger, "one")), acknowledged)
        // the next one dies when this one has a replica again
        await cluster.until("its state is kept elsewhere", () => {
          const kept = replicas(cluster, caller, "one")
          return kept.length === Math.min(1, cluster.world.ready.length - 1) &&
            kept.every((id) =>
              id !== cluster.whereis(caller, "one") && cluster.world.ready.some((node) => node.id === id)
            )
        })
      }
      assert.deepStrictEqual([...runs.values()].filter((count) => count !== 1), [])
    }
  )

  it.each([1, 2, 3, 4, 5, 6])(
    "lets the next instance answer calls in flight when its node is lost, each executed once (seed %i)",
    async (seed) => {
      const cluster = await form(seed)
      await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
      const holder = await home(cluster, "a", "one")
      const callers = IDS.filter((id) => id !== holder)
      const calls = Array.from({ length: 24 }, (_, n) => cluster.begin(callers[n % 4]!, add(Ledger, "one", `op${n}`)))
      await cluster.pass(1 + seed * 2)
      cluster.world.crash(holder)
      for (const call of calls) assert.isTrue(Exit.isSuccess(await cluster.ended(call)), JSON.stringify(call.exit))
      const ops = await cluster.get(callers[0]!, get(Ledger, "one"))
      assert.deepStrictEqual([...ops].sort(), ["0", ...calls.map((_, n) => `op${n}`)].sort())
    }
  )

  it("is on as many nodes as configured, so that two may be lost together", async () => {
    const cluster = await form(7)
    await cluster.get("a", (books) => books.register("two", Twice, { first: "0" }))
    const holder = await home(cluster, "a", "two")
    const caller = other(cluster, holder)
    await cluster.get(caller, add(Twice, "two", "x"))
    const kept = replicas(cluster, holder, "two")
    assert.lengthOf(kept, 2)
    cluster.world.crash(holder)
    cluster.world.crash(kept[0]!)
    const survivor = other(cluster, holder, kept[0])
    await cluster.until("it runs again", () => ![holder, kept[0], undefined].includes(cluster.whereis(survivor, "two")))
    assert.deepStrictEqual(await cluster.get(survivor, get(Twice, "two")), ["0", "x"])
  })

  it("is sent once to each replica for each call that changes it, and not at all for reads", async () => {
    const cluster = await form(16)
    await cluster.get("a", (books) => books.register("two", Twice, { first: "0" }))
    const caller = other(cluster, await home(cluster, "a", "two"))
    await cluster.get(caller, add(Twice, "two", "x"))
    const before = sent()
    await cluster.get(caller, add(Twice, "two", "y"))
    assert.strictEqual(sent().snapshots - before.snapshots, 2)
    assert.isAbove(sent().bytes, before.bytes)
    const after = sent()
    await cluster.get(caller, get(Twice, "two"))
    assert.deepStrictEqual(sent(), after)
  })

  it("gets a new replica when one is lost, without any call", async () => {
    const cluster = await form(8)
    await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
    const holder = await home(cluster, "a", "one")
    await cluster.get(other(cluster, holder), add(Ledger, "one", "x"))
    const [replica] = replicas(cluster, holder, "one")
    cluster.world.crash(replica!)
    const survivor = other(cluster, holder, replica)
    await cluster.until("another has it", () => ![replica, undefined].includes(replicas(cluster, survivor, "one")[0]))
    cluster.world.crash(holder)
    await cluster.until("it runs again", () => ![holder, undefined].includes(cluster.whereis(survivor, "one")))
    assert.deepStrictEqual(await cluster.get(survivor, get(Ledger, "one")), ["0", "x"])
  })

  it.each([1, 2, 3])("survives a move to its replica, and the immediate loss of that node (seed %i)", async (seed) => {
    const cluster = await form(seed, ["a", "b", "c"])
    await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
    const holder = await home(cluster, "a", "one")
    const caller = other(cluster, holder)
    await cluster.get(caller, add(Ledger, "one", "x"))
    const [replica] = replicas(cluster, holder, "one")
    const moved = await cluster.ended(cluster.moving("one", replica!, holder))
    assert.isTrue(Exit.isSuccess(moved))
    cluster.world.crash(replica!)
    const survivor = other(cluster, replica)
    await cluster.until("it runs again", () => ![replica, undefined].includes(cluster.whereis(survivor, "one")))
    assert.deepStrictEqual(await cluster.get(survivor, get(Ledger, "one")), ["0", "x"])
  })

  it("is restored after a crash, without the changes of the message that caused it", async () => {
    const cluster = await form(9, ["a", "b"])
    await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
    await cluster.get("a", add(Ledger, "one", "x"))
    const crashed = await cluster.ask("b", (books) => books.client(Ledger, "one").Spoil())
    assert.strictEqual(failureOf(crashed), "CallError")
    assert.deepStrictEqual(await cluster.get("a", get(Ledger, "one")), ["0", "x"])
  })

  it("is deleted with its registration: a new one starts from its args", async () => {
    const cluster = await form(10, ["a", "b", "c"])
    await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
    await cluster.get("a", add(Ledger, "one", "x"))
    await cluster.get("b", (books) => books.unregister("one"))
    await cluster.get("c", (books) => books.register("one", Ledger, { first: "1" }))
    const holder = await home(cluster, "a", "one")
    cluster.world.crash(holder)
    const survivor = other(cluster, holder)
    await cluster.until("it runs again", () => ![holder, undefined].includes(cluster.whereis(survivor, "one")))
    assert.deepStrictEqual(await cluster.get(survivor, get(Ledger, "one")), ["1"])
  })

  it("is reported as unreachable when no replica is left, and the process starts from its args", async () => {
    const cluster = await form(11)
    await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
    const holder = await home(cluster, "a", "one")
    await cluster.get(other(cluster, holder), add(Ledger, "one", "x"))
    const seen = events(cluster)
    const [replica] = replicas(cluster, holder, "one")
    const survivor = other(cluster, holder, replica)
    await cluster.until("others know who keeps it", () => replicas(cluster, survivor, "one").includes(replica!))
    failures = 2
    cluster.world.crash(holder)
    cluster.world.crash(replica!)
    await cluster.until("it runs again", () => ![holder, replica, undefined].includes(cluster.whereis(survivor, "one")))
    assert.deepStrictEqual(await cluster.get(survivor, get(Ledger, "one")), ["0"])
    assert.lengthOf(seen.filter(({ _tag }) => _tag === "StartFailed"), 2)
    const lost = seen.flatMap((event) => event._tag === "StateUnreachable" ? [event.detail] : [])
    assert.lengthOf(lost, 1, "not before it has started without")
    assert.include(lost[0], replica!)
  })

  it.each([1, 2, 3, 4])(
    "[D7] is merged after a partition without losing anything acknowledged on either side (seed %i)",
    async (seed) => {
      const cluster = await form(seed)
      await cluster.get("a", (books) => books.register("one", Ledger, { first: "0" }))
      const [left, right] = [["a", "b"], ["c", "d", "e"]] as const
      await cluster.part(left, right)
      for (const id of ["a", "c"]) {
        await cluster.until("both sides have it", () => cluster.whereis(id, "one") !== undefined)
      }
      await cluster.get("a", add(Ledger, "one", "left"))
      await cluster.get("c", add(Ledger, "one", "right"))
      await cluster.heal()
      // while its state is on its way, the other copy is not counted
      await cluster.untilLasting("one stays", () => cluster.running().length === 1 && cluster.isAgreed())
      const winner = cluster.whereis("a", "one")!
      assert.includeMembers([...await cluster.get(winner, get(Ledger, "one"))], ["left", "right"])
      cluster.world.crash(winner)
      const survivor = other(cluster, winner)
      await cluster.until("it runs again", () => ![winner, undefined].includes(cluster.whereis(survivor, "one")))
      const ops = await cluster.get(survivor, get(Ledger, "one"))
      assert.includeMembers([...ops], ["left", "right"])
    }
  )
})

describe("[H23] a state that is stored periodically", { timeout: TIMEOUT_MS }, () => {
  it("is restored as it was at most one period earlier, and its process learns how old it is", async () => {
    const cluster = await form(12, ["a", "b", "c"])
    await cluster.get("a", (books) => books.register("one", Sketch, { first: "0" }))
    const holder = await home(cluster, "a", "one")
    const caller = other(cluster, holder)
    await cluster.get(caller, add(Sketch, "one", "x"))
    await cluster.until("it is kept", () => replicas(cluster, caller, "one").length === 1)
    await cluster.get(caller, add(Sketch, "one", "lost"))
    const seen = events(cluster)
    cluster.world.crash(holder)
    await cluster.until("it runs again", () => ![holder, undefined].includes(cluster.whereis(caller, "one")))
    assert.deepStrictEqual(await cluster.get(caller, get(Sketch, "one")), ["0", "x"])
    assert.isAbove(ages.at(-1) ?? 0, 0)
    assert.isTrue(seen.some((event) => event._tag === "Restored" && event.ref.name === "one" && event.ageMs > 0))
  })

  it("makes a call in flight at the loss of its node fail with an unknown outcome", async () => {
    const cluster = await form(13, ["a", "b", "c"])
    await cluster.get("a", (books) => books.register("one", Sketch, { first: "0" }))
    const holder = await home(cluster, "a", "one")
    const caller = other(cluster, holder)
    await cluster.get(caller, add(Sketch, "one", "x"))
    await cluster.until("it is kept", () => replicas(cluster, caller, "one").length === 1)
    cluster.world.network.cut(holder, caller)
    const call = cluster.begin(caller, add(Sketch, "one", "y"))
    await cluster.until("it was executed", () => runs.get("y") === 1)
    cluster.world.crash(holder)
    cluster.world.network.heal()
    const exit = await cluster.ended(call)
    assert.strictEqual(failureOf(exit), "CallError")
  })
})
