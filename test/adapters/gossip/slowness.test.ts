// [D22] Lifeguard's local health: a node that is slow itself gives the others more time (Dadgar et al., arXiv:1707.00788).
import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import type { Update } from "../../../src/protocol/rules/members.ts"
import { Swim, type SwimConfig, type SwimOutput } from "../../../adapters/gossip/swim/swim.ts"

const config: SwimConfig = {
  probeIntervalMs: 500,
  probeTimeoutMs: 300,
  indirectProbes: 3,
  suspicionMaxMs: 2000,
  suspicionMinMs: 1000,
  retransmit: 4,
  forgetAfterMs: 10_000
}
const TICK_MS = 150
const member = (id: string, incarnation = 0): Update => ({
  id,
  boot: 1,
  incarnation,
  status: "alive",
  address: "",
  synced: true,
  labels: {}
})

/** Returns how long node a needs to suspect b, which has fallen silent, after signs that a itself is slow. */
const untilSuspected = (slow: (tick: (byMs: number) => void, swim: Swim) => void): number => {
  const swim = new Swim(member("a"), config, seededRandom(1))
  let isSilent = false
  let now = 0
  const perform = (outputs: ReadonlyArray<SwimOutput>): void => {
    for (const output of outputs) {
      if (output._tag !== "Send" || output.message._tag !== "Ping" || isSilent) continue
      perform(swim.receive("b", { _tag: "Ack", seq: output.message.seq, updates: [], digest: swim.digest }, now))
    }
  }
  perform(swim.receive("b", { _tag: "State", updates: [member("b")], answer: true, digest: 0 }, now))
  for (; now < 3000; now += TICK_MS) perform(swim.tick(now))
  slow((byMs) => perform(swim.tick(now += byMs)), swim)
  isSilent = true
  const since = now
  while (swim.members.get("b")!.status === "alive" && now - since < 60_000) perform(swim.tick(now += TICK_MS))
  return now - since
}

const normal = untilSuspected(() => {})

describe("[D22] a node's probe timeout", () => {
  it("is the shortest if the node itself is healthy", () => {
    assert.isAtMost(
      normal,
      config.probeIntervalMs + Math.max(config.probeIntervalMs, 2 * config.probeTimeoutMs) + 2 * TICK_MS
    )
  })

  it("is longer after its own event loop was blocked", () => {
    const slow = untilSuspected((tick) => {
      for (let times = 0; times < 8; times++) tick(1000)
    })
    assert.isAbove(slow, 2 * normal)
  })

  it("is longer after it had to refute a suspicion", () => {
    const slow = untilSuspected((_, swim) => {
      for (let times = 0; times < 3; times++) {
        swim.receive("b", { _tag: "Gossip", updates: [{ ...swim.self, status: "suspect" }] }, 3000)
      }
    })
    assert.isAbove(slow, 2 * normal)
  })

  it("returns to its minimum after enough successful probes", () => {
    const again = untilSuspected((tick) => {
      for (let times = 0; times < 8; times++) tick(1000)
      for (let times = 0; times < 400; times++) tick(TICK_MS)
    })
    assert.isAtMost(again, normal + config.probeIntervalMs)
  })
})
