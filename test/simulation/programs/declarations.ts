/** The process type and the sworm of a generated program, in the version that a node runs. */
import { Context, Cron, Effect, Layer, Schedule, Schema } from "effect"
import { ClusterSchema } from "effect/cluster"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Collection, Index, Placement, Process, Sends, Sworm, SwormError, Versions, View } from "@sworm/sworm"
import { type FaultKind, hasOperation, hasQuorum, leaseOf, type Program, QUORUM } from "./program.ts"

/** The deploys whose changes the code of a node has. */
export type Release = ReadonlyArray<FaultKind>

const State = Schema.Struct({ life: Schema.Int, marks: Schema.Array(Schema.Int), version: Schema.Int })
const Shown = Schema.Struct({ ...State.fields, by: Schema.Int })

export class Declined extends Schema.TaggedError<Declined>()("Declined", { shown: Shown }) {}

export class Guard extends RpcMiddleware.Service<Guard>()("Guard") {}

/** Only the layers of process code have this service. */
export class LayerService extends Context.Service<LayerService, true>()("LayerService") {}

/** Only the code that makes a request has this service. */
export class CallerService extends Context.Service<CallerService, true>()("CallerService") {}

/** A message has only the id of the step that has sent it. The handler finds its script in the history. */
const message = { payload: { step: Schema.Int }, success: Shown, error: Declined }

const protocol = [
  Rpc.make("call", message),
  Rpc.make("cast", message),
  Rpc.make("timer", { ...message, error: Schema.Union([Declined, SwormError.CallError]) }),
  Rpc.make("send", message),
  Rpc.make("uninterruptibleCall", message).annotate(ClusterSchema.Uninterruptible, true),
  Rpc.make("guardedCall", message).middleware(Guard),
  Rpc.make("keyedCall", {
    ...message,
    payload: { step: Schema.Int, key: Schema.Int },
    primaryKey: ({ key }) => `${key}`
  }).annotate(Process.SamePayload, false),
  Rpc.make("read", message).annotate(Process.Reads, true),
  Rpc.make("stream", { ...message, stream: true })
] as const

const PLACEMENTS = {
  quorum: Placement.quorum(QUORUM),
  keepMajority: Placement.keepMajority(),
  keepOldest: Placement.keepOldest(),
  downAll: Placement.downAll(),
  leastLoaded: Placement.leastLoaded,
  firstNode: Placement.allow(["a"])
}

/**
 * Returns the option `snapshot` as a user would write it. A program always states how its processes take snapshots, whereas
 * a user omits the option wherever the default has the same meaning.
 */
const snapshotOption = ({ durable, options: { handoff, snapshot } }: Program): Process.ProcessOptions["snapshot"] => {
  if (durable || handoff === false) return snapshot
  return snapshot?.groupCommit === true ? undefined : snapshot ?? false
}

export const declare = (program: Program, release: Release) => {
  const { durable, options } = program
  const { handoff, idleTimeout, mailboxCapacity, restart, restartLimit, shutdownTimeout, startTimeout } = options
  const optionsOn = (level: typeof options.setOn) =>
    level === options.setOn
      ? { handoff, idleTimeout, mailboxCapacity, restart, restartLimit, shutdownTimeout, startTimeout }
      : {}
  // A registration can't set these options.
  const ofTypeOrSworm = {
    backoff: options.backoff === undefined ? undefined : Schedule.spaced(options.backoff),
    reentrant: options.reentrant,
    snapshot: snapshotOption(program)
  }
  const placement = options.placement && PLACEMENTS[options.placement]
  const version = release.includes("deployVersion") ? 2 : 1

  const Actor = Process.make("Actor", {
    state: State,
    versions: version === 1
      ? undefined
      : Versions.from(State).to(State, (state) => ({ ...state, version: state.version + 1 })),
    protocol,
    rememberKeys: options.rememberKeys,
    ...options.setOn !== "sworm" && ofTypeOrSworm,
    ...optionsOn(undefined)
  })
  const view = View.of(Actor, "view", State, (state) => state)
  const entries = program.durable ? Collection.of(Actor, "entries", Schema.Int, { keys: "integer" }) : undefined
  const index = options.index || release.includes("deployIndex")
    ? Index.of(Actor, "index", ({ life, marks }) => [life, marks.length, marks.at(-1) ?? 0] as const)
    : undefined

  class Actors extends Sworm.Service<Actors>()("Actors", {
    processes: [Actor],
    durable,
    key: Schema.String,
    metadata: Schema.UndefinedOr(Schema.Int),
    placement: options.keepAll && !hasQuorum(program) ? Placement.keepAll(placement) : placement,
    redistribution: options.redistribution,
    maxChildren: options.maxChildren,
    maxResident: options.maxResident,
    ...options.setOn === "sworm" && ofTypeOrSworm,
    ...optionsOn("sworm")
  }) {}

  const Helper = Process.make("Helper", { protocol: [Rpc.make("relay", message)] })
  class Helpers extends Sworm.Service<Helpers>()("Helpers", { processes: [Helper], durable }) {}

  const Sender = Sends.from(Actor, hasOperation(program, "send") ? [Actor] : [])
  const registrationOf = (name: string) => ({
    ...optionsOn("registration"),
    lease: leaseOf(program, name),
    metadata: 0
  })
  return { Actor, Actors, Helper, Helpers, Sender, entries, index, registrationOf, version, view }
}

export type Declarations = ReturnType<typeof declare>
export type ActorsClient = Declarations["Actors"]["Service"]
export type ActorSelf = Sworm.SelfOf<Declarations["Sender"]>

export const JOBS: ReadonlyArray<string> = ["backup", "report", "cleanup"]

/**
 * Cron jobs as the manual's recipe makes them: each node registers the jobs when it starts, and `init` sets the schedule. The first
 * schedule is never due during a program, and the deployed one is due every minute.
 */
export const layerCronJobs = (
  release: Release,
  onRun: (name: string) => void
): Layer.Layer<never, never, Sworm.Backend> => {
  const schedule = Cron.parseUnsafe(release.includes("deploySchedule") ? "* * * * *" : "0 0 29 2 *")
  const Job = Process.make("Job", { protocol: [Rpc.make("Run")], idleTimeout: 100 })
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: true }) {}
  const JobLayer = Jobs.toLayer(Job, {
    init: ({ timers }) => timers.cron!("Run", schedule),
    handlers: { Run: (_, { name }) => Effect.sync(() => onRun(name)) }
  })
  const register = Effect.retry(
    Jobs.use((jobs) => Effect.forEach(JOBS, (name) => jobs.whereisOrRegister(name, Job, {}))),
    Schedule.spaced(1000)
  )
  return Layer.effectDiscard(Effect.forkScoped(register)).pipe(Layer.provide(Jobs.layer), Layer.provide(JobLayer))
}
