/**
 * Ensures that only one run of a node id takes part in the cluster (protocol rule R15). This node stays outside its
 * cluster while another run with its id is alive. This module drives the `Contest` state machine over a transport.
 */
import { Effect, Latch, type Scope } from "effect"
import { ALIVE_MS, Contest, type ContestOutput, type RunProbeResult } from "../../../src/protocol/rules/runs.ts"
import type { Update } from "../../../src/protocol/rules/members.ts"
import type { Transport } from "../../../src/Transport.ts"
import { info, warn } from "../../../src/util/log.ts"

/**
 * How long a run that is outside the cluster stays connected to a member, in order to receive the member's record of
 * the id.
 */
const STAY_CONNECTED_MS = 300

export interface ContestingParts {
  /** The id of this node. */
  readonly id: string
  readonly boot: number
  readonly transport: Transport
  readonly nowMs: () => number
  /** Whether this node is connected to at least one member. */
  readonly isConnected: () => boolean
  /**
   * Runs when this node yields its place to another run of its id. `isDisplaced` is `true` if this node was already a
   * member.
   */
  readonly onStepOut: (isDisplaced: boolean) => void
  /**
   * Runs when no other run is alive, so that this node may join. If `above` is given, the node needs a higher boot than
   * that.
   */
  readonly onComeIn: (above: number | undefined) => void
}

export interface Contesting {
  /** Whether this node has yielded to another run of its id, and therefore sends nothing to members. */
  readonly isOutside: () => boolean
  /** Explains why this node is outside the cluster, or returns `undefined` if it is inside. */
  readonly outside: () => string | undefined
  /** Handles a member's report of a later run of this node's id. */
  readonly onOtherRun: (run: Update) => void
  /**
   * Completes when this node has yielded to another run. From then on, the node checks whether that run is still alive.
   */
  readonly steppedOut: Effect.Effect<void>
  /** Records that all known addresses have been dialled. */
  readonly onDialRound: () => void
  /** Records that this node has joined a cluster. */
  readonly joined: (boot: number) => void
  /** Records that this node continues under a new boot. */
  readonly renewed: (boot: number) => void
}

export const make = Effect.fnUntraced(function* (
  { boot, id, isConnected, nowMs, onComeIn, onStepOut, transport }: ContestingParts
): Effect.fn.Return<Contesting, never, Scope.Scope> {
  const context = yield* Effect.context<never>()
  const scope = yield* Effect.scope
  const fork = (effect: Effect.Effect<unknown>): void =>
    void Effect.runForkWith(context)(Effect.forkIn(effect, scope, { startImmediately: true }))
  const contest = new Contest(boot)
  /** The address of the other run, or the empty string if the address is unknown. */
  let otherRunAddress = ""
  let isLogged = false
  const steppedOut = Latch.makeUnsafe(false)

  const outside = (): string | undefined => {
    if (!contest.isOutside) return undefined
    const other = `another node runs as "${id}"${otherRunAddress === "" ? "" : ` at ${otherRunAddress}`}`
    return contest.isDisplaced
      ? `${other} and has taken the place of this one`
      : `${other}, and only one of them can take part`
  }

  /**
   * Logs why this node is outside the cluster. The log waits first, because a run that has just ended may seem alive
   * for a moment.
   */
  const warnIfStillOutside = Effect.gen(function* () {
    yield* Effect.sleep(ALIVE_MS)
    const reason = outside()
    if (reason === undefined || isLogged) return
    isLogged = true
    yield* warn(
      `This node stays outside its cluster: ${reason}. It joins by itself once the other has ended. ` +
        "Stop one of the two, and give each an id of its own"
    )
  })

  /** Dials the other run, only to find out whether it is alive. */
  const dialOtherRun = (address: string): Effect.Effect<void> =>
    transport.connect(address).pipe(
      Effect.matchEffect({
        onSuccess: () => Effect.succeed<RunProbeResult>("Silent"),
        // Success means that some other node has the address. If the other run responds, the transport calls
        // `contested` instead.
        onFailure: ({ reason }) => Effect.succeed<RunProbeResult>(reason === "Self" ? "Itself" : "Silent")
      }),
      Effect.timeoutOrElse({ duration: ALIVE_MS, orElse: () => Effect.succeed<RunProbeResult>("Silent") }),
      Effect.map((result) => applyOutputs(contest.onProbeResult(result)))
    )

  const applyOutputs = (outputs: ReadonlyArray<ContestOutput>): void => {
    for (const output of outputs) {
      if (output._tag === "Ask") {
        fork(dialOtherRun(output.address))
      } else if (output._tag === "StepOut") {
        transport.present?.({ boot: contest.boot, hasJoined: false })
        onStepOut(contest.isDisplaced)
        steppedOut.openUnsafe()
        fork(warnIfStillOutside)
      } else {
        if (isLogged) fork(info(`The other node that ran as "${id}" has gone: this one joins`))
        isLogged = false
        steppedOut.closeUnsafe()
        onComeIn(output.above)
      }
    }
    if (!contest.isOutside) return
    for (const peer of transport.peers()) transport.disconnect(peer.id, `another run of "${id}" is connected`)
  }

  transport.present?.({ boot, hasJoined: false })
  const unsubscribe = transport.subscribe({
    up: () => {
      contest.onConnected()
      // This node must disconnect soon, because members reject the other run while this run is connected.
      if (contest.isOutside) fork(Effect.andThen(Effect.sleep(STAY_CONNECTED_MS), Effect.sync(() => applyOutputs([]))))
    },
    down: () => {},
    unreachable: () => {},
    contested: (other) =>
      applyOutputs(other === undefined ? contest.onRejected(isConnected(), nowMs()) : contest.onRunFound(other))
  })
  yield* Effect.addFinalizer(() => Effect.sync(unsubscribe))

  return {
    isOutside: () => contest.isOutside,
    outside,
    steppedOut: steppedOut.await,
    onOtherRun: (run) => {
      otherRunAddress = run.address
      applyOutputs(contest.onReport(run))
    },
    onDialRound: () => applyOutputs(contest.onDialRoundEnded()),
    joined: (boot) => {
      contest.onJoined()
      transport.present?.({ boot, hasJoined: true })
    },
    renewed: (boot) => {
      contest.onRenewed(boot)
      transport.present?.({ boot, hasJoined: false })
    }
  }
})
