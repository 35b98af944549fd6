import { expect, it } from "vitest"
import type { Held } from "../../src/protocol/rules/claims.ts"
import { keepersOfMissingState } from "../../src/protocol/rules/missingStates.ts"
import { stub } from "../support/stubs.ts"

const held = (section: string, epoch: number, replicas?: object, continuity = 1): Held =>
  stub({ section, claim: { epoch, continuity, extras: { replicas } } })

const list = { epoch: 2, seq: 5, nodes: ["r"] }
const claims = [held("h", 2, list), held("former", 1, { epoch: 1, seq: 9, nodes: ["former replica"] })]

it.each([
  { when: "no snapshot was found", claims, found: [], keepers: ["h", "r"] },
  { when: "a former replica has an older snapshot", claims, found: [{ epoch: 2, seq: 4 }], keepers: ["h", "r"] },
  { when: "the listed snapshot was found", claims, found: [{ epoch: 2, seq: 5 }], keepers: [] },
  { when: "a later instance has left a state", claims, found: [{ epoch: 3, seq: 0 }], keepers: [] },
  { when: "nothing was replicated", claims: [held("h", 2)], found: [], keepers: [] },
  { when: "a later instance has no list yet", claims: [held("x", 3), ...claims], found: [], keepers: ["x", "h", "r"] },
  { when: "a new lineage has begun", claims: [held("x", 3, undefined, 2), ...claims], found: [], keepers: [] },
  { when: "the list belongs to a deleted process", claims, found: [], deletedEpoch: 2, keepers: [] }
])("a failover misses the state of $keepers if $when", ({ claims, deletedEpoch = 0, found, keepers }) => {
  expect(keepersOfMissingState({ claims, deletedEpoch }, found).toSorted()).toEqual(keepers.toSorted())
})
