// A bank keeps its sum through the incidents of a primary with a streaming standby, and each incident ends by itself.
import { assert } from "@effect/vitest"
import { SnapshotStore } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { waitUntil } from "../../cluster/wait.ts"
import { folder } from "../../support/certificates.ts"
import { needing } from "../../support/needs.ts"
import { openBank } from "./bank.ts"
import { logging } from "./databases.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { startRelay } from "./relay.ts"
import { psql, type Server, startServer, withPostgres } from "./servers.ts"
import { startStandby } from "./standby.ts"

const sessionCountOf = ({ url }: Server): number =>
  Number(psql(url, "select count(*) from pg_stat_activity where application_name = 'sworm'"))

const untilCaughtUp = (primary: Server, standby: Server) =>
  Effect.suspend(() => {
    const sql = `select pg_last_wal_replay_lsn() >= '${psql(primary.url, "select pg_current_wal_lsn()")}'`
    return waitUntil("the standby has caught up", () => psql(standby.url, sql) === "t")
  })

const configure = ({ url }: Server, setting: string): void => {
  assert.isDefined(psql(url, `alter system set ${setting}`))
  psql(url, "select pg_reload_conf()")
}

const assertNotLogged = (logged: ReadonlyArray<string>, pattern: RegExp): void =>
  assert.deepStrictEqual(logged.filter((line) => pattern.test(line)), [])

/** The relay `replication` carries the standby's stream, and `hostName` stands for a name that points to the primary. */
const startPair = Effect.gen(function* () {
  const primary = yield* startServer()
  const [replication, hostName] = [yield* startRelay(primary.url), yield* startRelay(primary.url)]
  const standby = yield* startStandby(primary, "standby", {
    settings: [`primary_conninfo=host=127.0.0.1 port=${replication.port} user=postgres`]
  })
  return { hostName, primary, replication, standby }
})

for (const isPooled of [false, true]) {
  needing(...isPooled ? [withPostgres, withPgbouncer] : [withPostgres]).describe(
    isPooled ? "behind PgBouncer, the bank survives" : "on direct connections, the bank survives",
    () => {
      logging(
        "a switchover that leaves the old primary read-only, and loses nothing",
        (logged) =>
          Effect.gen(function* () {
            const { hostName, primary, standby } = yield* startPair
            const bank = yield* openBank({ database: isPooled ? yield* startPooler(hostName) : hostName.url })
            yield* bank.untilBusy
            configure(primary, "default_transaction_read_only = on")
            yield* waitUntil("the log names the cause", () => logged.some((line) => /is read-only/.test(line)))
            yield* untilCaughtUp(primary, standby)
            configure(standby, "default_transaction_read_only = off")
            yield* standby.promote
            hostName.pointTo(standby.port)
            // A pooler has to be told, as with its command `RECONNECT`.
            if (isPooled) yield* hostName.cut
            yield* bank.untilBusy
            assert.strictEqual(yield* bank.close, 0)
            yield* waitUntil("no session is left on the old server", () => sessionCountOf(primary) === 0)
            assertNotLogged(logged, /has lost (changes|writes)|overloaded/)
          })
      )

      logging(
        "a failover to a standby that lags, and the return of the old primary",
        (logged) =>
          Effect.gen(function* () {
            const { hostName, primary, replication, standby } = yield* startPair
            const bothHosts = primary.url.replace(`:${primary.port}`, `:${primary.port},127.0.0.1:${standby.port}`)
            const bank = yield* openBank({ database: isPooled ? yield* startPooler(hostName) : bothHosts })
            yield* Effect.andThen(bank.untilBusy, untilCaughtUp(primary, standby))
            replication.lose(primary.port)
            yield* bank.untilBusy
            yield* Effect.andThen(primary.kill, standby.promote)
            hostName.pointTo(standby.port)
            yield* Effect.andThen(hostName.cut, bank.untilBusy)

            yield* primary.start
            psql(standby.url, "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'sworm'")
            yield* bank.untilBusy
            assert.strictEqual(sessionCountOf(primary), 0)
            assert.isAbove(yield* bank.close, 0)
            assert.match(logged.join("\n"), /has lost writes of "pay.*rolled back to its state of/)
          })
      )

      logging("a rotated password", (logged) =>
        Effect.gen(function* () {
          const server = yield* startServer()
          const rules = join(server.folder, "pg_hba.conf")
          if (!isPooled) writeFileSync(rules, `host all app 127.0.0.1/32 scram-sha-256\n${readFileSync(rules, "utf8")}`)
          psql(server.url, "create role app superuser login password 'first'; select pg_reload_conf()")
          const relay = yield* startRelay(isPooled ? yield* startPooler(server, true) : server.url)
          const passwordFile = join(yield* folder, "password")
          writeFileSync(passwordFile, "first\n")
          const bank = yield* openBank({ database: relay.url.replace("postgres@", "app:outdated@"), passwordFile })
          yield* bank.untilBusy
          psql(server.url, "alter role app password 'second'")
          yield* relay.cut
          yield* waitUntil("the old password is rejected", () =>
            logged.some((line) => /authentication failed/.test(line)))
          writeFileSync(passwordFile, "second\n")
          yield* bank.untilBusy
          assert.strictEqual(yield* bank.close, 0)
        }))
    }
  )
}

needing(withPostgres).describe("on a standby", () => {
  logging("a tool reads the store, but no node starts", () =>
    Effect.gen(function* () {
      const { primary, standby } = yield* startPair
      const use = <A, E>({ url }: Server, run: (store: SnapshotStore.SnapshotStore) => Effect.Effect<A, E>) =>
        Effect.provide(SnapshotStore.SnapshotStore.use(run), Setup.layerStore({ database: url }))
      yield* Effect.scoped(Effect.flatMap(openBank({ database: primary.url }), ({ untilBusy }) => untilBusy))
      yield* untilCaughtUp(primary, standby)
      assert.isDefined(yield* use(standby, (store) => store.get("Bank", "payer-0")))
      const refusedWrite = yield* Effect.flip(use(standby, (store) => store.put("Bank", "other", Uint8Array.of(1))))
      assert.match(refusedWrite.message, /read-only|standby/)
      assert.match(String(yield* Effect.flip(openBank({ database: standby.url }))), /the server is a standby/)
    }))
})
