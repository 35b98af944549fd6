import { expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { makeLists } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

it(
  "a registrar that lacks the caller's entries decides only once it has caught up",
  { timeout: TIMEOUT_MS },
  async () => {
    const { inits, List, engineCluster } = makeLists({ snapshot: "none" })
    const cluster = engineCluster()
    // While the registrar "c" lags, it gets requests, but no entries of the registry.
    let isLagging = false
    const { attach } = cluster.world.network
    const attachWithLag: typeof attach = (node, host) =>
      Effect.map(attach(node, host), (transport) => ({
        ...transport,
        send: (to, channel, ...rest) =>
          (isLagging && to === "c" && channel === Channel.sync) || transport.send(to, channel, ...rest)
      }))
    Object.assign(cluster.world.network, { attach: attachWithLag })
    await cluster.form("a", "b", "c")
    await cluster.pass(5000)
    const name = cluster.nameAt("c", (n) => `list-${n}@a`)
    isLagging = true
    await cluster.get("b", (lists) => lists.register(name, List, {}))
    await cluster.get("b", (lists) => lists.unregister(name))
    await cluster.pass(5000)

    const registering = cluster.begin("b", (lists) => lists.register(name, List, {}))
    await cluster.always("the registration waits", () => registering.exit === undefined && inits.length === 1, 6000)
    isLagging = false
    expect(Exit.isSuccess(await cluster.ended(registering))).toBe(true)
    expect(cluster.running()).toEqual([`${name} on a`])
  }
)
