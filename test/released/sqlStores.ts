/** What a released version has stored in SQLite and in PostgreSQL is read completely, after its writer was killed. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Buffer } from "node:buffer"
import type * as Postgres from "@sworm/sworm/postgres"
import type * as WebSocketTransport from "@sworm/sworm/websocket"
import { type TestNode, timeout_ms } from "../cluster/harness.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { sworm } from "../adapters/observe/command.ts"
import {
  type Account,
  ask,
  becomes,
  type Database,
  failureOf,
  makeDatabase,
  type Setup,
  startBank,
  statementOf
} from "./banks.ts"
import { importReleased, type Release } from "./version.ts"

/** The time on the writer's wall clock. The clocks of all nodes stand still, so no timer fires before the test wants it. */
const WRITTEN_MS = Date.UTC(2026, 0, 1)
/** Long enough that accounts with timers fall asleep, and shorter than the ten minutes for which a key counts. */
const PERIOD_MS = 240_000

/** Every kind of text that a name may be, in the order of their UTF-8. */
const accounts: ReadonlyArray<Account> = ["plain", "with space", "sl/ash", "ünïcödé 🔑", "new\nline", "n".repeat(512)]
  .map((name, at) => ({ name, type: at % 2 === 0 ? "Awake" : "Sleepy" } as const))
  .sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)))
/** Each type has an account with a single timer, one with a repeated timer, and one that only a call starts. */
const single = accounts.filter(({ name }) => name.startsWith("n"))
const repeated = accounts.filter(({ name }) => name === "sl/ash" || name === "ünïcödé 🔑")
const timed = [...single, ...repeated]
const bellOf = (account: Account): string => single.includes(account) ? "single" : "repeated"
const aliasOf = (account: Account): string => `alias ${accounts.indexOf(account)}`
const centsOf = (account: Account): number => 100 + accounts.indexOf(account)
const closed: Account = { name: "closed", type: "Awake" }

const entryOf = (account: Account) => ({
  names: [account.name, aliasOf(account)],
  type: account.type,
  metadata: { by: "writer", tags: ["a", "b"] },
  groups: [`group of ${account.type}`]
})

/** Sends two keyed calls: one is answered with a result, one with a declared error. */
const payBoth = (node: TestNode, account: Account) =>
  Effect.gen(function* () {
    const cents = centsOf(account)
    assert.deepStrictEqual(yield* ask(node, "pay", { ...account, order: "in", cents }), {
      balance: cents,
      node: "writer"
    })
    assert.deepStrictEqual(yield* ask(node, "pay", { ...account, order: "out", cents: -1000 }), { overdrawn: cents })
  })

const write = (writer: TestNode) =>
  Effect.gen(function* () {
    for (const account of accounts) {
      yield* ask(writer, "open", account)
      yield* ask(writer, "alias", { name: account.name, alias: aliasOf(account) })
      yield* payBoth(writer, account)
    }
    for (const account of single) yield* ask(writer, "remind", { ...account, bell: "single", inMs: PERIOD_MS / 2 })
    for (const account of repeated) yield* ask(writer, "remind", { ...account, bell: "repeated", inMs: PERIOD_MS })
    yield* ask(writer, "open", closed)
    yield* ask(writer, "close", closed)
    yield* becomes(
      "all is stored, and the idle accounts sleep",
      ask(writer, "list", undefined),
      accounts.map((account) => ({ ...entryOf(account), isAsleep: account.type === "Sleepy" }))
    )
    assert.deepStrictEqual(yield* ask(writer, "rung", undefined), [])
  })

/**
 * Starts a node of this version, and on it the accounts with repeated timers, just before a tick: these timers skip what
 * they miss. Then lets the tick come.
 */
const startAtTick = (database: Database, id: string, tick: number) =>
  Effect.gen(function* () {
    const tickMs = WRITTEN_MS + tick * PERIOD_MS
    const node = yield* startBank("today", database, { id, clockMs: tickMs - 100 })
    for (const account of repeated) yield* ask(node, "read", account)
    yield* ask(node, "setClock", { toMs: tickMs })
    return node
  })

/** Waits until the timers of these accounts have fired on a node, once each, and no others. It wakes no account. */
const haveRung = (node: TestNode, due: ReadonlyArray<Account>) =>
  becomes(
    `the timers have fired on ${node.id}`,
    ask(node, "rung", undefined),
    due.map((account) => `${account.name}: ${bellOf(account)}`).sort()
  )

/** Copies a SQLite store to a new server by the command. */
const copyToPostgres = ({ place }: Database, setup: Setup) =>
  Effect.tap(
    makeDatabase(setup),
    (database) =>
      Effect.map(sworm("", ["copy", place, database.place]), ({ err, out }) =>
        assert.match(out, /^Copied, and verified: 6 names, 1 ended names/, err))
  )

