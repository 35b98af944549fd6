// Nightly only.
// A node, as an operating-system process, that is frozen for longer than its lease and then resumes: other nodes have its
// names, and its writes are refused.
import { afterAll, assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { make } from "../../../adapters/etcd/client.ts"
import { survivors } from "../../cluster/harness.ts"
import { needing } from "../../support/needs.ts"
import { freezeHolder } from "./frozen.ts"
import { startServers, withEtcd } from "./servers.ts"

needing(withEtcd).describe("a node on etcd that is frozen for longer than its lease", () => {
  it.live(
    "can do nothing when it resumes, and its processes run elsewhere",
    () =>
      Effect.scoped(Effect.gen(function* () {
        const { endpoints: [endpoint] } = yield* startServers()
        yield* freezeHolder(endpoint!, yield* make({ endpoints: [endpoint!] }))
      })),
    240_000
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
