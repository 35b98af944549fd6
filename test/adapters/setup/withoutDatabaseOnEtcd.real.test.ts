// `Setup.layerWithoutDatabase` on a real etcd server.
import { Effect } from "effect"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { needing } from "../../support/needs.ts"
import { handsOver } from "./visits.ts"

needing(withEtcd).live("a setup without a database runs on etcd", () =>
  Effect.gen(function* () {
    const { endpoints } = yield* startServers()
    yield* handsOver({ etcd: endpoints }, () => ({ SWORM_ETCD: endpoints.join() }), "on etcd without a database")
  }))
