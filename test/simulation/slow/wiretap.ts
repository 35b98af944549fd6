/** Watches the frames of one node for the steps of moves and joins, the requests between registrars, snapshots and voters. */
import { Method } from "../../../src/messaging/requests/table.ts"
import type { VoterList } from "../../../src/protocol/rules/voterLists.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { asArray, Channel } from "../../../src/protocol/wire/wire.ts"
import type { Transport } from "../../../src/Transport.ts"

/** A strict backend adds this number to each channel. */
const STRICT_CHANNELS = 16
/** The kinds of messages on `Channel.request`. */
const [REQUEST, RESPONSE] = [0, 1]
/** The kind of message on `Channel.sync` that carries entries of the registry. */
const DELTAS = 2

export interface Listener {
  /** Reports a step that this node takes with `peer`. */
  readonly onStep: (moment: "offer" | "prepared" | "release" | "commit" | "contact" | "registry", peer: string) => void
  /** Reports that this node has handed a process over to `peer`. */
  readonly onRelease: (name: string, peer: string) => void
  /** Reports that this node asks the previous registrar of a name. Returns the function to call with the response. */
  readonly onRegistrarQuery: (name: string) => () => void
  /** Reports that `peer` has confirmed a snapshot, which is either this node's own or passed on. Only gossip reports it. */
  readonly onKept: (name: string, peer: string, isOwn: boolean) => void
  /** Reports a list of voters that this node has sent or received. */
  readonly onVoters: (list: VoterList, sworm: string) => void
}

const messagesOf = (channel: number, frame: Uint8Array): ReadonlyArray<ReadonlyArray<unknown>> =>
  channel % STRICT_CHANNELS === Channel.request
    ? asArray(msgpack.decode(frame)).slice(1).map((one) => asArray(one))
    : []

/** The body of a request about a process begins with the sworm and the name. */
const nameIn = (body: unknown): string => String(asArray(body)[1])

const isOffer = (method: unknown): boolean => method === Method.offer.number || method === Method.offerAll.number
const isCommit = (method: unknown): boolean => method === Method.commit.number || method === Method.commitAll.number

/** Returns a transport that reports to the listener, and otherwise behaves like the given one. */
export const tap = (transport: Transport, isStrict: boolean, listener: Listener): Transport => {
  const sentRequests = new Set<unknown>()
  const receivedOffers = new Set<string>()
  const registrarQueries = new Map<unknown, () => void>()
  const responseReaders = new Map<unknown, (reply: unknown) => void>()
  let [hasContact, hasRegistry] = [false, false]

  const reportVoters = (body: unknown): void => {
    const { report, sworm } = Method.voters.body.decode(body)
    listener.onVoters(report.list, sworm)
  }

  const awaitResponse = (to: string, id: unknown, method: unknown, body: unknown): void => {
    // A spare copy is no replica: no claim lists it, and it is dropped as soon as a listed replica responds.
    const sending = [Method.keep, Method.patch, Method.patchParts, Method.bequeath]
      .find(({ number }) => number === method)
    if (sending !== undefined) {
      const { name } = sending.body.decode(body)
      const isOwn = sending === Method.patch || sending === Method.patchParts
      responseReaders.set(id, (reply) => {
        if (sending.reply.decode(reply).outcome === "kept") listener.onKept(name, to, isOwn)
      })
    } else if (method === Method.keepAll.number) {
      const sent = Method.keepAll.body.decode(body)
      responseReaders.set(id, (reply) => {
        for (const [at, { outcome }] of Method.keepAll.reply.decode(reply).entries()) {
          if (outcome === "kept") listener.onKept(sent[at]!.name, to, true)
        }
      })
    } else if (method === Method.voters.number) reportVoters(body)
    else if (method === Method.rollCall.number) {
      const asked = Method.rollCall.body.decode(body).sworms
      responseReaders.set(id, (reply) => {
        for (const [at, { report }] of Method.rollCall.reply.decode(reply).sworms.entries()) {
          if (report) listener.onVoters(report.list, asked[at]!.sworm)
        }
      })
    }
  }

  const onSend = (to: string, [kind, id, method, payload]: ReadonlyArray<unknown>): void => {
    if (kind === RESPONSE && receivedOffers.delete(`${to} ${id}`)) listener.onStep("prepared", to)
    // A request is resent until its response arrives, and only its first transmission counts.
    if (kind !== REQUEST || sentRequests.has(id)) return
    sentRequests.add(id)
    // On a strict backend, the sender's revision precedes the body.
    const body = isStrict && Array.isArray(payload) ? payload[1] : payload
    if (!isStrict) awaitResponse(to, id, method, body)
    if (isOffer(method)) listener.onStep("offer", to)
    // The released claims are sent immediately before the commit.
    if (isCommit(method)) listener.onStep("release", to)
    if (method === Method.commit.number) listener.onRelease(nameIn(body), to)
    if (method === Method.commitAll.number) {
      for (const commit of asArray(body)) {
        listener.onRelease(nameIn(commit), to)
      }
    }
    if (method === Method.reserved.number) {
      registrarQueries.set(id, listener.onRegistrarQuery(nameIn(body)))
    }
  }

  const onReceive = (from: string, [kind, id, method, body]: ReadonlyArray<unknown>): void => {
    // In a response, the third field says whether the request has succeeded.
    if (kind === RESPONSE && method === true) responseReaders.get(id)?.(body)
    if (kind === RESPONSE) responseReaders.delete(id)
    if (kind === REQUEST && method === Method.voters.number) reportVoters(body)
    if (kind === RESPONSE) registrarQueries.get(id)?.()
    if (kind === REQUEST && isOffer(method)) receivedOffers.add(`${from} ${id}`)
    if (kind === REQUEST && isCommit(method)) listener.onStep("commit", from)
  }

  return {
    ...transport,
    send: (to, channel, frame, lane) => {
      for (const message of messagesOf(channel, frame)) onSend(to, message)
      return transport.send(to, channel, frame, lane)
    },
    receive: (channel, receiver) =>
      transport.receive(channel, (from, frame) => {
        if (!hasContact) listener.onStep("contact", from.id)
        hasContact = true
        if (!hasRegistry && channel === Channel.sync && asArray(msgpack.decode(frame))[0] === DELTAS) {
          hasRegistry = true
          listener.onStep("registry", from.id)
        }
        for (const message of messagesOf(channel, frame)) onReceive(from.id, message)
        receiver(from, frame)
      })
  }
}
