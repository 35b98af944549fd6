/** Lets two backends share one transport, by giving each backend its own channels. */
import type { Transport } from "../../Transport.ts"

/** The channels below this number belong to gossip. */
const FIRST_CHANNEL = 16

export const ownChannels = (transport: Transport): Transport => ({
  address: transport.address,
  maxFrameBytes: transport.maxFrameBytes,
  silenceTimeoutMs: transport.silenceTimeoutMs,
  isVisitor: transport.isVisitor,
  send: (to, channel, body, lane) => transport.send(to, channel + FIRST_CHANNEL, body, lane),
  receive: (channel, handler) => transport.receive(channel + FIRST_CHANNEL, handler),
  connect: (address) => transport.connect(address),
  subscribe: (events) => transport.subscribe(events),
  learn: (node, address) => transport.learn(node, address),
  disconnect: (node, detail) => transport.disconnect(node, detail),
  peers: () => transport.peers(),
  relayOf: transport.relayOf,
  silentMs: transport.silentMs,
  deathProofs: transport.deathProofs
})
