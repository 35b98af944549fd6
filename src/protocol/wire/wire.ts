/**
 * The wire format: positional arrays. Exports the channels of a connection, and the encoders and decoders that every
 * backend uses. Decoders return a well-formed message or throw `BadFrame`; nothing of a malformed message is applied.
 */
export * from "./entries.ts"
export { asArray, asBytes, asCount, asFlag, asMillis, asText, asTexts, BadFrame, optional } from "./decoders.ts"

/**
 * The channels of a connection between nodes. Each frame belongs to one channel, and a backend reads only the channels
 * that it uses.
 */
export const Channel = { swim: 1, sync: 2, request: 3, call: 4, relay: 5, otherBackend: 6, exit: 7 } as const
