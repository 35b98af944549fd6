// Nightly only.
// Programs that find each other by multicast: on loopback, and between network namespaces.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { seeEachOther, start, survivors, three, timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { makeSwitch } from "../../cluster/namespaces.ts"
import { needing, onNode } from "../../support/needs.ts"
import { freePort } from "./udpSockets.ts"

afterAll(() => assert.deepStrictEqual(survivors(), []))

describe("nodes without any configured address", () => {
  it.live("form a cluster on all three runtimes", () =>
    Effect.gen(function* () {
      const multicast = yield* freePort
      const nodes = yield* Effect.forEach(
        three,
        (runtime) => start(runtime, { id: `found-${runtime.name}`, multicast }),
        { concurrency: "unbounded" }
      )
      yield* seeEachOther(nodes)
      for (const node of nodes) assert.deepStrictEqual(node.warnings(), [])
    }), timeout_ms)

  const hosts = Effect.gen(function* () {
    const wires = yield* makeSwitch(3)
    const nodes = yield* Effect.forEach(wires.hosts, (host, index) => {
      const runtime = three[index]!
      // machines whose names no other can look up
      const via = [...host.via, "unshare", "--uts", "sh", "-c", `hostname machine-${index} && exec "$@"`, "sh"]
      return start(runtime, { id: `host-${runtime.name}`, listen: "0.0.0.0:4100", multicast: 4100 }, { via })
    }, { concurrency: "unbounded" })
    yield* seeEachOther(nodes)
    const ids = nodes.map(({ id }) => id)
    for (const node of nodes) {
      yield* waitUntil(
        `${node.id} is connected to all others`,
        Effect.map(
          node.ask("peers", {}),
          (peers) => [...peers, node.id].sort().join() === ids.toSorted().join()
        )
      )
      // a slow peer is also dialled by its host name, which does not resolve here
      assert.deepStrictEqual(node.warnings().filter((line) => !line.includes("the name does not resolve")), [])
    }
  })

  needing(onNode).it(
    "form a cluster on several machines",
    async (context) => {
      const refused = await Effect.runPromise(
        Effect.scoped(hosts).pipe(
          Effect.as(undefined),
          Effect.catchTag("NotPermitted", ({ message }) => Effect.succeed(message))
        )
      )
      if (refused !== undefined) context.skip(`network namespaces can't be made here: ${refused}`)
    },
    timeout_ms
  )
})
