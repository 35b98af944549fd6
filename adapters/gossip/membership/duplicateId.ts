/**
 * Ensures that only one node with a given id takes part in the cluster (rule R15 in protocol.md). A _run_ is one boot
 * of a node id. While another run with its id is alive, this node stays _outside_ the cluster, which means that it
 * sends nothing to members. This module drives the `IdConflict` state machine over a transport.
 */
import { Effect, Latch, type Scope } from "effect"
import {
  IdConflict,
  type IdConflictOutput,
  PROBE_TIMEOUT_MS,
  type RunProbeResult
} from "../../../src/protocol/rules/duplicateNodeIds.ts"
import type { Update } from "../../../src/protocol/rules/members.ts"
import type { Transport } from "../../../src/Transport.ts"
import { info, warn } from "../../../src/util/log.ts"

/**
 * How long a node that may not join because its id is in use stays connected to a member. During this time, the node
 * receives the member's information about the other node with that id.
 */
const STAY_CONNECTED_MS = 300

export interface DuplicateIdGuardParts {
  /** The id of this node. */
  readonly id: string
  readonly boot: number
  readonly transport: Transport
  readonly nowMs: () => number
  /** Whether this node is connected to at least one member. */
  readonly isConnected: () => boolean
  /**
   * Runs when this node withdraws from the cluster in favour of another node with the same id. `isDisplaced` is `true`
   * if this node was already a member.
   */
  readonly onWithdraw: (isDisplaced: boolean) => void
  /**
   * Runs when no other node with this node's id is alive, so that this node may join. If `above` is given, this node
   * needs a boot number higher than `above`.
   */
  readonly onMayJoin: (above: number | undefined) => void
}

export interface DuplicateIdGuard {
  /**
   * Whether this node has withdrawn in favour of another node with the same id, and therefore sends nothing to members.
   */
  readonly isWithdrawn: () => boolean
  /** Explains why this node may not take part in the cluster, or returns `undefined` if it may. */
  readonly outside: () => string | undefined
  /** Handles a member's report that a node with this node's id and a later boot exists. */
  readonly onOtherRun: (run: Update) => void
  /**
   * Completes when this node has withdrawn from the cluster in favour of another node with the same id. From then on,
   * this node checks whether the other node is still alive.
   */
  readonly withdrawnAsDuplicate: Effect.Effect<void>
  /** Records that all known addresses have been dialled. */
  readonly onDialRound: () => void
  /** Records that this node has joined a cluster. */
  readonly joined: (boot: number) => void
  /** Records that this node continues under a new boot number, as if it had restarted. */
  readonly renewed: (boot: number) => void
}

export const make = Effect.fnUntraced(function* (
  { boot, id, isConnected, nowMs, onMayJoin, onWithdraw, transport }: DuplicateIdGuardParts
): Effect.fn.Return<DuplicateIdGuard, never, Scope.Scope> {
  const context = yield* Effect.context<never>()
  const scope = yield* Effect.scope
  const fork = (effect: Effect.Effect<unknown>): void =>
    void Effect.runForkWith(context)(Effect.forkIn(effect, scope, { startImmediately: true }))
  const idContest = new IdConflict(boot)
  /** The address of the other node that has this node's id, or the empty string if the address is unknown. */
  let otherNodeAddress = ""
  let hasLoggedWarning = false
  const withdrawalLatch = Latch.makeUnsafe(false)

  const explainIdConflict = (): string | undefined => {
    if (!idContest.isWithdrawn) return undefined
    const other = `another node runs as "${id}"${otherNodeAddress === "" ? "" : ` at ${otherNodeAddress}`}`
    return idContest.isDisplaced
      ? `${other} and has taken the place of this one`
      : `${other}, and only one of them can take part`
  }

  /**
   * Logs that this node can't join because another node has its id. The warning is delayed, because a node that has
   * just stopped may seem alive for a moment.
   */
  const warnIfIdStillInUse = Effect.gen(function* () {
    yield* Effect.sleep(PROBE_TIMEOUT_MS)
    const reason = explainIdConflict()
    if (reason === undefined || hasLoggedWarning) return
    hasLoggedWarning = true
    yield* warn(
      `This node stays outside its cluster: ${reason}. It joins by itself once the other has ended. ` +
        "Stop one of the two, and give each an id of its own"
    )
  })

  /** Dials the other node that has this node's id, only to find out whether that node is alive. */
  const dialNodeWithSameId = (address: string): Effect.Effect<void> =>
    transport.connect(address).pipe(
      Effect.matchEffect({
        onSuccess: () => Effect.succeed<RunProbeResult>("Silent"),
        // A successful dial counts as silence, because it means that a node with a different id now has the address. If
        // the node with the same id responds, the transport calls `contested` instead.
        onFailure: ({ reason }) => Effect.succeed<RunProbeResult>(reason === "Self" ? "Itself" : "Silent")
      }),
      Effect.timeoutOrElse({ duration: PROBE_TIMEOUT_MS, orElse: () => Effect.succeed<RunProbeResult>("Silent") }),
      Effect.map((result) => applyOutputs(idContest.onProbeResult(result)))
    )

  const applyOutputs = (outputs: ReadonlyArray<IdConflictOutput>): void => {
    for (const output of outputs) {
      if (output._tag === "Ask") {
        fork(dialNodeWithSameId(output.address))
      } else if (output._tag === "StepOut") {
        transport.present?.({ boot: idContest.boot, hasJoined: false })
        onWithdraw(idContest.isDisplaced)
        withdrawalLatch.openUnsafe()
        fork(warnIfIdStillInUse)
      } else {
        if (hasLoggedWarning) fork(info(`The other node that ran as "${id}" has gone: this one joins`))
        hasLoggedWarning = false
        withdrawalLatch.closeUnsafe()
        onMayJoin(output.above)
      }
    }
    if (!idContest.isWithdrawn) return
    for (const peer of transport.peers()) transport.disconnect(peer.id, `another run of "${id}" is connected`)
  }

  transport.present?.({ boot, hasJoined: false })
  const unsubscribe = transport.subscribe({
    up: () => {
      idContest.onConnected()
      // A node that may not join disconnects again after a moment. While it is connected, members reject the other node
      // that has the same id.
      if (idContest.isWithdrawn) {
        fork(Effect.andThen(Effect.sleep(STAY_CONNECTED_MS), Effect.sync(() => applyOutputs([]))))
      }
    },
    down: () => {},
    unreachable: () => {},
    contested: (other) =>
      applyOutputs(other === undefined ? idContest.onRejected(isConnected(), nowMs()) : idContest.onRunFound(other))
  })
  yield* Effect.addFinalizer(() => Effect.sync(unsubscribe))

  return {
    isWithdrawn: () => idContest.isWithdrawn,
    outside: explainIdConflict,
    withdrawnAsDuplicate: withdrawalLatch.await,
    onOtherRun: (run) => {
      otherNodeAddress = run.address
      applyOutputs(idContest.onReport(run))
    },
    onDialRound: () => applyOutputs(idContest.onDialRoundEnded()),
    joined: (boot) => {
      idContest.onJoined()
      transport.present?.({ boot, hasJoined: true })
    },
    renewed: (boot) => {
      idContest.onRenewed(boot)
      transport.present?.({ boot, hasJoined: false })
    }
  }
})
