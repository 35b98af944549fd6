import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { overtake } from "../../../src/supervisor/staleTokenRecovery.ts"
import type { Core } from "../../../src/node/core.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { stub } from "../../support/stubs.ts"

/** Returns the epochs to which a process at epoch 1 rises, in a cluster of two nodes that began at time 100. */
const raisedEpochs = (
  { boot = 99, epoch = 7, holder = "own", isLocked = false, peerStatus = "alive", quorum = 1, status = "running" }
) => {
  const epochs: Array<number> = []
  const process = stub<LocalProcess>({ sworm: "s", name: "p", epoch: 1, status, hosted: { placement: { quorum } } })
  const present = [{ id: "a", boot: 100, status: "alive" }, { id: "b", boot: 100, status: peerStatus }]
  const own = { section: "own", claim: { mode: "live" } }
  const core = stub<Core>({
    quorum: { mayStart: () => true },
    nameLocks: { isLocked: () => isLocked },
    names: {
      entry: () => own,
      nextEpoch: () => 2,
      apply: (_sworm: string, _name: string, change: { epoch: number }) => epochs.push(change.epoch)
    },
    parts: {
      wallMs: () => 200,
      node: { id: "a", section: "own" },
      sections: { synced: true },
      processes: { get: () => process },
      directory: { view: () => ({ claims: [own] }) },
      members: { member: () => undefined, everyone: () => present, view: () => ({ present }) },
      requests: { ask: () => Effect.succeed({ section: holder }) }
    }
  })
  return Effect.as(overtake(core, process, stub({ boot, epoch, node: "old" })), epochs)
}

it.effect("the sole instance rises above the token of an earlier cluster, even beside a dead node if its quorum is a majority", () =>
  Effect.gen(function* () {
    expect(yield* Effect.forEach([{}, { epoch: 1 }, { peerStatus: "dead", quorum: 2 }], raisedEpochs)).toEqual([[8], [
      2
    ], [8]])
  }))

it.effect.each([
  { boot: 100 },
  { boot: -1e12 },
  { epoch: 2 ** 53 - 1 },
  { epoch: 0 },
  { holder: "other" },
  { isLocked: true },
  { peerStatus: "dead" },
  { status: "frozen" }
])(
  "the epoch stays with %j",
  (situation) => Effect.map(raisedEpochs(situation), (epochs) => expect(epochs).toEqual([]))
)
