/**
 * The stored form of the responses to messages with an idempotency key. A row is written as a whole, so each call would
 * rewrite all responses. Instead, the row has only the latest responses, and refers to items with blocks of older ones:
 *
 * ```text
 *   row:   [state, latest answers, [[slot, id], …]]
 *   slot:  [id, answers]
 * ```
 *
 * A slot number is random and is written only once, so no instance can overwrite a block of another instance.
 */
import { responseBlockReferences } from "../../process/image/packedState.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import type { ResponseBlock } from "../../protocol/rules/responseCache.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asArray, asBytes, asCount, asText } from "../../protocol/wire/decoders.ts"
import type { ProcessRef } from "../../SwormError.ts"

export type NamedProcess = Pick<ProcessRef, "name" | "sworm">

export type BlockRef = readonly [slot: number, id: string]

export const blockKey = ({ name, sworm }: NamedProcess, [slot]: BlockRef): string =>
  `answers ${slot} ${keyOf(sworm, name)}`

/**
 * Returns the storage location for a new block of responses: a random slot number derived from `id`, which must be
 * unique in the cluster.
 */
export const newBlockRef = (id: string): BlockRef => [(hash32(id) >>> 12) * 2 ** 32 + (hash32(`slot ${id}`) >>> 0), ""]

export const encodeBlock = ([, id]: BlockRef, { bytes }: ResponseBlock): Uint8Array =>
  new Uint8Array(msgpack.encode([id, bytes]))

/**
 * Returns the bytes of a stored block of responses, or `undefined` if the block is gone. A block with another id than its
 * reference belongs to another row.
 */
export const decodeBlock = ([, id]: BlockRef, item: Uint8Array | undefined): Uint8Array | undefined => {
  const [found, bytes] = item === undefined ? [] : asArray(msgpack.decode(item), 2)
  return found === id ? asBytes(bytes) : undefined
}

export const blockRefsInState = (state: Uint8Array): ReadonlyArray<BlockRef> =>
  asArray(responseBlockReferences(state) ?? []).map((ref) => {
    const [slot, id] = asArray(ref, 2)
    return [asCount(slot), asText(id)]
  })
