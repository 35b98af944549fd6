// Nightly only.
// An inbox on the nodes of `Setup.start`, through promises: on etcd, and after a backup was restored.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, onTestFinished } from "vitest"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"
import { timeout_ms } from "../../cluster/wait.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { needing } from "../../support/needs.ts"
import { allHandled, deadLetters, good, idsUpTo, inbox, send, sendAll } from "./cluster.ts"

const folder = mkdtempSync(join(tmpdir(), "sworm-inbox-"))
afterAll(() => rmSync(folder, { recursive: true }))

const outcomes = Effect.all([allHandled, deadLetters])
const PATIENTLY = { timeout: 90_000, interval: 200 }

it("a restored backup delivers the messages that it has once, and accepts the ids of those that it lacks", async () => {
  const [file, copy] = [join(folder, "live.db"), join(folder, "copy.db")]
  const first = await Setup.start(good.layer, { database: file })
  await first.run(sendAll("acme", ["done", "refuse"]))
  await expect.poll(() => first.run(outcomes), PATIENTLY).toEqual([["done"], ["refuse Failed"]])
  await first.close()
  // This node has no receivers, so the backup gets undelivered messages.
  const second = await Setup.start(inbox.layer, { database: file })
  await second.run(Effect.all([send("acme", "pending"), send("acme", "waiting", 2000)]))
  await Effect.runPromise(Sql.backup({ file, copy }))
  await second.run(send("acme", "lost"))
  await second.close()

  const restored = await Setup.start(good.layer, { database: copy })
  onTestFinished(restored.close)
  await expect.poll(() => restored.run(allHandled), PATIENTLY).toEqual(["done", "pending", "waiting"])
  await restored.run(sendAll("acme", ["done", "pending", "waiting", "lost"]))
  await expect.poll(() => restored.run(allHandled), PATIENTLY).toEqual(["done", "lost", "pending", "waiting"])
  const letters = await restored.run(Stream.runCollect(inbox.deadLetters))
  assert.deepStrictEqual(letters.map(({ payload }) => payload), [{ id: "refuse" }])
  assert.strictEqual((await restored.run(send("acme", "")).result()).error?._tag, "InvalidInput")
}, timeout_ms)

needing(withEtcd).live("on etcd, each message counts once while a host leaves", () =>
  Effect.gen(function* () {
    const { endpoints } = yield* startServers()
    const [a, b] = yield* Effect.forEach(["a", "b"] as const, (id) =>
      Effect.acquireRelease(
        Effect.promise(() =>
          Setup.start(good.layer, { id, database: join(folder, "etcd.db"), etcd: endpoints, listen: "127.0.0.1:0" })
        ),
        (node) => Effect.promise(node.close)
      ))
    const sendUpTo = (count: number) =>
      Effect.forEach(idsUpTo(count), (id, at) =>
        Effect.retry(send(`account${at % 6}`, id, 1000 * (at % 4)), { times: 10 }))
    yield* Effect.promise(async () => {
      await a.run(Effect.all([send("acme", "refuse"), sendUpTo(30)]))
      await Promise.all([a.close(), b!.run(sendUpTo(60))])
      await expect.poll(() =>
        b!.run(outcomes), PATIENTLY).toEqual([idsUpTo(60).sort(), ["refuse Failed"]])
    })
  }), timeout_ms)
