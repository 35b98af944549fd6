/** Tells a route when the process has admitted its stream, which the messages of effect's `RpcServer` don't. */
import { Stream } from "effect"
import { OnStreamAdmitted } from "../../src/messaging/calls/observing.ts"

/** Listeners by the payload of their request. Payloads from clients are parsed, and so have none. */
const listeners = new WeakMap<object, () => void>()

export const awaitingAdmission = <Payload extends object>(payload: Payload, onAdmitted: () => void): Payload => {
  listeners.set(payload, onAdmitted)
  return payload
}

/** Makes the stream of a request report its admission. */
export const reportingAdmission = (payload: object) => <A, E>(stream: Stream.Stream<A, E>): Stream.Stream<A, E> => {
  const listener = listeners.get(payload)
  return listener === undefined ? stream : Stream.provideService(stream, OnStreamAdmitted, listener)
}
