// Work that a released version has stored reaches its end on this one, after its node was killed.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { withEtcd } from "../../adapters/etcd/servers.ts"
import { needing } from "../../support/needs.ts"
import { withPostgres } from "../../adapters/postgres/servers.ts"
import { finishesWorkOf } from "../unfinished.ts"
import { releasesSince } from "../version.ts"

for (const release of releasesSince("9e2a6c6")) {
  // at the same time, since a reader on a strict backend waits until the lease of its writer has expired
  describe.concurrent(`[U2] sends, logs, workflows, queue items and sleeping processes of ${release} survive an upgrade`, () => {
    it.live("on gossip", () => finishesWorkOf(release, "gossip"), timeout_ms)
    needing(withPostgres).live("on PostgreSQL", () => finishesWorkOf(release, "postgres"), timeout_ms)
    needing(withEtcd).live("on etcd", () => finishesWorkOf(release, "etcd"), timeout_ms)
  })
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
