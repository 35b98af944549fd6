/**
 * Runs messages with a key (`primaryKey` of an Rpc) once: a repeated message gets the answer of the first one.
 *
 * - Runs within the middleware, so that a refused message neither reads an answer nor leaves one.
 * - With `Process.KeyPerCaller` each caller has its own keys. With `Process.SamePayload` an answer has the fingerprint of its
 *   payload, and the key is refused with any other.
 * - An answer is remembered if the handler has succeeded, or has failed with an error that the message declares. A crash or
 *   an interruption undoes the turn (`processImage.ts`), and the next message with the key runs the handler again.
 * - Answers belong to the state: they are in the same snapshots, move along with it, and are reset with it after a crash.
 */
import { Cause, Duration, Effect, Exit, PrimaryKey } from "effect"
import type { Message } from "../model/hosted/hosted.ts"
import { expiringAt, isExpiring, MAX_PAGE_ENTRIES } from "../protocol/rules/collections.ts"
import {
  KeyedAnswers,
  momentOf,
  type Origin,
  type PlainResponse,
  REMEMBER_MS,
  scopedId
} from "../protocol/rules/keyedAnswers.ts"
import { payloadFingerprint } from "../protocol/rules/payloadFingerprint.ts"
import { CALL_ERROR, FAILURE, OTHER_PAYLOAD, SUCCESS } from "../protocol/wire/callFrames.ts"
import { textOf } from "../protocol/wire/failures.ts"
import { weigh } from "../protocol/wire/weigh.ts"
import { CallError, KeyReused, Overloaded } from "../SwormError.ts"
import { describe } from "../util/describe.ts"
import { polling } from "../util/loops.ts"
import type { ProcessBasics } from "./basics.ts"
import { callError, type Envelope, HALF_DONE, refuseInTurn } from "./envelope.ts"
import { decodeSpilled } from "./image/formats.ts"
import { ProcessEntries } from "./processEntries.ts"
import { CurrentWriter } from "./processImage.ts"
import { notRun } from "./untaken.ts"

type KeyedResult = Effect.Effect<unknown, unknown>

/** The answers in the store. */
interface SpilledAnswers {
  readonly hasRoom: boolean
  /** Returns `undefined` if the store is known to have none with this id. */
  readonly find: (
    id: string,
    caller: string | undefined
  ) => Effect.Effect<KeyedAnswers | undefined, CallError> | undefined
  readonly add: (id: string, caller: string | undefined, answer: KeyedAnswers) => void
}

/** The process that remembers answers. */
export interface Remembering extends ProcessBasics {
  /** Its node limits the bytes of all answers, since they move in one request with the state. */
  readonly owner: { readonly maxAnswerBytes: number }
}

/** Forgets expired answers; returns whether any are left. */
export const expireAnswers = (process: Remembering): boolean => {
  const known = process.image.parts.answers
  known?.expire(process.nowMs())
  return known !== undefined && known.size > 0
}

const idOfKeyed = ({ message, payload }: Envelope): string | undefined =>
  PrimaryKey.isPrimaryKey(payload) ? `${message.tag}\n${PrimaryKey.value(payload)}` : undefined

/** Runs the handler of a message with a key, unless its answer is known. */
export const handleOnce = (process: Remembering, envelope: Envelope, handle: () => KeyedResult): KeyedResult => {
  const { keyCaller, tag } = envelope.message
  const id = idOfKeyed(envelope)
  if (id === undefined) return handle()
  if (keyCaller === undefined) return handleFor(process, envelope, id, undefined, handle)
  return Effect.flatMap(Effect.exit(keyCaller as Effect.Effect<unknown>), (named) => {
    if (named._tag === "Success" && typeof named.value === "string") {
      return handleFor(process, envelope, id, named.value, handle)
    }
    const why = named._tag === "Success"
      ? `it gave a value of type ${typeof named.value}, not a string`
      : describe(named)
    const detail = `KeyPerCaller of "${tag}" names no caller, and the handler has not run: ${why}. ` +
      "Let the message's middleware provide the services that it reads"
    process.warn(`A message to "${process.name}" of "${process.sworm}" has failed: ${detail}`, "caller of a key")
    return callError(process, "Crashed", detail)
  })
}

