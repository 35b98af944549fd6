// Nightly only.
// Pages stay open while an operator restores a backup.
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import { copyFileSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { assert, it, onTestFinished, vi } from "vitest"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"
import * as Web from "@sworm/sworm/web"
import { freePort } from "../../examples/server.ts"
import { allowAll, makeChat } from "./chat.ts"

it("a client that has seen events which a restored backup lacks gets a snapshot, even if the log has grown past them", async () => {
  const { Chat, ChatApi, Chats, layer } = makeChat()
  const [listen, folder] = [`127.0.0.1:${await freePort()}`, mkdtempSync(`${tmpdir()}/sworm-room-`)]
  const [file, copy] = [`${folder}/live.db`, `${folder}/backup.db`]
  const routes = Web.layer(Chats, ChatApi, { path: "/chats", allow: allowAll })
  const server = HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
    Layer.provide(Web.layerServer({ listen })),
    Layer.provideMerge(layer)
  )
  const client = Remote.client(ChatApi, { url: `http://${listen}/chats`, headers: { authorization: "ada" } })
  let node = await Setup.start(server, { database: file })
  onTestFinished(async () => {
    await client.close()
    await node.close()
    rmSync(folder, { recursive: true })
  })
  const say = (...lines: ReadonlyArray<string>) => node.sworm(Chats).client(Chat, "r").Say({ lines })
  const seen: Array<string> = []
  const untilSeen = (count: number) => vi.waitUntil(() => seen.length >= count, { timeout: 30_000, interval: 10 })

  await client.create("r")
  client.join("r").listen({ snapshot: (said) => seen.push(`snapshot ${said}`), event: (line) => seen.push(line) })
  await untilSeen(1)
  await Effect.runPromise(Sql.backup({ file, copy }))
  await say("lost")
  await untilSeen(2)
  await node.close()
  for (const suffix of ["", "-wal", "-shm"]) rmSync(file + suffix, { force: true })
  copyFileSync(copy, file)

  // This node has no web server, so the client can't resume before the new events are stored.
  node = await Setup.start(layer, { database: file })
  await say("first", "second")
  await node.close()
  node = await Setup.start(server, { database: file })
  await untilSeen(3)
  assert.deepStrictEqual(seen, ["snapshot 0", "lost", "snapshot 2"])
})
