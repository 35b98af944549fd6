/** The Handoff service: moves on command, and maintenance commands for nodes. */
import { Duration, Effect, Option, Schedule, Stream } from "effect"
import type { DrainOptions, DrainProgress, Handoff } from "../Handoff.ts"
import { HandoffError, NotRegistered, type ProcessRef, Unavailable } from "../SwormError.ts"
import { AGAIN, again, ASK_TIMEOUT_MS, retrying } from "../node/attempts.ts"
import type { EngineParts } from "./engine.ts"
import { asking } from "../process/tracing.ts"
import { type BodyOf, Method, type ReplyOf } from "../messaging/requests/table.ts"
import * as Known from "../util/knownOptions.ts"
import { reportOptions } from "../util/mistakes.ts"

/** Interval of progress events during a drain. */
const PROGRESS_MS = 200
const MAX_DEADLINE_MS = 86_400_000
/** Retry interval for a process that is locked by another operation. */
const TURN_MS = 20

export const handoffOf = (engine: EngineParts): Handoff => {
  const { moves, requests } = engine.core.parts
  requests.answer(Method.move, ({ name, sworm, target }) =>
    Effect.match(moveHere(engine, sworm, name, target), {
      onFailure: (error): ReplyOf<typeof Method.move> =>
        error._tag === "HandoffError"
          ? { ok: false, detail: error.detail, reason: error.reason }
          : { ok: false, detail: error.message, reason: "NotRunning" },
      onSuccess: ({ epoch }) => ({ ok: true as const, epoch })
    }))
  requests.answer(Method.control, ({ command, deadlineMs }) => obey(engine, command, deadlineMs))
  return {
    move: (sworm, name, node) => asking("move", { sworm, name }, moveInTurn(engine, sworm, name, node)),
    moves: moves.stream,
    finishWork: (wait) => engine.core.parts.closingSworms.finish(wait),
    cordon: (node) => tell(engine, node, "cordon"),
    uncordon: (node) => tell(engine, node, "uncordon"),
    drain: (options) => drain(engine, reportOptions("drain", Known.drain, options)),
    pause: (node) => tell(engine, node, "pause"),
    resume: (node) => tell(engine, node, "resume")
  }
}

// ---- moves
const moveHere = (
  { core, mover }: EngineParts,
  sworm: string,
  name: string,
  target: string
): Effect.Effect<ProcessRef, HandoffError | NotRegistered> => {
  const process = core.parts.processes.get(sworm, name)
  return process === undefined ? Effect.fail(new NotRegistered({ sworm, name })) : mover.move(process, target)
}

/** Moves a process, after any operation under way: one that was just moved may be moved on at once. */
const moveInTurn = Effect.fnUntraced(function* (engine: EngineParts, sworm: string, name: string, target: string) {
  const { nowMs, options } = engine.core.parts
  const untilMs = nowMs() + options.handoffTimeoutMs
  return yield* Effect.retry(move(engine, sworm, name, target), {
    schedule: Schedule.spaced(TURN_MS),
    while: (error) => error._tag === "HandoffError" && error.reason === "Busy" && nowMs() < untilMs
  })
})

const move = Effect.fnUntraced(function* (
  engine: EngineParts,
  sworm: string,
  name: string,
  target: string
): Effect.fn.Return<ProcessRef, NotRegistered | HandoffError | Unavailable> {
  const { directory, members, node, options, requests } = engine.core.parts
  const known = directory.ref(sworm, name)
  // The local registry may lag behind an earlier move, so another node has to confirm that it is the host.
  const ref = known?.node === node.id ? known : Option.getOrUndefined((yield* engine.lookups.lookup(sworm, name)).ref)
  if (ref === undefined) return yield* Effect.fail(new NotRegistered({ sworm, name }))
  if (ref.node === target) return ref
  if (ref.node === node.id) return yield* moveHere(engine, sworm, ref.name, target)
  const operation = `move "${name}"`
  const ask = requests.ask(ref.node, Method.move, { sworm, name: ref.name, target }, 2 * options.handoffTimeoutMs)
  return yield* retrying(engine.core, operation, 3 * options.handoffTimeoutMs, () =>
    Effect.matchEffect(ask, {
      onFailure: ({ detail }) => Effect.fail(new Unavailable({ operation, detail })),
      onSuccess: (reply): Effect.Effect<ProcessRef | typeof AGAIN, HandoffError> => {
        if (reply.ok) return Effect.succeed({ ...ref, node: target, epoch: reply.epoch })
        const { detail, reason } = reply
        // the holder may not know yet of a node that has just joined
        const isNew = reason === "UnknownNode" && members.view().present.some(({ id }) => id === target)
        return isNew ? again : Effect.fail(new HandoffError({ name, node: target, reason, detail }))
      }
    }))
})

// ---- commands

type Command = BodyOf<typeof Method.control>["command"]

/** Executes a maintenance command of its own program or of another node. 0 stands for the default deadline. */
const obey = (
  { budget, core, draining, redistribution }: EngineParts,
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
        redistribution.look()
        return Effect.undefined
      case "drain":
        draining.begin(deadlineMs === 0 ? options.shutdownTimeoutMs : deadlineMs)
        return draining.progress(0)
      case "drained":
        return draining.progress(PROGRESS_MS)
    }
  })

const told = (
  engine: EngineParts,
  node: string | undefined,
  command: Command,
  deadlineMs = 0
): Effect.Effect<DrainProgress | undefined, Unavailable> => {
  const { node: self, requests } = engine.core.parts
  if (node === undefined || node === self.id) return obey(engine, command, deadlineMs)
  const operation = `${command === "drained" ? "drain" : command} "${node}"`
  return Effect.mapError(
    requests.ask(node, Method.control, { command, deadlineMs }, ASK_TIMEOUT_MS),
    ({ detail }) => new Unavailable({ operation, detail })
  )
}

const tell = (engine: EngineParts, node: string | undefined, command: Command): Effect.Effect<void, Unavailable> =>
  Effect.asVoid(told(engine, node, command))

const drain = (
  engine: EngineParts,
  { deadline, node }: DrainOptions = {}
): Stream.Stream<DrainProgress, Unavailable> => {
  const millis = deadline === undefined ? 0 : Duration.toMillis(Duration.fromInputUnsafe(deadline))
  const deadlineMs = deadline === undefined ? 0 : Math.ceil(Math.min(MAX_DEADLINE_MS, Math.max(1, millis)))
  return Stream.paginate<Command, DrainProgress, Unavailable>(
    "drain",
    (command) =>
      Effect.flatMap(told(engine, node, command, deadlineMs), (progress) => {
        if (progress === undefined) {
          const detail = "it has restarted, and knows nothing of this drain"
          return Effect.fail(new Unavailable({ operation: `drain "${node}"`, detail }))
        }
        const next: Option.Option<Command> = progress.isFinal ? Option.none() : Option.some("drained")
        return Effect.succeed([[progress], next] as const)
      })
  )
}
