// Each rule of early eviction, in virtual time. Faults hit node b unless a test names another.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Transaction, TransactionResult } from "../../../src/membership/strict/sharedStore.ts"
import type { Visitor } from "../../../src/protocol/rules/visitors.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { Cluster, PRESENCES } from "./cluster.ts"
import { inject, SLOW_EXIT_MS } from "./faults.ts"
import type { Fault, Setup } from "./plan.ts"
import { add } from "./program.ts"

const APART: Setup = { kernels: ["a", "b", "c"] }
const NEIGHBOURS: Setup = { kernels: ["ab", "c"] }
const SUSPICIOUS: Setup = { ...APART, suspicious: "abc" }
const unreachable = Effect.fail({ reason: "Unreachable", message: "on purpose" })

const open = async (setup: Setup) => {
  const cluster = new Cluster(1, setup)
  await cluster.form()
  // The next round of dials is most of a second away.
  await cluster.pass(200)
  const presenceWriters: Array<string> = []
  cluster.world.stores.observe(({ args, method, node, result }) => {
    if (method !== "txn" || !(result as TransactionResult | undefined)?.succeeded) return
    const [step] = (args[0] as Transaction).then
    if (step && "put" in step && step.put.startsWith(PRESENCES) && step.put.endsWith("/b")) presenceWriters.push(node)
  })
  return {
    cluster,
    b: cluster.runOf("b"),
    /** The node of each write of b's presence. */
    presenceWriters,
    fault: (kind: Fault["kind"], more: Partial<Fault> = {}, node = "b") =>
      inject(cluster, node, { kind, forMs: 60_000, ...more }),
    /** Lets time pass, and compares the nodes that were evicted so far. */
    evicts: async (nodes: string, withinMs: number) => {
      await cluster.pass(withinMs)
      assert.strictEqual(cluster.evictions.map(({ run }) => run.node).join(""), nodes)
    }
  }
}

describe("eviction by default", () => {
  it("a node on the same machine is evicted immediately once its port is free", async () => {
    const { b, evicts, fault } = await open(NEIGHBOURS)
    fault("kill")
    await evicts("b", 150)
    assert.isTrue(b.isForgotten)
  })

  it.each([false, true])("a single node evicts its predecessor (new id: %s)", async (hasNewId) => {
    const { evicts, fault } = await open({ kernels: ["a"] })
    fault("kill", { forMs: 20, hasNewId }, "a")
    await evicts("a", 300)
  })

  it("an eviction is retried after an outage of the store", async () => {
    const { evicts, fault } = await open(NEIGHBOURS)
    fault("storeRefuses", { forMs: 300, hitsAll: true })
    fault("kill")
    await evicts("b", 1500)
  })

  it("a refused connection alone evicts nobody", async () => {
    const { evicts, fault } = await open(NEIGHBOURS)
    fault("isolate")
    await evicts("", 3000)
  })

  it("a node's exit notice evicts it once its connection has ended", async () => {
    const { evicts, fault } = await open(APART)
    fault("slowExit")
    await evicts("", SLOW_EXIT_MS - 1)
    await evicts("b", 100)
  })

  it("the exit notice of a visitor is ignored", async () => {
    const { cluster, evicts, fault } = await open(APART)
    cluster.senderOf = (peer) => ({ ...peer, visitor: {} as Visitor })
    fault("exit")
    await evicts("", 2000)
  })

  it("a node begins no message after its exit notice", async () => {
    const { b, cluster, fault } = await open(APART)
    const { name } = cluster.holdings.findLast(({ run }) => run === b)!
    const before = cluster.holdings.length
    fault("preventedExit")
    cluster.world.run("b", add(name, "late"))
    await cluster.pass(5)
    assert.strictEqual(cluster.holdings.length, before)
  })

  it("a prevented exit leads to a new lease, which the exit notice doesn't end", async () => {
    const { b, cluster, evicts, fault } = await open(APART)
    const { lease } = b
    fault("preventedExit", { lateMs: 300 })
    await cluster.pass(400)
    assert.notStrictEqual(b.lease, lease)
    fault("reject")
    await evicts("", 2000)
  })

  it("a node without a lease evicts nobody", async () => {
    const { cluster, evicts, fault } = await open(NEIGHBOURS)
    cluster.intercept = () => ({ revoke: () => Effect.never })
    fault("preventedExit", {}, "a")
    fault("kill")
    await evicts("", 2000)
  })

  it("an evicted node's lease is revoked, even if the first attempt fails", async () => {
    const { b, cluster, evicts, fault } = await open(NEIGHBOURS)
    const asked: Array<string | undefined> = []
    cluster.intercept = (_, store) => ({
      revoke: (lease) => asked.push(lease) === 1 ? unreachable : store.revoke(lease)
    })
    fault("kill")
    await evicts("b", 1000)
    assert.deepStrictEqual(asked, [b.lease, b.lease])
  })
})

