/**
 * Runs each message with an idempotency key (the `primaryKey` of an Rpc) once. A retry gets the first response.
 *
 * - The check runs inside the middleware, so that a rejected message neither reads nor records a response.
 * - With `Process.KeyPerCaller` each caller has its own keys. A response has the fingerprints of its payload, and
 *   the key is rejected with any other, unless `Process.SamePayload` is `false`.
 * - A response is remembered if the handler has succeeded or failed. A crash or an interruption rolls the turn back
 *   (`processImage.ts`), and the next message with the key runs the handler again. So does the message after a `CallError`,
 *   if the turn has had no effect that a second run could double (`unrepeatableCalls.ts`).
 * - Responses are part of the image: they are in the same snapshots as the state, move with the state, and are rolled
 *   back with it after a crash.
 * - A process that stops leaves its keys without their responses (`protocol/rules/spentKeys.ts`).
 */
import { Duration, Effect, Exit } from "effect"
import {
  currentMoment,
  type Origin,
  type PlainResponse,
  RESPONSE_RETENTION_MS,
  ResponseCache,
  scopedId
} from "../../protocol/rules/responseCache.ts"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import type { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import type { OwnerOf } from "../owner.ts"
import type { ProcessBase } from "../processBase.ts"
import { CurrentWriter } from "../state/processImage.ts"
import { alreadyExecuted, fingerprintsOfCall, hashesOfCall, keyedIdOf, whyKeyIsUnusable } from "./callIdentity.ts"
import { callError, type Envelope, rejectInTurn } from "./envelope.ts"
import { afterPrecondition } from "./middleware.ts"
import { notRun } from "./notRunErrors.ts"
import { storedResponsesOf } from "./overflowResponses.ts"
import {
  decodeResponse,
  encodeResponse,
  HALF_DONE_RESPONSE,
  TOO_LARGE_RESPONSE,
  unsendableResponse
} from "./rememberedResponses.ts"
import { asRemembered } from "./repeatableErrors.ts"

type KeyedResult = Effect.Effect<unknown, unknown>

/** A process that remembers the responses to messages with an idempotency key. */
export interface KeyedProcess extends ProcessBase {
  /** The node limits the total size of the responses, since a move transfers them in one request with the state. */
  readonly owner: Pick<OwnerOf<never>, "maxAnswerBytes" | "spentKeysOf">
  readonly self: object
}

/** Deletes the expired responses of a process, and returns whether any responses remain. */
export const expireResponses = (process: KeyedProcess): boolean => {
  const rememberedResponses = process.image.parts.answers
  rememberedResponses?.expire(process.nowMs())
  return rememberedResponses !== undefined && rememberedResponses.size > 0
}

/** Runs the handler of a message with an idempotency key, unless a response is remembered for that key. */
export const handleOnce = (process: KeyedProcess, envelope: Envelope, handle: () => KeyedResult): KeyedResult => {
  const { keyCaller, tag } = envelope.message
  const id = keyedIdOf(envelope)
  if (id === undefined) return afterPrecondition(process, envelope.message, handle)
  const whyUnusable = whyKeyIsUnusable(tag, id)
  if (whyUnusable !== undefined) return rejectMessage(process, envelope, notRun(process.name, "Encoding", whyUnusable))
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
  const { message } = envelope
  const { name, type: { options } } = process
  const fingerprintExit = message.needsSamePayload === true ? fingerprintsOfCall(envelope) : undefined
  if (fingerprintExit?._tag === "Failure") {
    return rejectMessage(process, envelope, notRun(name, "Encoding", describe(fingerprintExit)))
  }
  const fingerprints = fingerprintExit?.value
  const origin = (caller ?? fingerprints) === undefined
    ? undefined
    : { caller, fingerprint: fingerprints?.stored.join(" ") }
  const replayResponse = (rememberedResponses: ResponseCache | undefined): KeyedResult | undefined => {
    const [nowMs, earlierMs] = [process.nowMs(), options.rememberKeysMs - options.sharedKeysMs]
    const first = rememberedResponses?.fingerprintsOf(id, nowMs, caller, earlierMs)
    if (first !== undefined && fingerprints?.all().some((fingerprint) => first.includes(fingerprint)) === false) {
      return rejectMessage(process, envelope, notRun(name, "KeyReused", OTHER_PAYLOAD))
    }
    const answer = rememberedResponses?.get(id, nowMs, caller, earlierMs)
    return answer && Exit.mapError(decodeResponse(process, message, answer), asRemembered)
  }
  if (process.image.parts.answers?.running.has(scopedId(id, caller)) === true) {
    const detail = `"${message.tag}" is being handled, and waits for this call with the same key. Use another key`
    return rejectInTurn(envelope, notRun(process.name, "Reentrant", detail))
  }
  const responseInMemory = replayResponse(process.image.parts.answers)
  if (responseInMemory !== undefined) return responseInMemory
  const runFirstTime = (): KeyedResult =>
    unlessSpent(
      process,
      envelope,
      () => hashesOfCall(envelope, scopedId(id, caller)),
      () => afterPrecondition(process, message, () => handleFirstCallOfKey(process, envelope, id, origin, handle))
    )
  const storedLookup = storedResponsesOf(process)?.find(id, caller)
  return storedLookup === undefined
    ? runFirstTime()
    : Effect.flatMap(storedLookup, (found) => replayResponse(found) ?? runFirstTime())
}

/** Fails a call that an earlier process with this name has executed. Most names have no spent keys, and need no hashes. */
const unlessSpent = (
  process: KeyedProcess,
  envelope: Envelope,
  hashes: () => ReadonlyArray<string>,
  handle: () => KeyedResult
): KeyedResult => {
  const { image: { parts: { answers } }, name, owner, spec, sworm } = process
  const reject = (): KeyedResult => {
    envelope.isSpent = true
    return Exit.fail(alreadyExecuted(name))
  }
  if (spec.restart === "permanent" && hashes().some((hash) => answers?.hasSpent(hash, process.nowMs()))) return reject()
  const lookup = owner.spentKeysOf?.(sworm, name)
  if (lookup === undefined || (isSuccessExit(lookup) && lookup.value === undefined)) return handle()
  return Effect.matchEffect(Effect.flatMap(lookup, (lookUp) => lookUp?.(hashes()) ?? Exit.succeed(false)), {
    onFailure: (detail) => rejectMessage(process, envelope, notRun(name, "StoreUnavailable", detail)),
    onSuccess: (isSpent) => isSpent ? reject() : handle()
  })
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
    remember(process, rememberedResponses, id, HALF_DONE_RESPONSE, origin)
    // The response that was just remembered is provisional. The final response has to replace it, so the final response
    // must go to memory too, and not to the store.
    overflowStore = undefined
  })
  const trackedHandler = Effect.suspend(() => {
    rememberedResponses.running.add(callerScopedId)
    envelope.turn?.countUnrepeatableCalls(0)
    return handle()
  })
  const hadEffect = (): boolean => envelope.turn?.unrepeatableCalls !== 0 || process.image.isChangedBy(envelope.turn)
  let isRemembered = false
  const rememberingHandler = Effect.onExit(trackedHandler, (exit) =>
    Effect.map(CurrentWriter, (turn) => {
      rememberedResponses.running.delete(callerScopedId)
      const response = encodeResponse(message, exit, hadEffect)
      // No response is remembered if the turn will be rolled back. That can happen even if the handler has finished
      // normally, for example after a send has found the outbox full.
      if (response === undefined || turn?.error !== undefined) return
      isRemembered = true
      const answers = overflowStore === undefined ? rememberedResponses : new ResponseCache()
      remember(process, answers, id, response, origin)
      envelope.turn?.markResponseRemembered()
      if (turn?.isVoid !== true) overflowStore?.add(id, caller, answers)
    }))
  return Effect.mapError(rememberingHandler, (error) => isRemembered ? asRemembered(error) : error)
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
