// When the reconciler merges the snapshots of duplicate instances on dead nodes.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Core } from "../../../src/node/core.ts"
import { NameSlot } from "../../../src/node/directory/nameSlot.ts"
import { Reconciler } from "../../../src/supervisor/reconciler.ts"
import { stub, times } from "../../support/stubs.ts"

/** Schedules each of the names twice, and returns what the reconciler has merged and logged. */
const reconcile = async (names: ReadonlyArray<string>, duplicates: number) => {
  const [merges, warnings]: [Array<string>, Array<string>] = [[], []]
  const core = stub<Core>({
    awaitedNames: { listener: { connect: () => {} } },
    startFailures: { local: { connect: () => {} } },
    nameLocks: {
      isLocked: (_: string, name: string) => name === "locked",
      run: (_sworm: string, _name: string, begin: () => unknown) => begin()
    },
    reports: { warnAbout: (_: unknown, text: string) => warnings.push(text) },
    parts: {
      nowMs: () => 0,
      fork: Effect.runSync,
      node: { id: "a", section: "1/a" },
      requests: { answer: () => {} },
      members: { isGone: (section: string) => section !== "1/a" },
      directory: { hasAliases: () => false },
      processes: {
        get: () => ({ status: "running", isServing: true, existing: {}, code: {} }),
        hosted: () => undefined
      }
    }
  })
  const merger = {
    merge: ({ name }: NameSlot, states: ReadonlyArray<unknown>) =>
      Effect.sync(() => merges.push(`${name}: ${states.length}`))
  }
  const conflicts = {
    catchUp: (slot: NameSlot) => {
      if (slot.name === "broken") throw new Error("no state")
      return duplicates === 0 ? undefined : () => merger.merge(slot, slot.view.claims.slice(1, 1 + duplicates))
    }
  }
  const reconciler = new Reconciler(stub({ core, kinds: { ofSworm: () => ({ conflicts }) } }))
  for (const name of names) {
    const slot = new NameSlot("Things", name)
    const claim = { mode: "live", start: 0, continuity: 0, registrations: ["1/1/a"], merged: [], spec: {} }
    for (const [index, node] of ["a", "b", "c"].entries()) {
      slot.set(`1/${node}`, stub({ claim: { ...claim, epoch: 3 - index } }))
    }
    times(2, () => reconciler.schedule(slot))
  }
  await Promise.resolve()
  return { merges, warnings }
}

it.each([[0, []], [1, ["p: 1"]], [2, ["p: 2"]]])(
  "%i unmerged duplicates cause the merges %j",
  async (count, merges) => {
    expect(await reconcile(["p"], count)).toEqual({ merges, warnings: [] })
  }
)

it("a locked name is skipped", async () => {
  expect(await reconcile(["locked", "p"], 2)).toEqual({ merges: ["p: 2"], warnings: [] })
})

it("an error about one name is logged, and the other names are still handled", async () => {
  expect(await reconcile(["broken", "p"], 2)).toEqual({
    merges: ["p: 2"],
    warnings: [expect.stringMatching(/^Cannot decide where "broken" of "Things" belongs: .*no state/s)]
  })
})
