/**
 * Runs each message with an idempotency key (the `primaryKey` of an Rpc) once. A retry gets the first response.
 *
 * - The check runs inside the middleware, so that a rejected message neither reads nor records a response.
 * - With `Process.KeyPerCaller` each caller has its own keys. A response has the fingerprint of its payload, and
 *   the key is rejected with any other, unless `Process.SamePayload` is `false`.
 * - A response is remembered if the handler has succeeded, or has failed with an error that the message declares. A
 *   crash or an interruption rolls the turn back (`processImage.ts`), and the next message with the key runs the
 *   handler again.
 * - Responses are part of the image: they are in the same snapshots as the state, move with the state, and are rolled
 *   back with it after a crash.
 */
import { Cause, Duration, Effect, Exit, PrimaryKey } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { expiringAt, isExpiring, MAX_PAGE_ENTRIES } from "../../durable/collections/rules.ts"
import { payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import {
  currentMoment,
  type Origin,
  type PlainResponse,
  RESPONSE_RETENTION_MS,
  ResponseCache,
  scopedId
} from "../../protocol/rules/responseCache.ts"
import { CALL_ERROR, FAILURE, SUCCESS } from "../../protocol/wire/callFrames.ts"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import { decodeSpilled } from "../image/formats.ts"
import type { ProcessBase } from "../processBase.ts"
import { ProcessCollections } from "../state/processCollections.ts"
import { CurrentWriter } from "../state/processImage.ts"
import { callError, type Envelope, HALF_DONE_DETAIL, rejectInTurn } from "./envelope.ts"
import { afterPrecondition } from "./middleware.ts"
import { notRun } from "./notRunErrors.ts"

type KeyedResult = Effect.Effect<unknown, unknown>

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

/** A process that remembers the responses to messages with an idempotency key. */
export interface KeyedProcess extends ProcessBase {
  /** The node limits the total size of the responses, since a move transfers them in one request with the state. */
  readonly owner: { readonly maxAnswerBytes: number }
  readonly self: object
}

/** Deletes the expired responses of a process, and returns whether any responses remain. */
export const expireResponses = (process: KeyedProcess): boolean => {
  const rememberedResponses = process.image.parts.answers
  rememberedResponses?.expire(process.nowMs())
  return rememberedResponses !== undefined && rememberedResponses.size > 0
}

const idOfKeyed = ({ message, payload }: Envelope): string | undefined =>
  PrimaryKey.isPrimaryKey(payload) ? `${message.tag}\n${PrimaryKey.value(payload)}` : undefined

/** Runs the handler of a message with an idempotency key, unless a response is remembered for that key. */
export const handleOnce = (process: KeyedProcess, envelope: Envelope, handle: () => KeyedResult): KeyedResult => {
  const { keyCaller, tag } = envelope.message
  const id = idOfKeyed(envelope)
  if (id === undefined) return afterPrecondition(process, envelope.message, handle)
  if (keyCaller === undefined) return handleForCaller(process, envelope, id, undefined, handle)
  return Effect.flatMap(Effect.exit(keyCaller as Effect.Effect<unknown>), (callerExit) => {
    if (callerExit._tag === "Success" && typeof callerExit.value === "string") {
      return handleForCaller(process, envelope, id, callerExit.value, handle)
    }
    const reason = callerExit._tag === "Success"
      ? `it gave a value of type ${typeof callerExit.value}, not a string`
      : describe(callerExit)
    const detail = `KeyPerCaller of "${tag}" names no caller, and the handler has not run: ${reason}. ` +
      "Let the message's middleware provide the services that it reads"
    process.warn(`A message to "${process.name}" of "${process.sworm}" has failed: ${detail}`, "caller of a key")
    return callError(process, "Crashed", detail)
  })
}

const OTHER_PAYLOAD = "its key was used before with another payload, so this call was not executed. " +
  "Repeat a call unchanged, and give each new call a new key"

const handleForCaller = (
  process: KeyedProcess,
  envelope: Envelope,
  id: string,
  caller: string | undefined,
  handle: () => KeyedResult
): KeyedResult => {
  const { message, payload } = envelope
  const { name } = process
  const fingerprintExit = message.needsSamePayload === true ? fingerprintOf(message, payload) : undefined
  if (fingerprintExit?._tag === "Failure") {
    return rejectMessage(process, envelope, notRun(name, "Encoding", describe(fingerprintExit)))
  }
  const origin = caller === undefined && fingerprintExit === undefined
    ? undefined
    : { caller, fingerprint: fingerprintExit?.value }
  const replayResponse = (rememberedResponses: ResponseCache | undefined): KeyedResult | undefined => {
    const nowMs = process.nowMs()
    if (origin !== undefined && rememberedResponses?.hasDifferentPayload(id, nowMs, origin) === true) {
      const error = notRun(name, "KeyReused", OTHER_PAYLOAD)
      return rejectMessage(process, envelope, error)
    }
    const answer = rememberedResponses?.get(id, nowMs, caller)
    return answer && decodeResponse(process, message, answer)
  }
  if (process.image.parts.answers?.running.has(scopedId(id, caller)) === true) {
    const detail = `"${message.tag}" is being handled, and waits for this call with the same key. Use another key`
    return rejectInTurn(envelope, notRun(process.name, "Reentrant", detail))
  }
  const responseInMemory = replayResponse(process.image.parts.answers)
  if (responseInMemory !== undefined) return responseInMemory
  const runFirstTime = (): KeyedResult =>
    afterPrecondition(process, message, () => handleFirstCallOfKey(process, envelope, id, origin, handle))
  const storedLookup = storedResponsesOf(process)?.find(id, caller)
  return storedLookup === undefined
    ? runFirstTime()
    : Effect.flatMap(storedLookup, (found) => replayResponse(found) ?? runFirstTime())
}

const handleFirstCallOfKey = (
  process: KeyedProcess,
  envelope: Envelope,
  id: string,
  origin: Origin | undefined,
  handle: () => KeyedResult
): KeyedResult => {
  const [{ message }, caller, rememberedResponses] = [envelope, origin?.caller, process.image.openResponses()]
  const callerScopedId = scopedId(id, caller)
  const isFull = rememberedResponses.isFull(process.nowMs(), process.owner.maxAnswerBytes)
  let overflowStore = isFull ? storedResponsesOf(process) : undefined
  if (isFull && overflowStore?.hasRoom !== true) {
    return rejectMessage(process, envelope, overloadedError(process, rememberedResponses))
  }
  envelope.turn?.whenHalfDone(() => {
    if (!rememberedResponses.running.has(callerScopedId)) return
    remember(process, rememberedResponses, id, [CALL_ERROR, HALF_DONE_DETAIL], origin)
    // The response that was just remembered is provisional. The final response has to replace it, so the final response
    // must go to memory too, and not to the store.
    overflowStore = undefined
  })
  const trackedHandler = Effect.suspend(() => {
    rememberedResponses.running.add(callerScopedId)
    return handle()
  })
  return Effect.onExit(trackedHandler, (exit) =>
    Effect.map(CurrentWriter, (turn) => {
      rememberedResponses.running.delete(callerScopedId)
      const response = encodeResponse(message, exit)
      // No response is remembered if the turn will be rolled back. That can happen even if the handler has finished
      // normally, for example after a send has found the outbox full.
      if (response === undefined || turn?.error !== undefined) return
      const answers = overflowStore === undefined ? rememberedResponses : new ResponseCache()
      remember(process, answers, id, response, origin)
      envelope.turn?.markResponseRemembered()
      if (turn?.isVoid !== true) overflowStore?.add(id, caller, answers)
    }))
}

/** Returns the fingerprint of a payload. The payload of a local call has not been encoded yet, so encoding may fail. */
const fingerprintOf = (message: Message, payload: unknown): Exit.Exit<string, unknown> => {
  const encoded = message.payload.encode(payload)
  if (encoded._tag === "Failure") return Exit.failCause(encoded.cause)
  try {
    return Exit.succeed(payloadFingerprint(encoded.value))
  } catch (error) {
    return Exit.fail(`payload of "${message.tag}": ${textOf(error)}`)
  }
}

/** Fails a message without running its handler. The rejection of a cast is logged, since no caller gets the error. */
const rejectMessage = (process: KeyedProcess, envelope: Envelope, error: CallError): KeyedResult => {
  const { expectsResponse, message } = envelope
  if (expectsResponse === false) {
    const text = `The cast "${message.tag}" to "${process.name}" of "${process.sworm}" was refused: ${error.detail}`
    process.warn(text, "cast with a key")
  }
  return rejectInTurn(envelope, error)
}

const unsendableResponse = (reason: string): PlainResponse => [
  CALL_ERROR,
  `it was executed before, and its answer can't be sent: ${reason}`
]

const remember = (
  process: KeyedProcess,
  rememberedResponses: ResponseCache,
  id: string,
  answer: PlainResponse,
  origin?: Origin
): void => {
  const add = (response: PlainResponse): void =>
    rememberedResponses.add(id, response, currentMoment(process), process.type.options.rememberKeysMs, origin)
  try {
    add(estimateBytes(answer[1]) > process.owner.maxAnswerBytes ? TOO_LARGE_RESPONSE : answer)
  } catch (error) {
    // A value that its schema accepts may still be impossible to encode, such as a cyclic object or a symbol.
    add(unsendableResponse(textOf(error)))
  }
  if (rememberedResponses.size === 1) process.onResponseRemembered()
}

const overloadedError = (
  { name, type: { options: { rememberKeysMs } } }: KeyedProcess,
  { bytes, size }: ResponseCache
): CallError => {
  const kilobytes = Math.ceil(bytes / 1024)
  const time = rememberKeysMs === RESPONSE_RETENTION_MS
    ? "ten minutes"
    : Duration.format(Duration.millis(rememberKeysMs))
  const detail =
    `it remembers ${size} answers to messages with a key (${kilobytes} KB), and has no room for more. Each ` +
    `is forgotten after ${time}. Use a SQL store, spread such calls over more processes, shorten rememberKeys, or leave out primaryKey ` +
    "where nobody repeats a call"
  return notRun(name, "Overloaded", detail)
}

const TOO_LARGE_RESPONSE: PlainResponse = [
  CALL_ERROR,
  "it was executed before, and its answer is too large to be remembered"
]

/**
 * Encodes the response to remember. Returns `undefined` if the handler has crashed, was interrupted, or has failed with
 * an undeclared `CallError`.
 */
const encodeResponse = ({ error, success }: Message, exit: Exit.Exit<unknown, unknown>): PlainResponse | undefined => {
  if (exit._tag === "Success") {
    const encoded = success.encode(exit.value)
    // A result that can't be encoded is remembered as an error, since the handler must not run again.
    return encoded._tag === "Success" ? [SUCCESS, encoded.value] : unsendableResponse(describe(encoded))
  }
  if (Cause.hasDies(exit.cause)) return undefined
  const reason = exit.cause.reasons.find(({ _tag }) => _tag === "Fail")
  if (reason?._tag !== "Fail") return undefined
  const encoded = error.encode(reason.error)
  if (encoded._tag === "Success") return [FAILURE, encoded.value]
  // A declared error may fail a check of its schema. Its turn still commits, so a response has to be remembered.
  return reason.error instanceof CallError ? undefined : unsendableResponse(describe(encoded))
}

const decodeResponse = (
  process: KeyedProcess,
  message: Message,
  [kind, value]: PlainResponse
): Exit.Exit<unknown, unknown> => {
  if (kind === CALL_ERROR) {
    return callError(process, value === HALF_DONE_DETAIL ? "OutcomeUnknown" : "Encoding", String(value))
  }
  const decoded = (kind === SUCCESS ? message.success : message.error).decode(value)
  if (decoded._tag === "Failure") return callError(process, "Encoding", describe(decoded))
  return kind === SUCCESS ? decoded : Exit.fail(decoded.value)
}

// ---- expiry
//
// Expired responses are deleted periodically, since a process may get no further messages.

const EXPIRY_CHECK_MS = 60_000

/** Returns a function that adds a process to the periodic expiry of its responses. */
export const makeResponseExpiry = (fork: (effect: Effect.Effect<void>) => void): (process: KeyedProcess) => void => {
  const processes = new Set<KeyedProcess>()
  const poll = polling(EXPIRY_CHECK_MS, () => processes.size > 0, () => {
    for (const process of processes) {
      if (process.status === "closed" || !expireResponses(process)) processes.delete(process)
    }
  })
  return (process) => {
    processes.add(process)
    poll(fork)
  }
}

// ---- responses in the store
//
// A store with transactions holds the responses for which a process has no room in memory. They are entries of expiring
// collections, one collection for each period of `rememberKeys`. While such entries exist, each new key costs a read,
// which also looks up the keys of the queued messages.

/** The maximum number of queued messages whose keys are looked up in one read. */
const READ_AHEAD_MESSAGES = 128
const MAX_KEY_LENGTH = 200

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

const storedResponsesOf = (process: ProcessBase): StoredResponses | undefined => {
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
      const queuedIds = process.queued.slice(0, READ_AHEAD_MESSAGES).flatMap((envelope) => idOfKeyed(envelope) ?? [])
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
      const collection = expiringAt(Math.ceil((Math.floor(process.wallMs() / rememberKeysMs) + 2) * rememberKeysMs))
      for (const key of entryKeysOf(id, caller)) {
        missingKeysByProcess.get(process)?.keys.delete(key)
        entries.append(collection, key, answer.encode())
      }
    }
  }
}
