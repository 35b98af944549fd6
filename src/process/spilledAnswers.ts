/**
 * The answers for which a process has no room in memory, in a store with transactions. They are entries of collections that
 * expire: one for each period of `rememberKeys`. While there are any, a new key costs a read, which the queued messages share.
 */
import { Effect } from "effect"
import { expiringAt, isExpiring, MAX_PAGE_ENTRIES } from "../protocol/rules/collections.ts"
import { momentOf, scopedId } from "../protocol/rules/keyedAnswers.ts"
import { payloadFingerprint } from "../protocol/rules/payloadFingerprint.ts"
import { idOfKeyed, type SpilledAnswers } from "./keyedCalls.ts"
import { ProcessEntries } from "./processEntries.ts"
import { decodeSpilled } from "./image/formats.ts"
import type { ProcessBasics } from "./basics.ts"

/** Limit of the queued messages whose keys a read includes. */
const READ_AHEAD = 128
const MAX_KEY_LENGTH = 200

/** The keys that the last read of a process has not found. */
const absences = new WeakMap<object, { readonly epoch: number; readonly keys: Set<string> }>()

/** An answer is also stored without its caller, for a repetition by a program that names none. */
const entryKeysOf = (id: string, caller: string | undefined): ReadonlyArray<string> =>
  (caller === undefined ? [id] : [id, scopedId(id, caller)]).map((key) =>
    key.length <= MAX_KEY_LENGTH && key.isWellFormed()
      ? key
      : `${key.slice(0, MAX_KEY_LENGTH).toWellFormed()} ${payloadFingerprint(key)}`
  )

export const spilledAnswersOf = (process: ProcessBasics): SpilledAnswers | undefined => {
  const access = process.snapshots?.items
  if (access === undefined) return undefined
  const entries = new ProcessEntries(process)
  const { rememberKeysMs } = process.type.options
  return {
    hasRoom: access.isShared && entries.generations !== undefined,
    find: (id, caller) => {
      const { epoch } = process
      const { generations } = entries
      const periods = [...generations?.keys() ?? []].filter(isExpiring).length
      if (periods === 0) return undefined
      const [own, known] = [entryKeysOf(id, caller), absences.get(process)]
      if (known?.epoch === epoch && own.every((key) => known.keys.has(key))) return undefined
      const next = process.queued.slice(0, READ_AHEAD).flatMap((envelope) => idOfKeyed(envelope) ?? [])
      const keys = [...own, ...next.flatMap((one) => entryKeysOf(one, caller))].slice(0, MAX_PAGE_ENTRIES / periods)
      return Effect.map(entries.getExpiring(keys), (found) => {
        absences.set(process, { epoch, keys: new Set(keys.filter((_, at) => found[at]!.length === 0)) })
        return decodeSpilled(found.slice(0, own.length).flat(), momentOf(process), rememberKeysMs)
      })
    },
    add: (id, caller, answer) => {
      const collection = expiringAt(Math.ceil((Math.floor(process.wallMs() / rememberKeysMs) + 2) * rememberKeysMs))
      for (const key of entryKeysOf(id, caller)) {
        absences.get(process)?.keys.delete(key)
        entries.append(collection, key, answer.encode())
      }
    }
  }
}