describe("with evictOnSuspicion", () => {
  it("a killed node is evicted after half a second", async () => {
    const { evicts, fault } = await open(SUSPICIOUS)
    fault("kill")
    await evicts("", 500)
    await evicts("b", 100)
  })

  it("a killed node is evicted if a new node answers at its address", async () => {
    const { b, evicts, fault } = await open(SUSPICIOUS)
    b.isForgotten = true
    fault("kill", { forMs: 0 })
    await evicts("b", 700)
  })

  it("a member without the option prevents suspicion", async () => {
    const { evicts, fault } = await open({ ...APART, suspicious: "ab" })
    fault("kill")
    await evicts("", 3000)
  })

  it("a silent port raises no suspicion", async () => {
    const { evicts, fault } = await open(SUSPICIOUS)
    fault("stall")
    fault("reset")
    await evicts("", 4000)
  })

  it("a failed handshake raises no suspicion", async () => {
    const { cluster, evicts, fault } = await open(SUSPICIOUS)
    cluster.rejection = "Handshake"
    fault("isolate")
    await evicts("", 2000)
  })

  it("a member that was never connected raises no suspicion", async () => {
    const cluster = new Cluster(1, SUSPICIOUS)
    cluster.rejecting.add("b")
    cluster.world.network.partition(["b"], ["a", "c"])
    await cluster.form()
    inject(cluster, "b", { kind: "stall", forMs: 3000 })
    await cluster.pass(3000)
    assert.lengthOf(cluster.evictions, 0)
  })

  it("a suspect that reaches the store is not evicted", async () => {
    const { evicts, fault, presenceWriters } = await open(SUSPICIOUS)
    fault("reject")
    await evicts("", 4000)
    assert.include(presenceWriters, "a")
  })

  it("a suspect retries its refutation if the write fails", async () => {
    const { cluster, evicts, fault } = await open(SUSPICIOUS)
    fault("reject")
    await cluster.pass(400)
    let answers = 0
    cluster.intercept = (node, store) => ({
      txn: (given) =>
        node === "b" && given.when?.[0]?.key.endsWith("/b") && ++answers === 1 ? unreachable : store.txn(given)
    })
    await evicts("", 3000)
  })

  it("a node that loses a peer renews its presence key twice, without its watch", async () => {
    const { cluster, fault, presenceWriters } = await open(SUSPICIOUS)
    fault("kill", {}, "c")
    await cluster.pass(400)
    assert.deepStrictEqual(presenceWriters, ["b", "b"])
  })

  it("a suspect that reconnects is not evicted", async () => {
    const { b, cluster, evicts, fault } = await open(SUSPICIOUS)
    fault("storeRefuses")
    fault("reject", { forMs: 100 })
    await cluster.pass(200)
    for (const node of "ac") cluster.world.run("b", b.direct!.connect(VirtualNetwork.addressOf(node)))
    await evicts("", 2000)
  })

  it("a second accuser doesn't postpone the eviction", async () => {
    const { evicts, fault } = await open(SUSPICIOUS)
    fault("stall", { forMs: 300 }, "c")
    fault("kill")
    await evicts("b", 600)
  })

  it.each(["b", "c"])("a late write doesn't bring back an evicted node's presence key (from %s)", async (late) => {
    const { cluster, evicts, fault, presenceWriters } = await open(SUSPICIOUS)
    cluster.intercept = (node, store) => ({
      revoke: () => unreachable,
      txn: (given) => Effect.delay(store.txn(given), node === late ? 800 : 0)
    })
    fault("slowWatch")
    fault(late === "b" ? "reject" : "kill")
    await evicts("b", 1200)
    assert.notInclude(presenceWriters, late)
  })

  it("a living suspect learns of its eviction by its watch", async () => {
    const { b, cluster, evicts, fault } = await open(SUSPICIOUS)
    const revoked: Array<string | undefined> = []
    cluster.intercept = (node, store) =>
      node === "b"
        ? {
          // Its writes would reveal the eviction, too. It reads only after its session has ended.
          txn: (transaction) =>
            transaction.then.some((step) => !("range" in step)) ? unreachable : store.txn(transaction),
          revoke: (lease) => Effect.sync(() => void revoked.push(lease))
        }
        : { revoke: () => unreachable }
    fault("reject")
    await evicts("b", 700)
    assert.include(revoked, b.lease)
  })
})

it.each(["", "abc"])("an idle cluster only renews its leases (evictOnSuspicion on: '%s')", async (suspicious) => {
  const { cluster } = await open({ ...NEIGHBOURS, suspicious })
  await cluster.pass(10_000)
  const methods = new Set<string>()
  cluster.world.stores.observe(({ method, store }) => store === "strict" && methods.add(method))
  await cluster.pass(30_000)
  assert.deepStrictEqual([...methods], ["keepAlive"])
})
