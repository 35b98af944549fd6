// Nightly only.
// Nodes of a released version and of this one share one database, with durable names and keyed answers.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { seeEachOther, survivors, type TestNode, timeout_ms } from "../cluster/harness.ts"
import { needing } from "../support/needs.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { type Account, ask, becomes, failureOf, makeDatabase, type Setup, startBank, statementOf } from "./banks.ts"
import { latest, type Release } from "./version.ts"

const share = (release: Release, setup: Setup) =>
  Effect.gen(function* () {
    const database = yield* makeDatabase(setup)
    const startBeside = (other: TestNode, version: Release | "today", id: string) =>
      Effect.tap(
        startBank(version, database, { id, join: setup === "backend" ? [] : [other.address()] }),
        (node) => seeEachOther([other, node])
      )
    const old = yield* startBank(release, database, { id: "old" })
    const today = yield* startBeside(old, "today", "today")

    const accounts: Array<Account> = []
    for (const [opener, other] of [[old, today], [today, old]] as const) {
      for (const type of ["Awake", "Sleepy"] as const) {
        const account = { name: `${type} of ${opener.id}`, type }
        accounts.push(account)
        yield* ask(opener, "open", account)
        assert.strictEqual(yield* failureOf(ask(other, "open", account)), "NameTaken")
      }
    }
    const awake = accounts.filter(({ type }) => type === "Awake")

    /** The first answers of each account, by their orders. */
    const answers = new Map(accounts.map((account) => [account, new Map<string, unknown>()]))
    /** Pays a new order, and repeats all earlier ones. */
    const pay = (caller: TestNode, order: string, holder: TestNode) =>
      Effect.gen(function* () {
        for (const [account, answered] of answers) {
          const answer = yield* ask(caller, "pay", { ...account, order, cents: 1 })
          // placement decides where an account wakes
          assert.include(answer, { balance: answered.size + 1, ...awake.includes(account) ? { node: holder.id } : {} })
          answered.set(order, answer)
          for (const [order, first] of answered) {
            assert.deepStrictEqual<unknown>(yield* ask(caller, "pay", { ...account, order, cents: 1 }), first)
          }
          assert.deepStrictEqual(
            yield* ask(caller, "read", account),
            statementOf(account, { balance: answered.size, orders: [...answered.keys()], bells: [] })
          )
        }
      })
    const moveTo = (holder: TestNode) =>
      Effect.forEach(awake, ({ name }) =>
        Effect.flatMap(
          ask(holder, "whereis", { name }),
          (node) => node === holder.id ? Effect.void : ask(holder, "move", { name, to: holder.id })
        ))
    const fallAsleep = (node: TestNode) =>
      becomes(
        "the idle accounts sleep",
        Effect.map(ask(node, "list", undefined), (all) =>
          all.filter(({ isAsleep }) => isAsleep).map(({ names }) => names)),
        [["Sleepy of old"], ["Sleepy of today"]]
      )

    for (const [turn, [holder, caller]] of ([[old, today], [today, old], [old, today]] as const).entries()) {
      yield* moveTo(holder)
      yield* pay(caller, `after move ${turn}`, holder)
      yield* fallAsleep(holder)
    }

    // each version continues with what the other one has written
    yield* old.kill
    yield* seeEachOther([today])
    yield* pay(today, "without the released node", today)
    const again = yield* startBeside(today, release, "again")
    yield* today.kill
    yield* seeEachOther([again])
    yield* pay(again, "without the node of today", again)
  })

/**
 * A node without `sleepingNames` needs a complete registry. `release` stores the data before this version starts and after it has
 * stopped, and only the latest release runs beside this version.
 */
const sleepBeside = (release: Release) =>
  Effect.gen(function* () {
    const backend = yield* makeDatabase("backend")
    const sleeping = { ...backend, setup: "sleeping" } as const
    const [kept, closed] = [{ name: "kept", type: "Sleepy" }, { name: "closed", type: "Sleepy" }] as const
    const placeOf = (node: TestNode, { name }: Account) =>
      Effect.map(ask(node, "whereis", { name }), (at) => at !== null)
    const first = yield* startBank(release, backend, { id: "first" })
    for (const account of [kept, closed]) yield* ask(first, "open", account)
    yield* ask(first, "pay", { ...kept, order: "before", cents: 1 })
    yield* first.kill

    const today = yield* startBank("today", sleeping, { id: "today" })
    yield* becomes(
      "what the released node has registered sleeps",
      ask(today, "storedIn", { group: "group of Sleepy" }),
      ["closed", "kept"]
    )
    yield* ask(today, "pay", { ...kept, order: "today", cents: 1 })
    yield* ask(today, "read", closed)
    for (const account of [kept, closed]) yield* becomes("it has left memory", placeOf(today, account), false)

    const old = yield* startBank(latest, backend, { id: "old" })
    yield* seeEachOther([today, old])
    for (const account of [kept, closed]) yield* becomes("it is back in memory", placeOf(old, account), true)
    if (release === latest) yield* ask(old, "close", closed)
    yield* today.kill
    let last = old
    if (release !== latest) {
      yield* seeEachOther([old])
      yield* old.terminate
      last = yield* startBank(release, backend, { id: "last" })
      yield* ask(last, "close", closed)
    }
    assert.include(yield* ask(last, "pay", { ...kept, order: "old", cents: 1 }), { balance: 3 })
    yield* last.kill

    const again = yield* startBank("today", sleeping, { id: "again" })
    assert.deepStrictEqual((yield* ask(again, "read", kept)).orders, ["before", "today", "old"])
    assert.strictEqual(yield* failureOf(ask(again, "read", closed)), "NotRegistered")
  })

describe(`[U3] nodes of ${latest} and of this version run each idempotency key once, through moves, sleep and kills`, () => {
  it.live("on one SQLite store", () => share(latest, "sqlite"), timeout_ms)
  needing(withPostgres).live("on the PostgreSQL backend", () => share(latest, "backend"), timeout_ms)
  needing(withPostgres).live("where only this version has sleepingNames", () => sleepBeside(latest), timeout_ms)
})

needing(withPostgres).live(
  "[U2] names that 7753f74 has stored without `sleepingNames` keep their states and deletions when the option is switched on",
  () => sleepBeside("7753f74"),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
