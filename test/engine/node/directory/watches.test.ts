// The Down event of a monitor says why the process is down, and is final only if the process can't return.
import { expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { NameSlot } from "../../../../src/node/directory/nameSlot.ts"
import { type NameIndex, Watches } from "../../../../src/node/directory/watches.ts"
import type { NameEntry } from "../../../../src/protocol/rules/claims.ts"
import { stub } from "../../../support/stubs.ts"

const claim = { epoch: 1, mode: "live", registrations: ["1/1/a"], merged: [] }
const tombstone = (reason: string) => ({ tombstone: { epoch: 1, registrations: claim.registrations, reason } })
const [yes, no] = [() => true, () => false]

const cases: Array<[string, object | undefined, Partial<NameIndex>, reason: string, isFinal: boolean]> = [
  ["awaits its restart", { claim: { ...claim, extras: { isDown: true, aliases: [] } } }, {}, "Crashed", false],
  ["has lost its node", { claim }, { isGone: yes }, "NodeLost", false],
  ["is adopted and has lost its node", { claim: { ...claim, mode: "adopted" } }, { isGone: yes }, "OwnerGone", false],
  ["was released by its node", { claim: { ...claim, mode: "released" } }, {}, "Stopped", false],
  ["awaits its successor", undefined, { awaitsSuccessor: yes }, "Superseded", false],
  ["has gone to sleep", undefined, { isStored: yes }, "Stopped", false],
  ["has crashed permanently", tombstone("Crashed"), {}, "Crashed", true],
  ["has used up its restarts", tombstone("GivenUp"), {}, "GivenUp", true],
  ["has left no entry", undefined, {}, "Unregistered", true]
]

it.effect.each(cases)(
  "a monitor reports a process that %s",
  ([, entry, index, reason, isFinal]) =>
    Effect.gen(function* () {
      const slot = new NameSlot("Things", "p")
      slot.set("1/a", stub<NameEntry>({ claim }))
      const names = {
        sortedNames: { page: () => ["p"] },
        readSlot: () => slot,
        allWithAlias: () => [],
        resolve: () => slot,
        isStored: no,
        isGone: no,
        mayContinue: no,
        awaitsSuccessor: no
      }
      const watches = new Watches(names)
      const change = Effect.sync(() => {
        const before = slot.top
        Object.assign(names, index)
        slot.set("1/a", entry as NameEntry | undefined)
        watches.changed(slot, before)
      })
      const events = watches.monitor("Things", "p", {}).pipe(
        Stream.tap(() => change),
        Stream.take(2),
        Stream.runCollect
      )
      const ref = { sworm: "Things", name: "p", node: "a", epoch: 1 }
      expect(yield* events).toEqual([{ _tag: "Up", ref }, { _tag: "Down", ref, reason, isFinal }])
      expect(watches.watched("Things")).toBeUndefined()
    })
)
