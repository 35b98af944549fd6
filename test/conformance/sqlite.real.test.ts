// Nightly only.
// A backend that docs/custom-backend.md alone was enough to write: a store in one SQLite file.
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Effect, Layer } from "effect"
import { Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import type { Conformance } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../src/VirtualNetwork.ts"
import { conformanceInRealTime } from "./suite.ts"
import { openStore } from "../engine/membership/strict/sqlite.ts"

const harness = Effect.gen(function* () {
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-sqlite-"))),
    (folder) => Effect.sync(() => rmSync(folder, { recursive: true, force: true }))
  )
  const network = yield* VirtualNetwork.make()
  const start: Conformance.Harness["start"] = ({ id, stores }) => {
    const { close, store } = openStore(join(folder, "store.db"))
    return Engine.layerOnStore(store, { leaseTtl: "10 seconds", shutdownTimeout: "5 seconds" }).pipe(
      Layer.provide([VirtualNetwork.layerTransport, stores ?? Layer.empty]),
      Layer.provideMerge(Node.layer({ id })),
      Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
      Layer.fresh,
      Layer.build,
      Effect.orDie,
      Effect.map((services) => ({ id, services, kill: Effect.sync(() => (network.kill(id), close())) }))
    )
  }
  return { start, takesStores: true }
})

conformanceInRealTime("a store in SQLite", harness)
