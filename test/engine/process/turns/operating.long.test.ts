// What an operator sees on any node when a store fails, a timer is kept or a state can't be read, and what the remedies do.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Membership, type SnapshotStore, SwormError } from "@sworm/sworm"
import { diagnose, type Finding } from "../../../../adapters/observe/doctor.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { decodeSnapshot, encodeSnapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { type NodeInternals, nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { Account, AccountCluster, NAME, Sleeper, textOf } from "./accounts.ts"

const inside = <A, E>(use: (inside: NodeInternals) => Effect.Effect<A, E>) => () =>
  Effect.flatMap(Membership.Membership, (membership) => use(nodeInternalsOf(membership)!))

/** The findings of a node that need attention. Its own log is left out: all nodes of a test share one. */
const doctor = async ({ cluster }: AccountCluster, id: string): Promise<ReadonlyArray<Finding>> => {
  await cluster.pass(1000)
  const conditions = await cluster.get(id, inside(({ conditionsWithProblems }) => conditionsWithProblems))
  const members = cluster.members(id)
  const self = members.find((member) => member.id === id)!
  return diagnose({ self, members, conditions, differences: [], warnings: [], nowMs: 0 }).filter((one) => !one.isWell)
}

const textsOf = (found: ReadonlyArray<Finding>, of: Finding["of"]): string =>
  found.filter((one) => one.of === of).map(({ text }) => text).join("|")

const restart = ({ cluster }: AccountCluster, id: string, name = NAME) =>
  cluster.ask(id, inside(({ restart }) => restart("Bank", name)))

const logOf = ({ cluster }: AccountCluster, id: string): string =>
  cluster.world.nodes.get(id)!.machine.warnings.join("|")

/** A store whose writes can hang, as under a lock, or fail. */
class Faults {
  put: (sworm: string, name: string) => Effect.Effect<void, SwormError.SnapshotStoreError> = () => Effect.void
  readonly copies = new Set<string>()

  readonly store = (store: SnapshotStore.SnapshotStore): SnapshotStore.SnapshotStore => ({
    ...store,
    commit: (commit) => Effect.andThen(Effect.suspend(() => this.put(commit.sworm, commit.name)), store.commit(commit)),
    put: (sworm, name, bytes) =>
      Effect.suspend(() => this.put(sworm, name)).pipe(
        Effect.andThen(store.put(sworm, name, bytes)),
        Effect.map(() => void (name.startsWith("unreadable") && this.copies.add(name)))
      )
  })
}

describe("a timer whose handler has died seven times", () => {
  it("is reported as failing on another node until `restart` fires it again, even if its process is passive", async () => {
    const books = await new AccountCluster().open(Sleeper)
    await books.done("a", "after 100 +rang;flaky")
    await books.cluster.pass(70_000)
    const found = await doctor(books, "b")
    assert.match(textsOf(found, "processes"), /^Timer "t" of "ada@a" of "Bank" is kept.*crashed its process too often$/)
    assert.match(textsOf(found, "log"), /On "a": Timer "t" of "ada@a" of "Bank" has crashed its process 7 times/)
    books.isFlaky = false
    assert.strictEqual(textOf(await restart(books, "b")), "")
    assert.strictEqual(textsOf(await doctor(books, "b"), "processes"), "")
    assert.deepStrictEqual(await books.lines("b"), ["rang"])
  })
})

describe("an operator's `restart`", () => {
  it("says that a passive or sleeping process has nothing to restart", async () => {
    const books = await new AccountCluster().open(Sleeper)
    await books.done("a", "after 20000 +rang")
    await books.cluster.pass(3000)
    assert.match(textOf(await restart(books, "b")), /is passive, so there is nothing to restart/)
    await books.cluster.until("it sleeps", () => books.cluster.whereis("b", NAME) === undefined)
    assert.match(textOf(await restart(books, "b")), /is passive, so there is nothing to restart/)
    assert.match(textOf(await restart(books, "b", "nobody")), /NotRegistered/)
  })

  it("resumes a process that is paused after crashes, and that another node reports as paused", async () => {
    const books = await new AccountCluster().open()
    for (let times = 0; times < 4; times++) await books.do("a", "die")
    await books.cluster.pass(1500)
    for (let times = 0; times < 4; times++) await books.do("a", "die")
    assert.match(textsOf(await doctor(books, "b"), "processes"), /"ada@a" of "Bank" has crashed too often, and pauses/)
    assert.strictEqual(textOf(await restart(books, "b")), "")
    await books.done("b", "+again")
  })
})

describe("a store under a write lock", () => {
  it("is reported, with advice, by the log, `explain` and `doctor`", async () => {
    const faults = new Faults()
    const books = await new AccountCluster(faults).open()
    await books.done("a", "+kept")
    const why = () => books.cluster.get("b", (bank) => Effect.map(bank.explain(NAME), ({ why }) => why))
    faults.put = () => Effect.never
    await books.do("b", "+waits")
    assert.match(logOf(books, "a"), /failed to write "ada@a": no answer within 2000 ms.*lock.*disk.*server/)
    assert.match(await why(), /^its turn waits for the store.*lock.*failed to write "ada@a"/)
    const [first] = await doctor(books, "b")
    assert.match(`${first?.text} ${first?.advice}`, /^The snapshot store failed to write.* on "a" .*lock/)
    faults.put = () => Effect.void
    // the next write waits until the hanging one is given up
    await books.cluster.pass(30_000)
    assert.notInclude(await why(), "store")
    await books.cluster.pass(60_000)
    assert.strictEqual(textsOf(await doctor(books, "b"), "store"), "")
  })
})

