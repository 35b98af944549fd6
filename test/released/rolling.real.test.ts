// Nightly only.
// A cluster with keyed calls, sends and workflows is upgraded and downgraded node by node. Each version leaves once, and is
// killed once, beside a node of the other.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { withEtcd } from "../adapters/etcd/servers.ts"
import { needing } from "../support/needs.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { replaceNodes } from "./rolling.ts"
import type { Backend } from "./shops.ts"
import { latest } from "./version.ts"

const test = (backend: Backend) => () =>
  replaceNodes(latest, backend, ["terminate", "today"], ["terminate", latest], ["terminate", "today"], [
    "kill",
    latest
  ], ["kill", "today"])

describe(`[U3] nodes of ${latest} and of this version replace each other, and lose no idempotency key, send or workflow`, () => {
  it.live("on gossip", test("gossip"), timeout_ms)
  needing(withPostgres).live("on PostgreSQL", test("postgres"), timeout_ms)
  needing(withEtcd).live("on etcd", test("etcd"), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
