/**
 * Joins the cluster (PROTOCOL R13): a new node looks for others, exchanges its full state with a synced one, or forms a
 * new cluster if there is none.
 */
import { Clock, Effect, Latch } from "effect"
import { compareText } from "../../../src/protocol/rules/ids.ts"
import { steadyMs } from "../../../src/util/clocks.ts"
import { info, warn } from "../../../src/util/log.ts"
import type { GossipMembers } from "../membership/members.ts"
import type { ResolvedGossipOptions } from "../Options.ts"
import type { Replication } from "../replication/replication.ts"

const STEP_MS = 5
/** The most that one step counts towards `formDelay`: a node that stalls can't hear from its seeds. */
const STEP_MAX_MS = 20
const WARMING_REDIAL_MS = 1000
const EXCHANGE_MS = 200
const NEWS_MS = 200
/** Delay before the log explains why this node is not synced. */
const EXPLAIN_MS = 10_000

export const join = Effect.fnUntraced(function* (
  members: GossipMembers,
  replication: Replication,
  options: ResolvedGossipOptions,
  isVisitor = false
) {
  const clock = yield* Clock.Clock
  const hasDialled = Latch.makeUnsafe(false)
  yield* Effect.forkScoped(
    Effect.gen(function* () {
      while (true) {
        // discovery should not fail; if it does, the next round tries again
        yield* Effect.catchCause(
          members.dial,
          (cause) => warn("Discovery failed; it is asked again", cause)
        )
        hasDialled.openUnsafe()
        const rest = replication.synced
          ? Effect.raceFirst(Effect.sleep(options.redialIntervalMs), members.steppedOut)
          : Effect.sleep(WARMING_REDIAL_MS)
        // limits how often frequent changes of discovery cause a new round
        const { discoveryChanged } = members
        yield* discoveryChanged === undefined
          ? rest
          : Effect.raceFirst(rest, Effect.andThen(discoveryChanged, Effect.sleep(NEWS_MS)))
      }
    })
  )
  if (isVisitor) yield* Effect.forkScoped(logWaitingVisitor(replication))
  else if (options.expect !== 1) yield* Effect.forkScoped(logWaiting(members, replication, options))
  yield* catchUp(members, replication, options, clock, hasDialled)
})

/** Logs what a node that may not form a cluster alone waits for, and after a while who is missing. */
const logWaiting = Effect.fnUntraced(function* (
  members: GossipMembers,
  replication: Replication,
  { expect }: ResolvedGossipOptions
) {
  const here = (): string => {
    const ids = members.view().present.map(({ id }) => `"${id}"`).sort(compareText)
    return `${ids.length === 1 ? "only " : ""}${ids.join(", ")} ${ids.length === 1 ? "is" : "are"} here`
  }
  const wanted = expect === Infinity ? "a cluster that is there already" : `${expect} nodes, to form a cluster`
  yield* info(`This node waits for ${wanted} (option "expect")`)
  yield* Effect.sleep(EXPLAIN_MS)
  if (replication.synced) return
  yield* warn(
    `This node still waits for ${wanted}: ${here()}. Check its discovery, and whether the others reach each other` +
      (expect === Infinity ? `; the first nodes of a new cluster must not have expect: "existing"` : "")
  )
})

const logWaitingVisitor = Effect.fnUntraced(function* (replication: Replication) {
  yield* Effect.sleep(EXPLAIN_MS)
  if (replication.synced) return
  yield* warn("This visitor still waits for a node of the cluster: check its discovery, and whether they run on gossip")
})

/**
 * Exchanges the full state with a synced node, or forms a cluster if there is none; then announces that this node is
 * synced.
 */
export const catchUp = Effect.fnUntraced(function* (
  members: GossipMembers,
  replication: Replication,
  options: ResolvedGossipOptions,
  clock: Clock.Clock,
  hasDialled: Latch.Latch = Latch.makeUnsafe(true)
) {
  const now = steadyMs(clock)
  // Without a `formDelay`, a step ends as soon as the first dial has finished: a test's clock may stand still, or the next node
  // may be starting.
  const step = Effect.suspend(() =>
    options.formDelayMs === 0 && !hasDialled.isOpen()
      ? Effect.raceFirst(hasDialled.await, Effect.sleep(STEP_MS))
      : Effect.sleep(STEP_MS)
  )
  let othersBefore = 0
  let since = now()
  let exchangedAt = 0
  let turn = 0
  while (!replication.synced) {
    const others = members.view().present.filter(({ id }) => id !== members.self().id)
    const isReady = hasDialled.isOpen() && !members.isOutside()
    if (others.length !== othersBefore || !isReady) {
      othersBefore = others.length
      since = now()
    }
    const synced = others.filter((member) => member.synced)
    if (synced.length > 0) {
      if (now() - exchangedAt >= EXCHANGE_MS && !replication.isReceiving) {
        exchangedAt = now()
        // one peer at a time, since each sends its full state
        replication.catchUpWith(synced[turn++ % synced.length]!.id)
      }
    } else if (
      isReady && others.length + 1 >= options.expect && now() - since >= options.formDelayMs && isLowest(members)
    ) {
      // a new cluster's epochs start at the wall clock, above those of any earlier cluster
      replication.floor = Math.max(replication.floor, clock.currentTimeMillisUnsafe())
      replication.caughtUp()
      break
    }
    const stepAt = now()
    yield* step
    since += Math.max(0, now() - stepAt - STEP_MAX_MS)
  }
  members.announce({ synced: true })
})

const isLowest = (members: GossipMembers): boolean => {
  const self = members.self().id
  return members.view().present.every(({ id }) => compareText(self, id) <= 0)
}
