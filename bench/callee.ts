/**
 * A process that is called by the benchmarks: `--as KIND`, a key of `serving`. Prints its address as one JSON line, and
 * ends with its stdin.
 */
import { Effect, Layer } from "effect"
import process from "node:process"
import { parseArgs } from "node:util"
import { Membership } from "@sworm/sworm"
import { hosting, nodeLayer } from "./counters.ts"
import { start } from "./program.ts"

const { values: flags } = parseArgs({
  options: {
    as: { type: "string", default: "" },
    urls: { type: "string", default: "" },
    file: { type: "string", default: "" },
    // certificates as JSON
    tls: { type: "string" }
  }
})

const serveSworm = async (): Promise<string> => {
  const node = await start(
    hosting.pipe(
      Layer.provideMerge(nodeLayer("callee", [], flags.tls === undefined ? undefined : JSON.parse(flags.tls)))
    )
  )
  return await node.run(Effect.gen(function* () {
    const membership = yield* Membership.Membership
    yield* membership.awaitSynced
    return (yield* membership.self).address
  }))
}

const serving: Readonly<Record<string, () => Promise<unknown>>> = {
  sworm: serveSworm,
  documents: async () => (await import("./editing/servers.ts")).serveDocuments(flags.file),
  hocuspocus: async () => (await import("./editing/servers.ts")).serveHocuspocus(flags.file),
  stored: async () => (await import("./stored/httpServer.ts")).serveStored(flags.file),
  web: async () => (await import("./web.ts")).serveWeb(),
  view: async () => (await import("./followerMemory.ts")).serveView(),
  room: async () => (await import("./rooms/servers.ts")).serveRoom(flags.file),
  quiz: async () => (await import("./rooms/audience.ts")).serveQuiz(flags.urls),
  ws: async () => (await import("./rooms/servers.ts")).serveWs(),
  io: async () => (await import("./rooms/servers.ts")).serveSocketIo(),
  rpc: async () => (await import("./web.ts")).serveRpc(),
  echo: async () => (await import("./yardsticks/rawWs.ts")).serveEcho(),
  entities: async () => (await import("./yardsticks/remoteEntities.ts")).serveEntities(),
  moleculer: async () => (await import("./yardsticks/moleculer.ts")).serveMoleculer(flags.urls.split(","))
}

process.stdin.on("end", () => process.exit(0)).resume()
const at = await serving[flags.as]?.()
process.stdout.write(JSON.stringify({ at }) + "\n")
