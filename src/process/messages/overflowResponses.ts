/**
 * The store holds the responses for which a durable process has no room in memory. They are entries of expiring
 * collections, one collection for each period of `rememberKeys`. While such entries exist, each new key costs a read,
 * which also looks up the keys of the queued messages.
 */
import { Effect } from "effect"
import { expiringAt, isExpiring, MAX_PAGE_ENTRIES } from "../../durable/collections/rules.ts"
import { hasKeyValue } from "../../model/schemas/idempotencyKey.ts"
import { payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import { currentMoment, type ResponseCache, scopedId } from "../../protocol/rules/responseCache.ts"
import type { CallError } from "../../SwormError.ts"
import { decodeSpilled } from "../image/formats.ts"
import type { ProcessBase } from "../processBase.ts"
import { ProcessCollections } from "../state/processCollections.ts"
import { keyedIdOf } from "./callIdentity.ts"

/** The remembered responses that are in the store, because there was no room for them in memory. */
interface StoredResponses {
  readonly hasRoom: boolean
  /** Looks a response up. Returns `undefined` if the store is known to have no response with this id. */
  readonly find: (
    id: string,
    caller: string | undefined
  ) => Effect.Effect<ResponseCache | undefined, CallError> | undefined
  readonly add: (id: string, caller: string | undefined, answer: ResponseCache) => void
}

/** The maximum number of queued messages whose keys are looked up in one read. */
const READ_AHEAD_MESSAGES = 128
const MAX_KEY_LENGTH = 200
/** A period's responses stay this much longer, since the clock of the process's next node may be ahead. */
const CLOCK_MARGIN_MS = 10 * 60_000

/**
 * For each process, the idempotency keys that its last read of the store has not found, so that they needn't be read
 * again.
 */
const missingKeysByProcess = new WeakMap<object, { readonly epoch: number; readonly keys: Set<string> }>()

/**
 * Returns the keys under which a response is stored. A response is also stored without its caller's id, for a retry
 * that reaches a deployment without `KeyPerCaller`.
 */
const entryKeysOf = (id: string, caller: string | undefined): ReadonlyArray<string> =>
  (caller === undefined ? [id] : [id, scopedId(id, caller)]).map((key) =>
    key.length <= MAX_KEY_LENGTH && key.isWellFormed()
      ? key
      : `${key.slice(0, MAX_KEY_LENGTH).toWellFormed()} ${payloadFingerprint(key)}`
  )

/** Returns `undefined` for a process in memory. */
export const storedResponsesOf = (process: ProcessBase): StoredResponses | undefined => {
  const access = process.snapshots?.items
  if (access === undefined) return undefined
  const entries = new ProcessCollections(process)
  const { rememberKeysMs } = process.type.options
  return {
    hasRoom: entries.generations !== undefined,
    find: (id, caller) => {
      const { epoch } = process
      const { generations } = entries
      const periodCount = [...generations?.keys() ?? []].filter(isExpiring).length
      if (periodCount === 0) return undefined
      const [ownKeys, missingKeys] = [entryKeysOf(id, caller), missingKeysByProcess.get(process)]
      if (missingKeys?.epoch === epoch && ownKeys.every((key) => missingKeys.keys.has(key))) return undefined
      const queuedIds = process.queued.slice(0, READ_AHEAD_MESSAGES).flatMap((envelope) =>
        hasKeyValue(envelope.payload) ? keyedIdOf(envelope)! : []
      )
      const keys = [...ownKeys, ...queuedIds.flatMap((queuedId) => entryKeysOf(queuedId, caller))].slice(
        0,
        MAX_PAGE_ENTRIES / periodCount
      )
      return Effect.map(entries.getExpiring(keys), (found) => {
        missingKeysByProcess.set(process, { epoch, keys: new Set(keys.filter((_, at) => found[at]!.length === 0)) })
        return decodeSpilled(found.slice(0, ownKeys.length).flat(), currentMoment(process), rememberKeysMs)
      })
    },
    add: (id, caller, answer) => {
      const periodEndMs = (Math.floor(process.wallMs() / rememberKeysMs) + 1) * rememberKeysMs
      const collection = expiringAt(Math.ceil(periodEndMs + Math.min(rememberKeysMs, CLOCK_MARGIN_MS)))
      for (const key of entryKeysOf(id, caller)) {
        missingKeysByProcess.get(process)?.keys.delete(key)
        entries.append(collection, key, answer.encode())
      }
    }
  }
}
