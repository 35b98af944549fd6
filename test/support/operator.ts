/** Runs the commands of an operator on a node, without the HTTP request that `sworm` would make. */
import { Effect } from "effect"
import { Membership, type SwormError } from "@sworm/sworm"
import { nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"

type Command<A> = Effect.Effect<A, SwormError.Unavailable, Membership.Membership>

/** The view of a node that the commands and the dashboard have. */
export const internals = Effect.map(Membership.Membership, (membership) => nodeInternalsOf(membership)!)

/** `sworm forget NODE` */
export const forget = (node: string): Command<void> => Effect.flatMap(internals, ({ forget }) => forget(node))

/** `sworm return NAME` */
export const returnSend = (sworm: string, name: string): Command<string> =>
  Effect.flatMap(internals, ({ returnSend }) => returnSend(sworm, name))
