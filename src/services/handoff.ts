/** Implements the `Handoff` service: moves on request, and maintenance commands for nodes. */
import { Effect, Option, Schedule, Stream } from "effect"
import type { DrainOptions, DrainProgress, Handoff } from "../Handoff.ts"
import { type BodyOf, Method, type ReplyOf } from "../messaging/requests/table.ts"
import { QUICK_REQUEST_TIMEOUT_MS, RETRY, retrying, tryAgain } from "../node/retries.ts"
import { inRequestSpan } from "../process/load/tracing.ts"
import { HandoffError, NotRegistered, type ProcessRef, Unavailable } from "../SwormError.ts"
import * as Known from "../util/options/knownOptions.ts"
import { checkedOptions } from "../util/options/checks.ts"
import { millisOfOption } from "../util/time/durations.ts"
import type { EngineParts } from "./engine.ts"

/** The interval between progress events during a drain. */
const PROGRESS_MS = 200
const MAX_DEADLINE_MS = 86_400_000
/** The retry interval for a process that another operation has locked. */
const BUSY_RETRY_MS = 20

export const handoffOf = (engine: EngineParts): Handoff => {
  const { moves, requests } = engine.core.parts
  requests.answer(
    Method.move,
    ({ name, sworm, target }) =>
      Effect.match(moveLocalProcess(engine, sworm, name, target), {
        onFailure: (error): ReplyOf<typeof Method.move> =>
          error._tag === "HandoffError"
            ? { ok: false, detail: error.detail, reason: error.reason }
            : { ok: false, detail: error.message, reason: "NotRunning" },
        onSuccess: ({ epoch }) => ({ ok: true as const, epoch })
      })
  )
  requests.answer(Method.control, ({ command, deadlineMs }) => executeCommand(engine, command, deadlineMs))
  return {
    move: (sworm, name, node) => inRequestSpan("move", { sworm, name }, moveWhenUnlocked(engine, sworm, name, node)),
    moves: moves.stream,
    finishWork: (wait) => engine.core.parts.closingSworms.finish(wait),
    cordon: (node) => sendCommand(engine, node, "cordon"),
    uncordon: (node) => sendCommand(engine, node, "uncordon"),
    drain: (options) => drain(engine, checkedOptions("drain", Known.drain, options)),
    pause: (node) => sendCommand(engine, node, "pause"),
    resume: (node) => sendCommand(engine, node, "resume")
  }
}

// ---- moves
const moveLocalProcess = (
  { core, manualMoves, mover }: EngineParts,
  sworm: string,
  name: string,
  target: string
): Effect.Effect<ProcessRef, HandoffError | NotRegistered> => {
  const { directory, node, processes } = core.parts
  const process = processes.get(sworm, name)
  const ref = directory.ref(sworm, name)
  // A process that is on the target already stays there, just as if it had been moved.
  if (target === node.id && ref?.node === target) {
    if (process !== undefined) manualMoves.add(process)
    return Effect.succeed(ref)
  }
  return process === undefined ? Effect.fail(new NotRegistered({ sworm, name })) : mover.move(process, target, "manual")
}

/**
 * Moves a process, and retries while another operation locks it. A process can therefore be moved again immediately
 * after a move.
 */
const moveWhenUnlocked = Effect.fnUntraced(
  function* (engine: EngineParts, sworm: string, name: string, target: string) {
    const { nowMs, options } = engine.core.parts
    const retryUntilMs = nowMs() + options.handoffTimeoutMs
    return yield* Effect.retry(move(engine, sworm, name, target), {
      schedule: Schedule.spaced(BUSY_RETRY_MS),
      while: (error) => error._tag === "HandoffError" && error.reason === "Busy" && nowMs() < retryUntilMs
    })
  }
)