/** With `copiedTo`, this version reads a copy of the store. */
const readsWhole = (release: Release, setup: Setup, copiedTo?: Setup) =>
  Effect.gen(function* () {
    const written = yield* makeDatabase(setup)
    const hasFencedStore = setup !== "sqlite"
    const writer = yield* startBank(release, written, { id: "writer", clockMs: WRITTEN_MS })
    if (hasFencedStore) yield* ask(writer, "append", { name: "ünïcödé 🔑", epoch: 7, element: String(2n ** 70n) })
    yield* write(writer)
    yield* writer.kill

    const database = copiedTo === undefined ? written : yield* copyToPostgres(written, copiedTo)
    const reader = yield* startAtTick(database, "reader", 1)
    yield* haveRung(reader, timed)
    const entries = Effect.map(ask(reader, "list", undefined), (all) => all.map(({ isAsleep: _, ...entry }) => entry))
    yield* becomes("all names are listed", entries, accounts.map(entryOf))
    assert.deepStrictEqual(
      yield* ask(reader, "storedIn", { group: "group of Sleepy" }),
      accounts.filter(({ type }) => type === "Sleepy").map(({ name }) => name)
    )
    for (const account of accounts) {
      const bells = timed.includes(account) ? [`${bellOf(account)} on reader`] : []
      const statement = statementOf(account, { balance: centsOf(account), orders: ["in", "out"], bells })
      assert.deepStrictEqual(yield* ask(reader, "read", { ...account, name: aliasOf(account) }), statement)
      yield* payBoth(reader, account)
      assert.deepStrictEqual(yield* ask(reader, "read", account), statement, "a repeated key has run again")
      assert.deepStrictEqual(
        yield* ask(reader, "pay", { ...account, order: "new", cents: 1 }),
        { balance: centsOf(account) + 1, node: "reader" }
      )
      assert.strictEqual(yield* failureOf(ask(reader, "open", account)), "NameTaken")
    }
    assert.strictEqual(yield* failureOf(ask(reader, "read", closed)), "NotRegistered")
    if (hasFencedStore) {
      const append = (epoch: number) => ask(reader, "append", { name: "ünïcödé 🔑", epoch, element: String(epoch) })
      // the epoch of the writer belongs to its copy
      for (const epoch of [6, 7]) assert.strictEqual(yield* failureOf(append(epoch)), "StaleToken")
      assert.deepStrictEqual(yield* append(8), [String(2n ** 70n), "8"])
    }
    assert.deepStrictEqual(yield* reader.terminate, { code: 0, signal: null })

    // one period later, the repeated timers fire again, and the single ones don't
    const later = yield* startAtTick(database, "later", 2)
    yield* haveRung(later, repeated)
    for (const account of timed) {
      const { bells } = yield* ask(later, "read", account)
      assert.deepStrictEqual(
        bells,
        single.includes(account) ? ["single on reader"] : ["repeated on reader", "repeated on later"]
      )
    }
  })

/** Reads each of the formats that a release has written. */
export const describeSqlStoresOf = (release: Release): void => {
  describe.concurrent(`names, states, timers and responses that ${release} has stored`, () => {
    it.live("are restored from SQLite", () => readsWhole(release, "sqlite"), timeout_ms)

    needing(withPostgres).describe("with fenced values", () => {
      it.live("are restored from PostgreSQL", () => readsWhole(release, "postgres"), timeout_ms)
      it.live(
        "are restored from the tables of the PostgreSQL backend",
        () => readsWhole(release, "backend"),
        timeout_ms
      )
    })
  })
}

/** Uses the SQLite store of a release in further ways, and loads the release's own SQL client. */
export const describeSqlUsesOf = (release: Release): void => {
  describe(`the SQLite store of ${release}`, () => {
    it.live("wakes a process for its periodic timer, which fires", () =>
      Effect.gen(function* () {
        const database = yield* makeDatabase("sqlite")
        const writer = yield* startBank(release, database, { id: "writer", clockMs: WRITTEN_MS })
        yield* write(writer)
        yield* writer.kill
        // the node runs before the tick, so the tick is not missed
        const tickMs = WRITTEN_MS + PERIOD_MS
        const reader = yield* startBank("today", database, { id: "reader", clockMs: tickMs - 100 })
        yield* haveRung(reader, single)
        yield* ask(reader, "setClock", { toMs: tickMs })
        yield* haveRung(reader, timed)
      }), timeout_ms)

    needing(withPostgres).live(
      "is restored from PostgreSQL after sworm copy",
      () => readsWhole(release, "sqlite", "postgres"),
      timeout_ms
    )
  })

  // the nodes above are bundled, so they don't look for it
  needing(withPostgres).describe(`the package of ${release}`, () => {
    it.live("finds its optional peer @effect/sql-pg", () =>
      Effect.gen(function* () {
        const { url } = yield* startServer()
        const backend = yield* Effect.promise(() =>
          importReleased<typeof Postgres>(release, "adapters/postgres/mod.js")
        )
        const transport = yield* Effect.promise(() =>
          importReleased<typeof WebSocketTransport>(release, "adapters/websocket/mod.js")
        )
        yield* Layer.build(Layer.provide(backend.layer({ url }), transport.layer({ listen: "127.0.0.1:0" })))
      }), timeout_ms)
  })
}
