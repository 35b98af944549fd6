/**
 * Typed requests between nodes. These files are involved, from the caller downwards:
 *
 * - `table.ts` declares each request. This file encodes and decodes according to that table, so callers and handlers
 *   see only typed values.
 * - `peers.ts` tracks which requests each node supports.
 * - `exchange.ts` delivers the request and its response, and resends lost frames.
 */
import { Effect, Exit } from "effect"
import { asArray } from "../../protocol/wire/decoders.ts"
import type { Peer } from "../../Transport.ts"
import { type Exchange, NoResponse, unknownRequest } from "./exchange.ts"
import { Peers, type PeersOptions, type RequestSender } from "./peers.ts"
import type { RequestKind } from "./table.ts"

export { NoResponse, type NoResponseReason } from "./exchange.ts"

export interface Requests {
  readonly ask: RequestSender
  /** Sets the handler of a request. If the handler dies, only the text of the defect is sent. */
  readonly answer: <Body, Reply>(
    kind: RequestKind<Body, Reply>,
    handler: (body: NoInfer<Body>, from: Peer) => Effect.Effect<NoInfer<Reply>>
  ) => void
  readonly peers: Peers
  readonly countInFlight: Exchange["countInFlight"]
}

interface TypedHandler {
  readonly matches: ((body: unknown) => boolean) | undefined
  readonly handle: (from: Peer, body: unknown) => Effect.Effect<unknown>
}

export const makeRequests = (exchange: Exchange, options: PeersOptions): Requests => {
  const ask: RequestSender = (node, kind, body, timeoutMs) =>
    Effect.flatMap(exchange.ask(node, kind.number, kind.body.encode(body), timeoutMs), (reply) => {
      try {
        return Exit.succeed(kind.reply.decode(kind.size === undefined ? reply : asArray(reply, kind.size(body))))
      } catch {
        return Exit.fail(new NoResponse(node, "its answer can't be read", "Died"))
      }
    })

  const peers = new Peers(ask, options)
  exchange.announce(peers.own, peers.onAnnounced)

  /**
   * The handlers for each request number. Requests that share a number are told apart by constant fields in their
   * bodies. A handler for a body without constant fields comes last, and receives the requests that no other handler
   * matches.
   */
  const handlers = new Map<number, ReadonlyArray<TypedHandler>>()
  const answer: Requests["answer"] = ({ body: { decode, matches }, number, reply }, handler) => {
    const typedHandler: TypedHandler = {
      matches,
      handle: (from, body) => Effect.mapEager(handler(decode(body), from), reply.encode)
    }
    const others = handlers.get(number) ?? []
    const candidates = matches === undefined ? [...others, typedHandler] : [typedHandler, ...others]
    handlers.set(number, candidates)
    exchange.answer(
      number,
      (from, body) =>
        candidates.find(({ matches }) => matches?.(body) ?? true)?.handle(from, body) ?? unknownRequest(number)
    )
  }

  return { ask, answer, peers, countInFlight: exchange.countInFlight }
}