const handleFor = (
  process: Remembering,
  envelope: Envelope,
  id: string,
  caller: string | undefined,
  handle: () => KeyedResult
): KeyedResult => {
  const { message, payload } = envelope
  const { name } = process
  const encoded = message.needsSamePayload === true ? fingerprintOf(message, payload) : undefined
  if (encoded?._tag === "Failure") {
    return refuse(process, envelope, notRun(name, "Encoding", describe(encoded)))
  }
  const origin = caller === undefined && encoded === undefined ? undefined : { caller, fingerprint: encoded?.value }
  const repeated = (known: KeyedAnswers | undefined): KeyedResult | undefined => {
    const nowMs = process.nowMs()
    if (origin !== undefined && known?.hasDifferentPayload(id, nowMs, origin) === true) {
      const error = new KeyReused({ name, reason: "Encoding", detail: OTHER_PAYLOAD, mayHaveRun: false })
      return refuse(process, envelope, error)
    }
    const answer = known?.get(id, nowMs, caller)
    return answer && read(process, message, answer)
  }
  if (process.image.parts.answers?.running.has(scopedId(id, caller)) === true) {
    const detail = `"${message.tag}" is being handled, and waits for this call with the same key`
    return refuseInTurn(envelope, notRun(process.name, "Reentrant", detail))
  }
  const inMemory = repeated(process.image.parts.answers)
  if (inMemory !== undefined) return inMemory
  const first = (): KeyedResult => handleFirst(process, envelope, id, origin, handle)
  const stored = spilledAnswersOf(process)?.find(id, caller)
  return stored === undefined ? first() : Effect.flatMap(stored, (found) => repeated(found) ?? first())
}

const handleFirst = (
  process: Remembering,
  envelope: Envelope,
  id: string,
  origin: Origin | undefined,
  handle: () => KeyedResult
): KeyedResult => {
  const [{ message }, caller, known] = [envelope, origin?.caller, process.image.openAnswers()]
  const scoped = scopedId(id, caller)
  const isFull = known.isFull(process.nowMs(), process.owner.maxAnswerBytes)
  let spilled = isFull ? spilledAnswersOf(process) : undefined
  if (isFull && spilled?.hasRoom !== true) return refuse(process, envelope, overloaded(process, known))
  envelope.turn?.whenHalfDone(() => {
    if (!known.running.has(scoped)) return
    remember(process, known, id, [CALL_ERROR, HALF_DONE], origin)
    // The real answer has to replace this one, so it stays in memory, too.
    spilled = undefined
  })
  const first = Effect.suspend(() => {
    known.running.add(scoped)
    return handle()
  })
  return Effect.onExit(first, (exit) =>
    Effect.map(CurrentWriter, (turn) => {
      known.running.delete(scoped)
      const given = plainAnswer(message, exit)
      // a handler may go on after a send that had no room, but its turn is undone
      if (given === undefined || turn?.error !== undefined) return
      const answers = spilled === undefined ? known : new KeyedAnswers()
      remember(process, answers, id, given, origin)
      envelope.turn?.noteAnswered()
      if (turn?.isVoid !== true) spilled?.add(id, caller, answers)
    }))
}

/** Returns the fingerprint of a payload. That of a local call has not been encoded yet, and may have no encoding. */
const fingerprintOf = (message: Message, payload: unknown): Exit.Exit<string, unknown> => {
  const encoded = message.payload.encode(payload)
  if (encoded._tag === "Failure") return Exit.failCause(encoded.cause)
  try {
    return Exit.succeed(payloadFingerprint(encoded.value))
  } catch (error) {
    return Exit.fail(`payload of "${message.tag}": ${textOf(error)}`)
  }
}

/** Fails a message that is not executed. A cast has no caller to tell, so that is logged. */
const refuse = (process: Remembering, envelope: Envelope, error: CallError): KeyedResult => {
  const { isAnswered, message } = envelope
  if (isAnswered === false) {
    const text = `The cast "${message.tag}" to "${process.name}" of "${process.sworm}" was refused: ${error.detail}`
    process.warn(text, "cast with a key")
  }
  return refuseInTurn(envelope, error)
}

