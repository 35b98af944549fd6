/**
 * Ensures that only one run of a node id takes part (R15): this node stays outside its cluster while another run with
 * its id is alive. Drives the state machine `Contest` over a transport.
 */
import { Effect, Latch, type Scope } from "effect"
import { ALIVE_MS, Contest, type ContestOutput, type RunAnswer } from "../../../src/protocol/rules/runs.ts"
import type { Update } from "../../../src/protocol/rules/members.ts"
import type { Transport } from "../../../src/Transport.ts"
import { info, warn } from "../../../src/util/log.ts"

/** How long a run that is outside stays connected to a member, to receive what it knows about the id. */
const LISTEN_MS = 300

export interface ContestingParts {
  /** Id of this node. */
  readonly id: string
  readonly boot: number
  readonly transport: Transport
  readonly nowMs: () => number
  /** Whether a member is connected. */
  readonly isConnected: () => boolean
  /** Called when this node leaves the cluster to another run of its id; `isDisplaced`: it was a member. */
  readonly onStepOut: (isDisplaced: boolean) => void
  /** Called when no other run is alive and this node may join; with a boot above `above` if given. */
  readonly onComeIn: (above: number | undefined) => void
}

export interface Contesting {
  /** Whether this node sends nothing to members. */
  readonly isOutside: () => boolean
  /** Why this node is outside; `undefined` if it is not. */
  readonly outside: () => string | undefined
  /** A member reported a later run of this node's id. */
  readonly onOtherRun: (run: Update) => void
  /** Completes when this node has stepped out; from then on it looks for the other run. */
  readonly steppedOut: Effect.Effect<void>
  /** All known addresses have been dialled. */
  readonly onDialRound: () => void
  /** This node has joined a cluster. */
  readonly joined: (boot: number) => void
  /** This node continues under a new boot. */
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
  /** Address of the other run; empty if unknown. */
  let address = ""
  let isLogged = false
  const steppedOut = Latch.makeUnsafe(false)

  const outside = (): string | undefined => {
    if (!contest.isOutside) return undefined
    const other = `another node runs as "${id}"${address === "" ? "" : ` at ${address}`}`
    return contest.isDisplaced
      ? `${other} and has taken the place of this one`
      : `${other}, and only one of them can take part`
  }

  /** Logs why this node is outside, after a delay: a run that has just ended may seem alive for a moment. */
  const report = Effect.gen(function* () {
    yield* Effect.sleep(ALIVE_MS)
    const why = outside()
    if (why === undefined || isLogged) return
    isLogged = true
    yield* warn(
      `This node stays outside its cluster: ${why}. It joins by itself once the other has ended. ` +
        "Stop one of the two, and give each an id of its own"
    )
  })

  /** Dials the other run, only to find out whether it answers. */
  const dialOtherRun = (at: string): Effect.Effect<void> =>
    transport.connect(at).pipe(
      Effect.matchEffect({
        onSuccess: () => Effect.succeed<RunAnswer>("Silent"),
        // the transport reports a run that answers as `contested`
        onFailure: ({ reason }) => Effect.succeed<RunAnswer>(reason === "Self" ? "Itself" : "Silent")
      }),
      Effect.timeoutOrElse({ duration: ALIVE_MS, orElse: () => Effect.succeed<RunAnswer>("Silent") }),
      Effect.map((answer) => perform(contest.answered(answer)))
    )

  const perform = (outputs: ReadonlyArray<ContestOutput>): void => {
    for (const output of outputs) {
      if (output._tag === "Ask") {
        fork(dialOtherRun(output.address))
      } else if (output._tag === "StepOut") {
        transport.present?.({ boot: contest.boot, hasJoined: false })
        onStepOut(contest.isDisplaced)
        steppedOut.openUnsafe()
        fork(report)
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
  const endEvents = transport.subscribe({
    up: () => {
      contest.connected()
      // members refuse the other run while this one is connected
      if (contest.isOutside) fork(Effect.andThen(Effect.sleep(LISTEN_MS), Effect.sync(() => perform([]))))
    },
    down: () => {},
    unreachable: () => {},
    contested: (other) => perform(other === undefined ? contest.refused(isConnected(), nowMs()) : contest.met(other))
  })
  yield* Effect.addFinalizer(() => Effect.sync(endEvents))

  return {
    isOutside: () => contest.isOutside,
    outside,
    steppedOut: steppedOut.await,
    onOtherRun: (run) => {
      address = run.address
      perform(contest.reported(run))
    },
    onDialRound: () => perform(contest.looked()),
    joined: (boot) => {
      contest.joined()
      transport.present?.({ boot, hasJoined: true })
    },
    renewed: (boot) => {
      contest.renewed(boot)
      transport.present?.({ boot, hasJoined: false })
    }
  }
})
