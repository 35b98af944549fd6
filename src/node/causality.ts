/**
 * Causal consistency between messages and an external store: requests and responses carry the store's revision that their
 * sender has seen, and the receiver waits until it has seen the same.
 */
import { Effect } from "effect"
import { asArray, asCount } from "../protocol/wire/reading.ts"
import type { Causality } from "../membership/backend.ts"
import type { Exchange } from "../messaging/requests/exchange.ts"
import { Method } from "../messaging/requests/table.ts"

/** Longer than the receiver waits for a revision. */
const ASK_MS = 3000

/** A proof of contact refers to nothing in the store. If it waited, an outage of the store would end quorums before leases. */
const catchUp = (causality: Causality, method: number, revision: unknown): Effect.Effect<void> =>
  method === Method.contact.number ? Effect.void : causality.reached(asCount(revision))

export const causal = (exchange: Exchange, causality: Causality): Exchange => ({
  ...exchange,
  ask: (node, method, body, timeoutMs) =>
    Effect.flatMap(Effect.suspend(() => exchange.ask(node, method, [causality.known(), body], timeoutMs)), (reply) => {
      const [revision, answer] = asArray(reply, 2)
      return Effect.as(catchUp(causality, method, revision), answer)
    }),
  answer: (method, answer) =>
    exchange.answer(method, (from, body) => {
      const [revision, asked] = asArray(body, 2)
      return Effect.andThen(
        catchUp(causality, method, revision),
        Effect.map(Effect.suspend(() => answer(from, asked)), (reply) => [causality.known(), reply])
      )
    })
})

/** Asks whether `node` lists `self` as a member. It doesn't wait for the response's revision: a joining node has no watch yet. */
export const askIfListed = (exchange: Exchange, self: string, node: string, revision: number): Effect.Effect<boolean> =>
  exchange.ask(node, Method.condition.number, [revision, Method.condition.body.encode(false)], ASK_MS).pipe(
    Effect.map((reply) => Method.condition.reply.decode(asArray(reply, 2)[1]).condition.sees[self] === "alive"),
    Effect.orElseSucceed(() => false)
  )
