/**
 * Warns of options that belong to the other kind of backend. The compiler refuses them only in a literal, and a program that
 * can use several backends often has one object of options for all.
 */
import { Effect } from "effect"
import { warn } from "../util/log.ts"

/** Options without an effect, each with the reason. */
type ForeignOptions = Readonly<Record<string, string>>

const BY_LEASE = "a node counts as dead when its lease ends, after leaseTtl"
const BY_STORE = "nodes find each other in the store, and are one cluster from the start"
const FORGOTTEN = "a node that has lost its lease keeps none of its names"

/** `stopWithin` is not among them: it applies to a placement with a quorum on every backend. */
const ofGossip: ForeignOptions = {
  preset: BY_LEASE,
  redialInterval: BY_STORE,
  formDelay: BY_STORE,
  expect: `${BY_STORE}; Placement.quorum makes processes wait for a number of nodes`,
  forgetAfter: FORGOTTEN,
  maxTombs: FORGOTTEN,
  onReturn: FORGOTTEN,
  settleTimeout: "a process never has two instances"
}

const ofStrict: ForeignOptions = {
  leaseTtl: "nodes have no leases, and the preset decides when one counts as dead",
  evictOnSuspicion: "nodes have no leases, and a node whose port refuses connections is declared dead anyway",
  maxKeptBytes: "no store keeps a state while it moves, and maxStateBytes limits it",
  prefix: "the option cluster of the node keeps clusters apart",
  sleepingNames: "idle durable names always leave memory"
}

const warnOf = (foreign: ForeignOptions, backend: string) => (options: object): Effect.Effect<void> =>
  Effect.forEach(
    Object.entries(options).filter(([name, value]) => value !== undefined && Object.hasOwn(foreign, name)),
    ([name]) => warn(`Option ${name} has no effect on ${backend}: ${foreign[name]}. Leave it out`),
    { discard: true }
  )

export const warnOfGossipOptions: (options: object) => Effect.Effect<void> = warnOf(ofGossip, "a strict backend")
export const warnOfStrictOptions: (options: object) => Effect.Effect<void> = warnOf(ofStrict, "gossip")
