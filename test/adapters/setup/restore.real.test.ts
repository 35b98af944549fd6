// The manual's steps to restore a backup of a cluster on etcd.
import { assert } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { copyFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import * as Setup from "@sworm/sworm/setup"
import { timeout_ms } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { Account, Bank, Live } from "./bank.ts"

/** Does the same as `etcdctl del --prefix sworm/default/`. */
const deleteKeys = (endpoint: string) =>
  Effect.promise(async () => {
    const body = JSON.stringify({ key: btoa("sworm/default/"), range_end: btoa("sworm/default0") })
    assert.isTrue((await fetch(`${endpoint}/v3/kv/deleterange`, { method: "POST", body })).ok)
  })

needing(withEtcd).live(
  "a backup brings back its processes once Sworm's keys in etcd are deleted",
  () =>
    Effect.gen(function* () {
      const { endpoints } = yield* startServers()
      const folder = temporaryFiles({})
      const [database, backup] = [join(folder, "sworm.db"), join(folder, "backup.db")]
      const runNode = <A, E>(body: (bank: Bank["Service"]) => Effect.Effect<A, E, Scope.Scope>) =>
        Effect.promise(async () => {
          const node = await Setup.start(Live, { database, etcd: endpoints, listen: "127.0.0.1:0" })
          return node.run(Effect.scoped(Bank.use(body))).finally(node.close)
        })
      const deposit = (bank: Bank["Service"], name: string, cents: number) =>
        bank.ensure(Account, name, {}).Deposit({ cents })

      yield* runNode((bank) => Effect.all([deposit(bank, "kept", 100), deposit(bank, "deleted", 200)]))
      copyFileSync(database, backup)
      yield* runNode((bank) =>
        Effect.all([deposit(bank, "kept", 1), deposit(bank, "added", 7), bank.unregister("deleted")])
      )
      for (const suffix of ["-wal", "-shm"]) rmSync(database + suffix, { force: true })
      copyFileSync(backup, database)
      yield* deleteKeys(endpoints[0]!)

      const balances = yield* runNode((bank) =>
        Effect.forEach(
          ["kept", "deleted", "added"],
          (name) => Effect.catch(bank.client(Account, name).Balance(), ({ reason }) => Effect.succeed(reason))
        )
      )
      assert.deepStrictEqual<unknown>(balances, [100, 200, "NotRegistered"])
      yield* runNode((bank) => deposit(bank, "deleted", 5))
      assert.strictEqual(yield* runNode((bank) => bank.client(Account, "deleted").Balance()), 205)
    }),
  timeout_ms
)
