/** Lets a process forward messages that another node has encoded. Inboxes are built on these functions. */
import { Exit, Function } from "effect"
import {
  declaredReceivers,
  declaredSworms,
  type ForwardingSworm,
  forwardingSworms
} from "../../model/hosted/declaredCollections.ts"
import type { HostedReceiver, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { internalsOf } from "../../model/hosted/selfInternals.ts"
import type * as Process from "../../Process.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { Receiver } from "../../Sends.ts"
import { InvalidInput } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { encodeSendTo, fromBytes, invalidSend, nameOfReceiver } from "./payloads.ts"

/** A message in its stored form. `start` has the args of a receiver that the message may register. */
export interface ForwardedMessage {
  readonly tag: string
  readonly payload: Uint8Array
  readonly start?: Uint8Array | undefined
}

/** Encodes and decodes the messages of one process type. `nameOf`, `keyOf` and `encode` throw `InvalidInput`. */
export interface Forwarding {
  /**
   * The receiver for `Sends.from`, whose names, payloads and args are already encoded. A node with an older schema
   * therefore drops no field of a message that it forwards.
   */
  readonly receiver: Receiver<Process.Any, string>
  readonly nameOf: (key: unknown) => string
  readonly keyOf: (name: string) => unknown
  readonly encode: (key: unknown, tag: string, payload: unknown, start: unknown) => ForwardedMessage
  /** Returns the payload, or why this program can't decode the payload or the args. */
  readonly decode: (message: ForwardedMessage) => { readonly payload?: unknown; readonly whyUnreadable?: string }
  /** Lets the nodes with a client of the forwarding sworm declare the fields of the receiver's messages. */
  readonly declareFor: (forwarder: ForwardingSworm) => void
  /** Makes `States.check` of the receiver's sworm also check the sworm that forwards these messages. */
  readonly checkWithReceiver: (forwarder: ForwardingSworm) => void
}

/** Returns the variant of a codec for which `toBytes` and `fromBytes` return the bytes that they are given. */
const encodedCodec = ({ schema }: PlainCodec): PlainCodec => ({
  schema,
  encode: (bytes) => Exit.succeed(msgpack.decode(new Uint8Array(bytes as Uint8Array))),
  decode: (data) => Exit.succeed(new Uint8Array(msgpack.encode(data)))
})

const withEncodedValues = ({ type, ...receiver }: HostedReceiver): HostedReceiver => {
  const messages = new Map(Array.from(
    type.messages,
    (
      [tag, message]
    ) => [tag, {
      ...message,
      make: Function.identity,
      payload: encodedCodec(message.payload),
      error: encodedCodec(message.error)
    }]
  ))
  const encodedType = { ...type, args: encodedCodec(type.args), messages }
  return { ...receiver, nameOf: String, keyOf: String, type: encodedType, isForwarded: true }
}

const decode = ({ type }: HostedReceiver, stored: ForwardedMessage): ReturnType<Forwarding["decode"]> => {
  const message = type.messages.get(stored.tag)
  if (message === undefined || message.isStream || message.isRead === true) {
    return { whyUnreadable: `"${type.name}" has no message "${stored.tag}" that can be sent` }
  }
  const [payload, args] = [
    fromBytes(message.payload, stored.payload),
    stored.start && fromBytes(type.args, stored.start)
  ]
  if (payload._tag === "Failure") return { whyUnreadable: describe(payload) }
  return { payload: payload.value, ...args?._tag === "Failure" && { whyUnreadable: `its args: ${describe(args)}` } }
}

/** Throws `InvalidInput` unless `to` is a result of a sworm's `receiver`. */
export const forwardingTo = (to: Pick<Receiver<Process.Any, string>, "sworm" | "type">): Forwarding => {
  const hosted = declaredReceivers().get(to)
  if (hosted === undefined) {
    throw new InvalidInput({ what: "receiver", detail: "pass the result of a sworm's receiver(type)" })
  }
  const receiver = { sworm: to.sworm, type: to.type }
  declaredReceivers().set(receiver, withEncodedValues(hosted))
  return {
    receiver,
    nameOf: (key) => nameOfReceiver(hosted, key),
    keyOf: hosted.keyOf,
    encode: (key, tag, input, args) => {
      if (hosted.type.messages.get(tag)?.middleware !== undefined) {
        throw invalidSend(`"${tag}" has middleware, but a stored message has no caller to check. Declare one without`)
      }
      const { payload, start } = encodeSendTo(hosted, { key, tag, payload: input, options: { start: args } })
      return { tag, payload, ...start && { start: start.args } }
    },
    decode: (message) => decode(hosted, message),
    declareFor: (forwarder) => void declaredSworms().get(forwarder.receiver)!.receivers.add(hosted),
    checkWithReceiver: (forwarder) => {
      declaredSworms().get(forwarder.receiver)!.receivers.add(hosted)
      forwardingSworms().set(hosted.type, forwarder)
    }
  }
}

/** Counts the sends of a process that have neither a receipt nor been returned. Call this function in a turn. */
export const countPendingSends = (self: object): number => internalsOf(self).countPendingSends()
