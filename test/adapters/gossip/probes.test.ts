import { expect, it } from "@effect/vitest"
import { PendingProbes } from "../../../adapters/gossip/swim/probes.ts"
import { stub, times } from "../../support/stubs.ts"

const own = { requestedBy: undefined, timeoutMs: 10, failAfterMs: 30 }

it("a round skips only the members that this node is probing on its own behalf", () => {
  const probes = new PendingProbes(() => 0)
  const round = (size: number) => times(size, () => probes.next([..."abc"].map((id) => stub({ id })), 3)).sort()
  probes.begin("a", 0, own)
  probes.begin("b", 0, { ...own, requestedBy: { id: "c", seq: 1 } })
  expect(round(4)).toEqual(["b", "b", "c", "c"])
  probes.drop("a")
  expect(round(3)).toEqual(["a", "b", "c"])
  expect(probes.next([], 3)).toEqual(undefined)
})

it("a stall extends both deadlines of a probe", () => {
  const probes = new PendingProbes(() => 0)
  const [seq] = probes.begin("a", 100, own)
  probes.delay(5)
  expect(probes.get(seq)).toMatchObject({ indirectAt: 115, failAt: 135, isIndirect: false })
  probes.end(seq)
  expect([...probes]).toEqual([])
})
