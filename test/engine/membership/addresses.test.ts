// Nodes are identified by their ids: one may have several addresses, and several may share one.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Dialler } from "../../../src/messaging/transport/dialler.ts"
import { SharedAddresses } from "../../../src/messaging/transport/sharedAddresses.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import { TransportError } from "../../../src/SwormError.ts"
import type { Transport } from "../../../src/Transport.ts"

const REST_MS = 100

/** Sets up a dialler. `answers` has the node at each address; this node is "me". */
const setup = (answers: Record<string, string | undefined>) => {
  const state = { nowMs: 0, dialled: 0, connected: new Set<string>() }
  const connect = (address: string) =>
    Effect.suspend(() => {
      state.dialled++
      const id = answers[address]
      if (id === undefined) return Effect.fail(new TransportError({ reason: "Refused", address, detail: "" }))
      if (id === "me") return Effect.fail(new TransportError({ reason: "Self", address, detail: "" }))
      state.connected.add(id)
      return Effect.succeed({ id, boot: 1, address: "" })
    })
  const peers = () => [...state.connected].map((id) => ({ id, boot: 1, address: "" }))
  const dialler = new Dialler({ connect, peers } as unknown as Transport, () => state.nowMs, REST_MS)
  /** Tries to dial ten times per pause, this many times; returns the number of real dials. */
  const during = (address: string, times: number) =>
    Effect.gen(function* () {
      const before = state.dialled
      for (let i = 0; i < 10 * times; i++) {
        yield* Effect.ignore(dialler.dial(address, 1000))
        state.nowMs += REST_MS / 10
      }
      return state.dialled - before
    })
  return { answers, state, during }
}

describe("a discovered address", () => {
  it.effect("that is this node's own is dialled less and less often, but is never dropped", () =>
    Effect.gen(function* () {
      const { answers, during, state } = setup({ service: "me" })
      state.connected.add("somebody")
      assert.strictEqual(yield* during("service", 1), 1)
      assert.strictEqual(yield* during("service", 14), 3)
      assert.isAtMost(yield* during("service", 1000), 35)
      answers["service"] = "other"
      assert.isAtLeast(yield* during("service", 40), 1)
      assert.isTrue(state.connected.has("other"))
    }))

  it.effect("of a node that is already connected is dialled less often, but immediately once that node is gone", () =>
    Effect.gen(function* () {
      const { during, state } = setup({ alias: "other" })
      assert.strictEqual(yield* during("alias", 1), 2)
      yield* during("alias", 100)
      state.connected.clear()
      assert.isAtLeast(yield* during("alias", 0.1), 1)
      assert.isTrue(state.connected.has("other"))
    }))

  it.effect("that is this node's own is dialled each time while the node is alone, since the next dial may reach another node", () =>
    Effect.gen(function* () {
      const { during, state } = setup({ service: "me" })
      assert.strictEqual(yield* during("service", 3), 30)
      state.connected.add("somebody")
      assert.isAtMost(yield* during("service", 3), 3)
    }))

  it.effect("that doesn't respond is dialled in every round", () =>
    Effect.gen(function* () {
      const { during } = setup({})
      assert.strictEqual(yield* during("nobody", 3), 30)
    }))
})

describe("nodes with the same address", () => {
  const member = (id: string, address: string, status: MemberRecord["status"] = "alive"): MemberRecord => ({
    id,
    boot: 1,
    incarnation: 0,
    status,
    address,
    synced: true,
    labels: {},
    cordoned: false,
    hash: 0
  })
  const shared = [member("one", "service"), member("two", "service"), member("three", "service")]

  it("are reported once if one of them stays unreachable", () => {
    const sharing = new SharedAddresses()
    const look = (atMs: number, members = shared) => sharing.detect(members, new Set(["two", "one"]), atMs)
    assert.deepStrictEqual([look(0), look(10_000)], [[], []])
    const [line, ...more] = look(40_000)
    assert.match(line!, /"three".*"service".*advertise/)
    assert.deepStrictEqual([more, look(50_000), look(500_000)], [[], [], []])
  })

  it("aren't reported while all are connected, or if the unreachable one is soon declared dead, as after a restart", () => {
    const sharing = new SharedAddresses()
    const all = new Set(["one", "two", "three"])
    for (const atMs of [0, 100_000]) assert.deepStrictEqual(sharing.detect(shared, all, atMs), [])
    const restarted = [member("one", "service"), member("before", "service")]
    const buried = [member("one", "service"), member("before", "service", "dead")]
    assert.deepStrictEqual(sharing.detect(restarted, new Set(["one"]), 0), [])
    for (const atMs of [3000, 100_000]) assert.deepStrictEqual(sharing.detect(buried, new Set(["one"]), atMs), [])
  })
})
