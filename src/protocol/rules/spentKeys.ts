/**
 * A _spent key_ is what remains of an idempotency key after its process has stopped itself: a hash of the key, its caller
 * and its payload, without the response. A call with the same hash fails, instead of running again on a new process.
 *
 * A durable name has its spent keys in the store (`durable/store/spentKeyItems.ts`). In memory, the tombstone lists them
 * among its registrations, as `!epoch!hash`. The marker `!epoch!` erases those up to that epoch.
 */
import { hash64 } from "./hash.ts"

/** The hash is stored, so every release has to compute the same. `scopedId` includes the caller. */
export const spentHash = (scopedId: string, fingerprint: string | undefined): string =>
  hash64(`${fingerprint ?? ""}\n${scopedId}`)

/** A key with a caller is also spent under this id, which tells whether it is worth running middleware to learn the caller. */
export const idOfAnyCaller = (id: string): string => `\n?\n${id}`

export interface SpentKey {
  readonly hash: string
  /** When the key expires, by the clock of whoever has returned it. */
  readonly untilMs: number
}

// ---- in rows

/** The items that have the spent keys of a name which expire before `untilMs`, in ms since 1970. */
export type SpentGeneration = readonly [generation: string, untilMs: number]

export const NO_SPENT_GENERATIONS: ReadonlyArray<SpentGeneration> = []

export const unexpiredGenerations = (
  generations: ReadonlyArray<SpentGeneration>,
  wallMs: number
): ReadonlyArray<SpentGeneration> =>
  generations.length === 0 ? generations : generations.filter(([, untilMs]) => untilMs > wallMs)

// ---- in tombstones

const DELIMITER = "!"

export const spentMarker = (epoch: number, hash: string): string => `${DELIMITER}${epoch}${DELIMITER}${hash}`

export const isSpentMarker = (id: string): boolean => id[0] === DELIMITER

export const erasureMarker = (epoch: number): string => spentMarker(epoch, "")

/** Returns the hashes of the spent keys that the tombstones of a name list, and haven't erased. */
export const spentHashesIn = (deletedIds: ReadonlyArray<string>): ReadonlyArray<string> => {
  const markers = deletedIds.filter(isSpentMarker).map((id) => id.split(DELIMITER))
  const erasedEpoch = Math.max(...markers.map(([, epoch, hash]) => hash === "" ? Number(epoch) : -1))
  return markers.flatMap(([, epoch, hash]) => Number(epoch) > erasedEpoch ? hash! : [])
}

/** The detail of the error with which a host declines to register a name for a keyed call, until that key is checked. */
export const HAS_SPENT_KEYS = "an earlier process with this name may have executed the call"
