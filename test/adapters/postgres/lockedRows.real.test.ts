// Nightly only.
// The server ends the transaction of a lost client, and a locked row holds up only its own name.
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { commitOf } from "../sql/transactions.ts"
import { administrator, logging, onOneServer, ownClient, storesOn } from "./databases.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { startRelay } from "./relay.ts"
import { withPostgres } from "./servers.ts"
import { counter, counting } from "../../support/counter.ts"

const Till = Process.make("Till", { ...counter, snapshot: "eachCall" })
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till], durable: true }) {}
const TillLayer = Tills.toLayer(Till, counting)

const NAMES = Array.from({ length: 20 }, (_, at) => `n${at}`)
const TOGETHER = { concurrency: "unbounded" } as const

const losesClient = Effect.fnUntraced(function* (url: string) {
  const relay = yield* startRelay(url)
  const [lost, next] = [yield* storesOn(ownClient({ url: relay.url })), yield* storesOn(ownClient({ url }))]
  relay.silenceAt("COMMIT\0")
  yield* Effect.forkScoped(lost.snapshots.put("S", "a", Uint8Array.of(1)))
  yield* Effect.addFinalizer(() => relay.cut)
  yield* waitUntil("the COMMIT is lost", relay.isSilent)
  yield* waitUntil("the row is free", Effect.isSuccess(next.snapshots.put("S", "a", Uint8Array.of(2))), "30 seconds")
  assert.deepStrictEqual(yield* next.snapshots.get("S", "a"), Uint8Array.of(2))
})

needing(withPostgres).describe("locked rows", () => {
  const aDatabase = onOneServer()

  logging("a lost client's transaction is ended", () => Effect.flatMap(aDatabase(), ({ url }) => losesClient(url)))

  needing(withPgbouncer).live(
    "a lost client's transaction is ended behind a pooler, whose sessions keep their settings",
    () =>
      Effect.gen(function* () {
        const url = yield* startPooler((yield* aDatabase()).server)
        const settings = (yield* administrator(url))("select pg_backend_pid(), name, setting from pg_settings")
        const { snapshots } = yield* storesOn(ownClient({ url }))
        // the second write is a single statement
        yield* Effect.forEach([1, 2], (version) => snapshots.commit(commitOf(version, { name: "b" })))
        const limits = (yield* settings).filter(({ name }) =>
          /^(lock|statement|idle_in.*|transaction)_timeout$/.test(`${name}`)
        )
        assert.deepStrictEqual(new Set(limits.map(({ setting }) => setting)), new Set(["0"]))
        yield* losesClient(url)
      })
  )

  for (const table of ["snapshots", "names"]) {
    const lock = `select 1 from sworm_${table} where name = 'n0' for update`

    logging(`a locked row of ${table} fails only its own writes, until it is unlocked`, () =>
      Effect.gen(function* () {
        const { administer, url } = yield* aDatabase()
        const { names, snapshots } = yield* storesOn(ownClient({ url }))
        const rest = { sworm: "S", aliases: [], groups: [], dueMs: undefined, endedMs: undefined }
        const write = (name: string, revision: number, data = Uint8Array.of(revision)) =>
          table === "names"
            ? Effect.map(names.write([{ ...rest, name, revision, data }]), ([isWritten]) => isWritten)
            : snapshots.commit(commitOf(revision, { name, data }))
        yield* Effect.forEach(NAMES, (name) => write(name, 1))
        assert.lengthOf(yield* Effect.andThen(administer("begin"), administer(lock)), 1)
        for (const revision of [2, 3]) {
          const written = yield* Effect.forEach(NAMES, (name) =>
            Effect.orElseSucceed(write(name, name === "n0" ? 2 : revision), () => "failed"), TOGETHER)
          assert.deepStrictEqual(
            written,
            NAMES.map((name) =>
              name !== "n0" || "failed"
            )
          )
        }
        yield* administer("rollback")
        assert.isTrue(yield* write("n0", 2))
      }))

    logging(`a node serves other names while a row of ${table} is locked`, () =>
      Effect.gen(function* () {
        const { administer, url } = yield* aDatabase()
        const tills = yield* Effect.provide(
          Tills,
          yield* Layer.build(Tills.layer.pipe(
            Layer.provide([TillLayer, Memory.layer]),
            Layer.provide(Sql.layer()),
            Layer.provide(ownClient({ url }))
          ))
        )
        const add = (name: string) => tills.ensure(Till, name, {}).Add()
        yield* add("n0")
        assert.lengthOf(yield* Effect.andThen(administer("begin"), administer(lock)), 1)
        const held = yield* Effect.forkScoped(
          table === "names" ? Effect.isSuccess(tills.unregister("n0")) : Effect.isSuccess(add("n0"))
        )
        let count = 0
        yield* waitUntil(
          "the locked name is given up",
          Effect.suspend(() => Effect.map(add(`new${count++}`), () => count > 20 && held.pollUnsafe() !== undefined))
        )
        yield* administer("rollback")
        yield* waitUntil("the name is served again", Effect.isSuccess(add("n0")))
      }))
  }
})
