import { expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import type { VirtualNetwork } from "@sworm/sworm/testing"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { makeLists } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

/** While the lag is on, the registrar "c" gets requests, but no entries of the registry. */
const addLag = (network: VirtualNetwork.VirtualNetwork): { isOn: boolean } => {
  const lag = { isOn: false }
  const { attach } = network
  const attachWithLag: typeof attach = (node, host) =>
    Effect.map(attach(node, host), (transport) => ({
      ...transport,
      send: (to, channel, ...rest) =>
        (lag.isOn && to === "c" && channel === Channel.sync) || transport.send(to, channel, ...rest)
    }))
  Object.assign(network, { attach: attachWithLag })
  return lag
}

it(
  "a registrar that lacks the caller's entries decides only once it has caught up",
  { timeout: TIMEOUT_MS },
  async () => {
    const { inits, List, engineCluster } = makeLists({ snapshot: "none" })
    const cluster = engineCluster()
    const lag = addLag(cluster.world.network)
    await cluster.form("a", "b", "c")
    await cluster.pass(5000)
    const name = cluster.nameAt("c", (n) => `list-${n}@a`)
    lag.isOn = true
    await cluster.get("b", (lists) => lists.register(name, List, {}))
    await cluster.get("b", (lists) => lists.unregister(name))
    await cluster.pass(5000)

    const registering = cluster.begin("b", (lists) => lists.register(name, List, {}))
    await cluster.always("the registration waits", () => registering.exit === undefined && inits.length === 1, 6000)
    lag.isOn = false
    expect(Exit.isSuccess(await cluster.ended(registering))).toBe(true)
    expect(cluster.running()).toEqual([`${name} on a`])
  }
)

it("the successor of a dead registrar collects that node's last writes", { timeout: TIMEOUT_MS }, async () => {
  const { inits, List, engineCluster } = makeLists()
  const cluster = engineCluster()
  const lag = addLag(cluster.world.network)
  await cluster.form("c", "d")
  const names = Array.from({ length: 100 }, (_, n) => `list-${n}@a`).filter((n) => cluster.registrar("c", n) === "c")
  await cluster.form("a")
  await cluster.pass(5000)
  const name = names.find((n) => cluster.registrar("c", n) === "a")!
  lag.isOn = true
  await cluster.get("d", (lists) => lists.ensure(List, name, {}).Append({ value: 1 }))
  cluster.world.crash("a")
  await cluster.until("it is dead", () => cluster.status("c", "a") === "dead")
  expect(cluster.isRegistered("c", name), "or this shows nothing").toBe(false)
  const second = cluster.begin("c", (lists) => lists.ensure(List, name, {}).Append({ value: 2 }))
  await cluster.pass(300)
  lag.isOn = false
  expect(await cluster.ended(second)).toEqual(Exit.succeed([1, 2]))
  expect(inits).toHaveLength(2)
})