describe("a call to a sleeping process while the store is unavailable", () => {
  it("fails with StoreUnavailable, which is repeatable if the message has a key", async () => {
    const books = await new AccountCluster().open(Sleeper, ["a"])
    await books.cluster.until("it sleeps", () => books.cluster.whereis("a", NAME) === undefined)
    books.stores.cut.add("a")
    const errorOf = (tag: "Do" | "Pay") =>
      books.cluster.get(
        "a",
        (bank) => Effect.flip(books.client(bank)[tag]({ steps: ["+paid"] }) as Effect.Effect<unknown, unknown>)
      )
    const [plain, keyed] = [await errorOf("Do"), await errorOf("Pay")]
    const classesOf = (error: unknown) => [
      error instanceof SwormError.CallError && error.code === "StoreUnavailable",
      error instanceof SwormError.CallError && error.isRepeatable
    ]
    assert.deepStrictEqual([classesOf(plain), classesOf(keyed)], [[true, false], [true, true]])
    assert.match(String(plain), /failed \(StoreUnavailable\): the store failed/)
    assert.match(textsOf(await doctor(books, "a"), "store"), /^The snapshot store failed to look for/)
    const paid = books.cluster.begin(
      "a",
      (bank) =>
        Effect.retry(books.client(bank).Pay({ steps: ["+paid"] }), {
          times: 3,
          while: (error) => error instanceof SwormError.CallError && error.isRepeatable
        })
    )
    await books.cluster.pass(7000)
    books.stores.cut.clear()
    assert.deepStrictEqual(await books.cluster.ended(paid), Exit.succeed(["paid"]))
  })
})

describe("a stored state that no node can read", () => {
  const unreadable = async (spoil: (bytes: Uint8Array) => Uint8Array) => {
    const faults = new Faults()
    const books = await new AccountCluster(faults).open(Account, ["a"])
    await books.done("a", "+kept")
    const { get, put } = books.stores.snapshots
    const bytes = spoil((await Effect.runPromise(get("Bank", NAME)))!)
    await Effect.runPromise(put("Bank", NAME, bytes))
    await books.restart()
    assert.match(
      textOf(await books.do("a", "+over")),
      /run a program that can read it.*reset of the name deletes the state/
    )
    const copies = () => Promise.all([...faults.copies].map((name) => Effect.runPromise(get("", name))))
    return { books, bytes, copies, faults }
  }
  const ofAnotherSchema = (bytes: Uint8Array): Uint8Array => {
    const state = new Uint8Array(msgpack.encode([42]))
    return new Uint8Array(msgpack.encode(encodeSnapshot({ ...decodeSnapshot(msgpack.decode(bytes)), state })))
  }
  const kinds = [["of another schema", ofAnotherSchema], ["damaged", () => Uint8Array.of(1, 2, 3)]] as const

  it.each(kinds)("is reported by every node, and reset keeps a copy of it: %s", async (_, spoil) => {
    const { books, bytes, copies, faults } = await unreadable(spoil)
    await books.cluster.form("b")
    assert.match(
      textsOf(await doctor(books, "b"), "processes"),
      /^"ada@a" of "Bank" waits with a state that no node can read$/
    )
    await books.cluster.get("b", (bank) => bank.reset(NAME))
    assert.deepStrictEqual(await books.do("a", "+anew"), Exit.succeed(["anew"]))
    assert.deepStrictEqual(await copies(), [bytes])
    assert.include(books.told("StateLost").join(), `the name "${[...faults.copies][0]}"`)
    assert.strictEqual(textsOf(await doctor(books, "b"), "processes"), "")
  })

  it("can be restored after a reset by putting its bytes back while no node runs", async () => {
    let readable: Uint8Array | undefined
    const { books } = await unreadable((bytes) => ofAnotherSchema(readable = bytes))
    await books.cluster.get("a", (bank) => bank.reset(NAME))
    await books.done("a", "+anew")
    books.cluster.world.crash("a")
    await Effect.runPromise(books.stores.snapshots.put("Bank", NAME, readable!))
    await books.restart()
    assert.deepStrictEqual(await books.do("a", "+more"), Exit.succeed(["kept", "more"]))
  })

  it("is not dropped by a reset while its backup can't be written", async () => {
    const { books, bytes, faults } = await unreadable(ofAnotherSchema)
    faults.put = (sworm) => sworm === "" ? new SwormError.SnapshotStoreError({ detail: "it is full" }) : Effect.void
    assert.match(textOf(await books.cluster.ask("a", (bank) => bank.reset(NAME))), /Unavailable/)
    assert.deepStrictEqual(await Effect.runPromise(books.stores.snapshots.get("Bank", NAME)), bytes)
    assert.match(logOf(books, "a"), /failed to keep a copy of "ada@a".*it is full/)
  })

  it("is not backed up by a reset with dropState", async () => {
    const { books, copies } = await unreadable(ofAnotherSchema)
    await books.cluster.get("a", (bank) => bank.reset(NAME, { dropState: true }))
    assert.deepStrictEqual(await copies(), [])
  })
})