const move = Effect.fnUntraced(function* (
  engine: EngineParts,
  sworm: string,
  name: string,
  target: string
): Effect.fn.Return<ProcessRef, NotRegistered | HandoffError | Unavailable> {
  const { directory, members, node, options, requests } = engine.core.parts
  const cachedRef = directory.ref(sworm, name)
  // If the local registry places the process on another node, a lookup confirms that location, since the registry may
  // lag behind an earlier move.
  const ref = cachedRef?.node === node.id
    ? cachedRef
    : Option.getOrUndefined((yield* engine.lookups.lookup(sworm, name)).ref)
  if (ref === undefined) return yield* Effect.fail(new NotRegistered({ sworm, name }))
  if (ref.node === node.id) return yield* moveLocalProcess(engine, sworm, ref.name, target)
  const operation = `move "${name}"`
  const request = requests.ask(ref.node, Method.move, { sworm, name: ref.name, target }, 2 * options.handoffTimeoutMs)
  return yield* retrying(engine.core, operation, 3 * options.handoffTimeoutMs, () =>
    Effect.matchEffect(request, {
      onFailure: ({ detail }) => Effect.fail(new Unavailable({ operation, detail })),
      onSuccess: (reply): Effect.Effect<ProcessRef | typeof RETRY, HandoffError> => {
        if (reply.ok) return Effect.succeed({ ...ref, node: target, epoch: reply.epoch })
        const { detail, reason } = reply
        // The request is retried if the target is a member that the process's node doesn't know yet, because the target
        // has just joined.
        const isTargetNew = reason === "UnknownNode" && members.view().present.some(({ id }) => id === target)
        return isTargetNew ? tryAgain : Effect.fail(new HandoffError({ name, node: target, reason, detail }))
      }
    }))
})

// ---- commands

type Command = BodyOf<typeof Method.control>["command"]

/** Executes a maintenance command from this node or from another node. A `deadlineMs` of 0 selects the default. */
const executeCommand = (
  { budget, core, draining, rebalancer }: EngineParts,
  command: Command,
  deadlineMs: number
): Effect.Effect<DrainProgress | undefined> =>
  Effect.suspend(() => {
    const { members, options } = core.parts
    switch (command) {
      case "cordon":
      case "uncordon": {
        const cordoned = command === "cordon"
        if (!cordoned) draining.cancel()
        if ((members.self().cordoned === true) !== cordoned) members.announce({ cordoned })
        return Effect.undefined
      }
      case "pause":
      case "resume":
        budget.isPaused = command === "pause"
        rebalancer.recheckAll()
        return Effect.undefined
      case "drain":
        draining.begin(deadlineMs === 0 ? options.shutdownTimeoutMs : deadlineMs)
        return draining.progress(0)
      case "drained":
        return draining.progress(PROGRESS_MS)
    }
  })

const requestCommand = (
  engine: EngineParts,
  node: string | undefined,
  command: Command,
  deadlineMs = 0
): Effect.Effect<DrainProgress | undefined, Unavailable> => {
  const { node: self, requests } = engine.core.parts
  if (node === undefined || node === self.id) return executeCommand(engine, command, deadlineMs)
  const operation = `${command === "drained" ? "drain" : command} "${node}"`
  return Effect.mapError(
    requests.ask(node, Method.control, { command, deadlineMs }, QUICK_REQUEST_TIMEOUT_MS),
    ({ detail }) => new Unavailable({ operation, detail })
  )
}

const sendCommand = (
  engine: EngineParts,
  node: string | undefined,
  command: Command
): Effect.Effect<void, Unavailable> => Effect.asVoid(requestCommand(engine, node, command))

const drain = (
  engine: EngineParts,
  { deadline, node }: DrainOptions = {}
): Stream.Stream<DrainProgress, Unavailable> => {
  const millis = deadline === undefined ? 0 : millisOfOption("deadline", deadline)
  const deadlineMs = deadline === undefined ? 0 : Math.ceil(Math.min(MAX_DEADLINE_MS, Math.max(1, millis)))
  return Stream.paginate<Command, DrainProgress, Unavailable>(
    "drain",
    (command) =>
      Effect.flatMap(requestCommand(engine, node, command, deadlineMs), (progress) => {
        if (progress === undefined) {
          const detail = "it has restarted, and knows nothing of this drain"
          return Effect.fail(new Unavailable({ operation: `drain "${node}"`, detail }))
        }
        const nextCommand: Option.Option<Command> = progress.isFinal ? Option.none() : Option.some("drained")
        return Effect.succeed([[progress], nextCommand] as const)
      })
  )
}
