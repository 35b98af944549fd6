/**
 * Messages to all members of a group. Members that run get theirs at once. With durable names the others are listed and
 * woken, a bounded number at a time, and each gets its message when it runs: no deadline counts before that.
 */
import { Clock, Effect, Metric } from "effect"
import type { Registry, StoredNames, WakeOutcome } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"
import { steadyMs } from "../../util/clocks.ts"
import { warn } from "../../util/log.ts"
import { dropped } from "./droppedCasts.ts"
import type { MulticallResult } from "../../SwormClient.ts"
import { CurrentProcess, isInHook } from "../../process/currentProcess.ts"
import { asMayHaveRun } from "../../util/mayHaveRun.ts"

/** Members that can't be woken are tried again until none has been woken for this long. */
const PATIENCE_MS = 30_000
const RETRY_MS = 500
/** Number of sleeping members that `init` or a hook looks up at once. */
const HOOK_CASTS = 32
/** Number of names in a log line. */
const MAX_NAMED = 5

export interface AddressedGroup {
  readonly registry: Registry
  /** Set if the names of the sworm are durable. */
  readonly stored: StoredNames | undefined
  readonly sworm: string
  readonly group: string
}

/** Sends the message to one member. */
type ToMember<A = unknown, E = unknown> = (name: string) => Effect.Effect<A, E>

/** Lists the members besides those that ran. If that fails, these have still got the message. */
const othersOf = (
  { group, sworm }: AddressedGroup,
  stored: StoredNames,
  running: ReadonlyArray<ProcessRef>
): Effect.Effect<ReadonlyArray<string>> => {
  const known = new Set(running.map(({ name }) => name))
  return Effect.matchEffect(stored.members(sworm, group), {
    onSuccess: (names) => Effect.succeed(names.filter((name) => !known.has(name))),
    onFailure: ({ message }) =>
      // their number is unknown, so the message counts once
      Effect.as(drop(1, `Sleeping members of "${group}" of "${sworm}" get no message: ${message}`), [])
  })
}

const drop = (count: number, text: string): Effect.Effect<void> =>
  Effect.andThen(Metric.update(dropped, count), warn(text))

/** Casts to each member; returns how many casts were sent. */
export const publish = <E>(to: AddressedGroup, cast: ToMember<boolean, E>): Effect.Effect<number, E> =>
  Effect.flatMap(to.registry.members(to.sworm, to.group), (running) => {
    const { stored } = to
    let sent = 0
    const send = (name: string) => Effect.map(cast(name), (isSent) => void (isSent && sent++))
    // one unreachable member must not keep the message from the others
    const toRunning = Effect.forEach(running, ({ name }) => send(name), { concurrency: "unbounded", discard: true })
    const toAll = stored === undefined
      ? toRunning
      : Effect.all([toRunning, publishToSleeping(to, stored, running, send)], { concurrency: 2, discard: true })
    // If one cast is refused, other members may still have the message.
    return Effect.mapBoth(toAll, { onSuccess: () => sent, onFailure: asMayHaveRun })
  })

const publishToSleeping = <E>(
  to: AddressedGroup,
  stored: StoredNames,
  running: ReadonlyArray<ProcessRef>,
  send: ToMember<void, E>
): Effect.Effect<void, E> =>
  Effect.gen(function* () {
    const { group, sworm } = to
    const nowMs = steadyMs(yield* Clock.Clock)
    const interrupted = `Sleeping members of "${group}" of "${sworm}" get no message: publish was interrupted`
    const left = new Set(yield* Effect.onInterrupt(othersOf(to, stored, running), () => drop(1, interrupted)))
    // The start of a member may be waiting for this hook. A cast wakes its name, too, and avoids that deadlock.
    if (isInHook(yield* CurrentProcess)) {
      return yield* Effect.forEach(left, send, { concurrency: HOOK_CASTS, discard: true })
    }
    /** Members that are not tried again, with the reason. */
    const hopeless = new Map<string, string>()
    let why = ""
    let wokenMs = nowMs()
    const onOutcome = (name: string, outcome: WakeOutcome): Effect.Effect<void, E> => {
      if (outcome._tag === "Failed") {
        why = outcome.why
        if (outcome.isLasting && left.delete(name)) {
          hopeless.set(name, why)
        }
        return Effect.void
      }
      wokenMs = nowMs()
      const done = Effect.sync(() => void left.delete(name))
      return outcome._tag === "Running" ? Effect.andThen(send(name), done) : done
    }
    const rounds = Effect.gen(function* () {
      for (let isRetry = false; left.size > 0; isRetry = true) {
        if (isRetry) yield* Effect.sleep(RETRY_MS)
        yield* stored.wakeEach(sworm, [...left], onOutcome, isRetry)
        if (isRetry && nowMs() - wokenMs >= PATIENCE_MS) return
      }
    })
    const report = (names: ReadonlyArray<string>, reason: string): Effect.Effect<void> => {
      if (names.length === 0) return Effect.void
      const some = names.slice(0, MAX_NAMED).map((name) => `"${name}"`).join(", ")
      const all = names.length > MAX_NAMED ? `${some}, ...` : some
      return drop(
        names.length,
        `A message to "${group}" of "${sworm}" is dropped for ${names.length} of its members (${all}): ${reason}`
      )
    }
    yield* Effect.onExit(rounds, (exit) =>
      Effect.andThen(
        report([...hopeless.keys()], hopeless.values().next().value ?? ""),
        report([...left], exit._tag === "Success" ? why : "publish has failed, or was interrupted")
      ))
  })

type MemberResult = MulticallResult<unknown, unknown>

/** Calls each member. One that could not be woken is called as well: its call tries again, and fails with the reason. */
export const multicall = (to: AddressedGroup, call: ToMember): Effect.Effect<ReadonlyArray<MemberResult>> =>
  Effect.flatMap(to.registry.members(to.sworm, to.group), (running) => {
    const { stored, sworm } = to
    const resultOf = (ref: ProcessRef) => Effect.map(Effect.exit(call(ref.name)), (exit) => ({ ref, exit }))
    const ofRunning = Effect.forEach(running, resultOf, { concurrency: "unbounded" })
    if (stored === undefined) return ofRunning
    const ofOthers = Effect.flatMap(othersOf(to, stored, running), (names) => {
      const results = new Map<string, MemberResult>()
      const callOne = (name: string) =>
        // no node ran it when the call was made
        Effect.map(resultOf({ sworm, name, node: "", epoch: 0 }), (result) => void results.set(name, result))
      return Effect.map(stored.wakeEach(sworm, names, callOne), () => names.map((name) => results.get(name)!))
    })
    return Effect.map(Effect.all([ofRunning, ofOthers], { concurrency: 2 }), (both) => both.flat())
  })
