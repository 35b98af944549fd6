/** Loses selected frames between nodes, while their connections and failure detection keep working. */
import type { Transport } from "@sworm/sworm"
import { Method } from "../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { asArray, Channel } from "../../../src/protocol/wire/wire.ts"

/** A strict backend adds this number to each channel. */
const STRICT_CHANNELS = 16
/** The kinds of messages on `Channel.request`. */
const [REQUEST, RESPONSE] = [0, 1]

export interface Loss {
  /** The sender of the lost frames. Default: any node. */
  readonly from?: string
  /** The receiver of the lost frames. Default: any node. */
  readonly to?: string
  /** The replication of the gossip backend's registry, a kind of request, or the responses to a kind of request. */
  readonly what: "registry" | `${keyof typeof Method} ${"requests" | "responses"}`
}

/** Several kinds of requests can share a number. */
const methodsWithNumber = (number: unknown): ReadonlyArray<string> =>
  Object.entries(Method).flatMap(([name, method]) => method.number === number ? [name] : [])

/** Loses frames between the nodes that are running now, until the returned function is called. */
export const loseFrames = (
  { transports }: { readonly transports: ReadonlyMap<string, Transport.Transport> },
  ...losses: ReadonlyArray<Loss>
): () => void => {
  const methodsByRequest = new Map<string, ReadonlyArray<string>>()
  let isActive = true
  for (const [from, transport] of transports) {
    const isLost = (to: string, what: string): boolean =>
      losses.some((loss) => loss.what === what && (loss.from ?? from) === from && (loss.to ?? to) === to)
    const isMessageLost = (to: string, [kind, id, method]: ReadonlyArray<unknown>): boolean => {
      if (kind === RESPONSE) {
        return methodsByRequest.get(`${to} ${id}`)?.some((name) => isLost(to, `${name} responses`)) === true
      }
      const methods = kind === REQUEST ? methodsWithNumber(method) : []
      if (kind === REQUEST) methodsByRequest.set(`${from} ${id}`, methods)
      return methods.some((name) => isLost(to, `${name} requests`))
    }
    const { send } = transport
    const sendUnlessLost: typeof send = (to, channel, frame, lane) => {
      if (isActive && channel === Channel.sync && isLost(to, "registry")) return true
      if (!isActive || channel % STRICT_CHANNELS !== Channel.request) return send(to, channel, frame, lane)
      const [header, ...messages] = asArray(msgpack.decode(frame))
      const kept = messages.filter((message) => !isMessageLost(to, asArray(message)))
      return kept.length === 0 || send(to, channel, msgpack.encode([header, ...kept]), lane)
    }
    Object.assign(transport, { send: sendUnlessLost })
  }
  return () => void (isActive = false)
}
