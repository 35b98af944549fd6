/**
 * Warns about options that belong to the other kind of backend. The compiler rejects them only in an object literal,
 * and a program that supports several backends often shares one options object among them.
 */
import { Effect } from "effect"
import { warn } from "../util/log.ts"

/** Maps the name of each option that has no effect on a backend to the reason why it has none. */
type ForeignOptions = Readonly<Record<string, string>>

const LEASE_REASON = "a node counts as dead when its lease ends, after leaseTtl"
const STORE_REASON = "nodes find each other in the store, and are one cluster from the start"
const EVICTION_REASON = "a node that has lost its lease keeps none of its names"

/** `stopWithin` is not in this list, since it applies to placements with a quorum on every backend. */
const gossipOnlyOptions: ForeignOptions = {
  preset: LEASE_REASON,
  redialInterval: STORE_REASON,
  formDelay: STORE_REASON,
  expect: `${STORE_REASON}; Placement.quorum makes processes wait for a number of nodes`,
  forgetAfter: EVICTION_REASON,
  maxTombs: EVICTION_REASON,
  onReturn: EVICTION_REASON,
  settleTimeout: "a process never has two instances",
  witness: "the leases decide which side of a network partition continues"
}

const strictOnlyOptions: ForeignOptions = {
  leaseTtl: "nodes have no leases, and the preset decides when one counts as dead",
  evictOnSuspicion: "nodes have no leases, and a node whose port refuses connections is declared dead anyway",
  maxKeptBytes: "no store keeps a state while it moves, and maxStateBytes limits it",
  prefix: "the option cluster of the node keeps clusters apart"
}

const makeOptionWarner = (ignoredOptions: ForeignOptions, backend: string) => (options: object): Effect.Effect<void> =>
  Effect.forEach(
    Object.entries(options).filter(([name, value]) => value !== undefined && Object.hasOwn(ignoredOptions, name)),
    ([name]) => warn(`Option ${name} has no effect on ${backend}: ${ignoredOptions[name]}. Leave it out`),
    { discard: true }
  )

export const warnOfGossipOptions: (options: object) => Effect.Effect<void> = makeOptionWarner(
  gossipOnlyOptions,
  "a strict backend"
)
export const warnOfStrictOptions: (options: object) => Effect.Effect<void> = makeOptionWarner(
  strictOnlyOptions,
  "gossip"
)
