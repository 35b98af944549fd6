/**
 * Typed requests between nodes. From the caller down:
 *
 * - `table.ts` declares each request. This file encodes and decodes by it, so callers and handlers see only typed values.
 * - `peers.ts` knows what its receiver can do.
 * - `exchange.ts` delivers it, and its response, whatever is lost.
 */
import { Effect, Exit } from "effect"
import { asArray } from "../../protocol/wire/reading.ts"
import type { Peer } from "../../Transport.ts"
import { type Exchange, NoAnswer, unknownRequest } from "./exchange.ts"
import { type Ask, Peers, type PeersOptions } from "./peers.ts"
import type { RequestKind } from "./table.ts"

export { NoAnswer, type NoAnswerReason } from "./exchange.ts"

export interface Requests {
  readonly ask: Ask
  /** Sets the handler of a request. Of a defect, only the text is sent. */
  readonly answer: <Body, Reply>(
    kind: RequestKind<Body, Reply>,
    handler: (body: NoInfer<Body>, from: Peer) => Effect.Effect<NoInfer<Reply>>
  ) => void
  readonly peers: Peers
  readonly underWay: Exchange["underWay"]
}

interface TypedHandler {
  readonly matches: ((body: unknown) => boolean) | undefined
  readonly handle: (from: Peer, body: unknown) => Effect.Effect<unknown>
}

export const makeRequests = (exchange: Exchange, options: PeersOptions): Requests => {
  const ask: Ask = (node, kind, body, timeoutMs) =>
    Effect.flatMap(exchange.ask(node, kind.number, kind.body.encode(body), timeoutMs), (reply) => {
      try {
        return Exit.succeed(kind.reply.decode(kind.size === undefined ? reply : asArray(reply, kind.size(body))))
      } catch {
        return Exit.fail(new NoAnswer(node, "its answer can't be read", "Died"))
      }
    })

  const peers = new Peers(ask, options)
  exchange.announce(peers.own, peers.onAnnounced)

  /** The handlers of each number. One whose body has no constants comes last, and takes what the others leave. */
  const handlers = new Map<number, ReadonlyArray<TypedHandler>>()
  const answer: Requests["answer"] = ({ body: { decode, matches }, number, reply }, handler) => {
    const own: TypedHandler = {
      matches,
      handle: (from, body) => Effect.mapEager(handler(decode(body), from), reply.encode)
    }
    const others = handlers.get(number) ?? []
    const all = matches === undefined ? [...others, own] : [own, ...others]
    handlers.set(number, all)
    exchange.answer(
      number,
      (from, body) => all.find(({ matches }) => matches?.(body) ?? true)?.handle(from, body) ?? unknownRequest(number)
    )
  }

  return { ask, answer, peers, underWay: exchange.underWay }
}