const unsendable = (why: string): PlainResponse => [
  CALL_ERROR,
  `it was executed before, and its answer can't be sent: ${why}`
]

const remember = (
  process: Remembering,
  known: KeyedAnswers,
  id: string,
  answer: PlainResponse,
  origin?: Origin
): void => {
  const add = (response: PlainResponse): void =>
    known.add(id, response, momentOf(process), process.type.options.rememberKeysMs, origin)
  try {
    add(weigh(answer[1]) > process.owner.maxAnswerBytes ? TOO_LARGE : answer)
  } catch (error) {
    // a value that its schema accepts may still have no encoding: a cycle, a symbol
    add(unsendable(textOf(error)))
  }
  if (known.size === 1) process.remembers()
}

const overloaded = (
  { name, type: { options: { rememberKeysMs } } }: Remembering,
  { bytes, size }: KeyedAnswers
): Overloaded => {
  const kilobytes = Math.ceil(bytes / 1024)
  const time = rememberKeysMs === REMEMBER_MS ? "ten minutes" : Duration.format(Duration.millis(rememberKeysMs))
  const detail =
    `it remembers ${size} answers to messages with a key (${kilobytes} KB), and has no room for more. Each ` +
    `is forgotten after ${time}. Use a SQL store, spread such calls over more processes, shorten rememberKeys, or leave out primaryKey ` +
    "where nobody repeats a call"
  return new Overloaded({ name, reason: "MailboxFull", detail, mayHaveRun: false })
}

const TOO_LARGE: PlainResponse = [CALL_ERROR, "it was executed before, and its answer is too large to be remembered"]

/** The answer to remember; `undefined` if the handler has crashed, was interrupted, or has passed on an undeclared `CallError`. */
const plainAnswer = ({ error, success }: Message, exit: Exit.Exit<unknown, unknown>): PlainResponse | undefined => {
  if (exit._tag === "Success") {
    const encoded = success.encode(exit.value)
    // executed all the same
    return encoded._tag === "Success" ? [SUCCESS, encoded.value] : unsendable(describe(encoded))
  }
  if (Cause.hasDies(exit.cause)) return undefined
  const reason = exit.cause.reasons.find(({ _tag }) => _tag === "Fail")
  if (reason?._tag !== "Fail") return undefined
  const encoded = error.encode(reason.error)
  if (encoded._tag === "Success") return [FAILURE, encoded.value]
  // a declared error may still fail a check of its schema, and its turn commits
  return reason.error instanceof CallError ? undefined : unsendable(describe(encoded))
}

const read = (process: Remembering, message: Message, [kind, value]: PlainResponse): Exit.Exit<unknown, unknown> => {
  if (kind === CALL_ERROR) return callError(process, value === HALF_DONE ? "OutcomeUnknown" : "Encoding", String(value))
  const decoded = (kind === SUCCESS ? message.success : message.error).decode(value)
  if (decoded._tag === "Failure") return callError(process, "Encoding", describe(decoded))
  return kind === SUCCESS ? decoded : Exit.fail(decoded.value)
}

// ---- expiry
//
// Forgets expired answers to messages with a key, also those of processes that get no further messages.

const LOOK_MS = 60_000

export const makeAnswerExpiry = (fork: (effect: Effect.Effect<void>) => void): (process: Remembering) => void => {
  const processes = new Set<Remembering>()
  const poll = polling(LOOK_MS, () => processes.size > 0, () => {
    for (const process of processes) {
      if (process.status === "closed" || !expireAnswers(process)) processes.delete(process)
    }
  })
  return (process) => {
    processes.add(process)
    poll(fork)
  }
}

// ---- answers in the store
//
// The answers for which a process has no room in memory, in a store with transactions. They are entries of collections that
// expire: one for each period of `rememberKeys`. While there are any, a new key costs a read, which the queued messages share.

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

const spilledAnswersOf = (process: ProcessBasics): SpilledAnswers | undefined => {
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
