/**
 * Joins the cluster (rule R13 in protocol.md). A new node looks for other nodes and exchanges its full state with a
 * synced node. If it finds no synced node, it forms a new cluster.
 */
import { Clock, Effect, Latch } from "effect"
import { SILENT_PEERS_ADVICE, silentPeersReason } from "../../../src/protocol/rules/silentPeers.ts"
import { compareText } from "../../../src/protocol/rules/ids.ts"
import { info, warn } from "../../../src/util/log.ts"
import { monotonicMs } from "../../../src/util/time/clocks.ts"
import { SILENT_DISCOVERY } from "../membership/dialling.ts"
import type { GossipMembers } from "../membership/members.ts"
import type { ResolvedGossipOptions } from "../Options.ts"
import type { Replication } from "../replication/replication.ts"
import type { PeerSearch } from "./peerSearch.ts"

const POLL_INTERVAL_MS = 5
/**
 * The maximum time that one iteration of the loop in `catchUp` counts towards `formDelay`, because a stalled node can't
 * receive the responses of its seeds.
 */
const MAX_COUNTED_STEP_MS = 20
const REDIAL_WHILE_JOINING_MS = 1000
const EXCHANGE_INTERVAL_MS = 200
const DISCOVERY_DEBOUNCE_MS = 200
/** How long a node waits before it logs why it is still not synced. */
const WARNING_DELAY_MS = 10_000
/** A peer that has just accepted a connection gets this long to respond, before it is logged as silent. */
const SILENCE_LOG_DELAY_MS = 1000

/** Joins or forms a cluster. A visitor has no `search`, since it never forms a cluster. */
export const join = Effect.fnUntraced(function* (
  members: GossipMembers,
  replication: Replication,
  options: ResolvedGossipOptions,
  search?: PeerSearch
) {
  const clock = yield* Clock.Clock
  const firstDialRoundLatch = Latch.makeUnsafe(false)
  yield* Effect.forkScoped(
    Effect.gen(function* () {
      while (true) {
        // Discovery is not expected to fail. If it fails anyway, the next round tries again.
        const round = yield* Effect.catchCause(
          members.dial,
          (cause) => Effect.as(warn("Discovery failed; it is asked again", cause), { silent: [SILENT_DISCOVERY] })
        )
        search?.recordRound(round)
        firstDialRoundLatch.openUnsafe()
        const awaitNextRound = replication.synced
          ? Effect.raceFirst(Effect.sleep(options.redialIntervalMs), members.withdrawnAsDuplicate)
          : Effect.sleep(REDIAL_WHILE_JOINING_MS)
        // The loop sleeps briefly after discovery reports new addresses, so that a busy discovery source can't cause
        // rounds of dials without a pause.
        const { discoveryChanged } = members
        yield* discoveryChanged === undefined
          ? awaitNextRound
          : Effect.raceFirst(awaitNextRound, Effect.andThen(discoveryChanged, Effect.sleep(DISCOVERY_DEBOUNCE_MS)))
      }
    })
  )
  if (search === undefined) yield* Effect.forkScoped(logWaitingVisitor(replication))
  else if (options.expect !== 1) yield* Effect.forkScoped(logWaiting(members, replication, options))
  else {
    const log = Effect.delay(logSilentPeers(members, search, options), SILENCE_LOG_DELAY_MS)
    yield* Effect.forkScoped(Effect.andThen(firstDialRoundLatch.await, log))
    if (options.awaitsListedPeers) yield* Effect.forkScoped(warnOfSilentPeers(replication, search, options))
  }
  yield* catchUp(members, replication, options, clock, firstDialRoundLatch, search)
  search?.recordJoin()
})

const logSilentPeers = (members: GossipMembers, search: PeerSearch, { backstopMs }: ResolvedGossipOptions) =>
  Effect.suspend(() =>
    search.isConclusive || search.silent.length === 0 || members.view().present.length > 1 ? Effect.void : info(
      `This node has no answer from ${search.listSilent()}. It waits ${
        search.lacksListedPeer ? "for all of its peers" : `for up to ${backstopMs} ms`
      } before it forms a cluster`
    )
  )

/** Logs a warning once the silence of a peer has kept this node from forming a cluster beyond the backstop. */
const warnOfSilentPeers = Effect.fnUntraced(function* (
  replication: Replication,
  search: PeerSearch,
  { backstopMs }: ResolvedGossipOptions
) {
  do yield* Effect.sleep(backstopMs)
  while (!replication.synced && !search.lacksListedPeer)
  if (replication.synced) return
  yield* warn(`This node waits: ${silentPeersReason(search.listSilent())}. What to do: ${SILENT_PEERS_ADVICE}`)
})

const warnOfBackstop = (search: PeerSearch): Effect.Effect<void> =>
  warn(
    `This node forms a new cluster, although it has no answer from ${search.listSilent()}. If a cluster runs there, ` +
      'processes may run twice until the two meet. To prevent that, give later nodes expect: "existing"'
  )

/**
 * Logs what this node is waiting for if it may not form a cluster alone. If the node is still waiting after a while,
 * the function logs a warning that lists the nodes that are present.
 */
const logWaiting = Effect.fnUntraced(function* (
  members: GossipMembers,
  replication: Replication,
  { expect }: ResolvedGossipOptions
) {
  const listPresent = (): string => {
    const ids = members.view().present.map(({ id }) => `"${id}"`).sort(compareText)
    return `${ids.length === 1 ? "only " : ""}${ids.join(", ")} ${ids.length === 1 ? "is" : "are"} here`
  }
  const goal = expect === Infinity ? "a cluster that is there already" : `${expect} nodes, to form a cluster`
  yield* info(`This node waits for ${goal} (option "expect")`)
  yield* Effect.sleep(WARNING_DELAY_MS)
  if (replication.synced) return
  yield* warn(
    `This node still waits for ${goal}: ${listPresent()}. Check its discovery, and whether the others reach each other` +
      (expect === Infinity ? `; the first nodes of a new cluster must not have expect: "existing"` : "")
  )
})

const logWaitingVisitor = Effect.fnUntraced(function* (replication: Replication) {
  yield* Effect.sleep(WARNING_DELAY_MS)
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
  firstDialRoundLatch: Latch.Latch = Latch.makeUnsafe(true),
  search?: PeerSearch
) {
  const now = monotonicMs(clock)
  // Without a `formDelay`, the loop continues as soon as the first round of dials has finished, instead of sleeping
  // until the next poll. A test's clock may stand still, or the next node may already be starting.
  const awaitNextStep = Effect.suspend(() =>
    options.formDelayMs === 0 && !firstDialRoundLatch.isOpen()
      ? Effect.raceFirst(firstDialRoundLatch.await, Effect.sleep(POLL_INTERVAL_MS))
      : Effect.sleep(POLL_INTERVAL_MS)
  )
  let previousOtherCount = 0
  let stableSinceMs = now()
  let lastExchangeAtMs = 0
  let exchangeCount = 0
  while (!replication.synced) {
    const others = members.view().present.filter(({ id }) => id !== members.self().id)
    const hasSearched = firstDialRoundLatch.isOpen() && !members.isWithdrawn() && search?.isConclusive !== false
    if (others.length !== previousOtherCount || !hasSearched) {
      previousOtherCount = others.length
      stableSinceMs = now()
    }
    const syncedPeers = others.filter((member) => member.synced)
    if (syncedPeers.length > 0) {
      if (now() - lastExchangeAtMs >= EXCHANGE_INTERVAL_MS && !replication.isReceiving) {
        lastExchangeAtMs = now()
        // The node asks one peer at a time, because each peer would send its full state.
        replication.catchUpWith(syncedPeers[exchangeCount++ % syncedPeers.length]!.id)
      }
    } else if (
      hasSearched && others.length + 1 >= options.expect && now() - stableSinceMs >= options.formDelayMs &&
      hasLowestId(members)
    ) {
      if (search !== undefined && search.silent.length > 0) yield* warnOfBackstop(search)
      // The epochs of a new cluster start at the wall-clock time, so that they exceed the epochs of any earlier
      // cluster.
      replication.floor = Math.max(replication.floor, clock.currentTimeMillisUnsafe())
      replication.caughtUp()
      break
    }
    const stepStartMs = now()
    yield* awaitNextStep
    stableSinceMs += Math.max(0, now() - stepStartMs - MAX_COUNTED_STEP_MS)
  }
  members.announce({ synced: true })
})

const hasLowestId = (members: GossipMembers): boolean => {
  const self = members.self().id
  return members.view().present.every(({ id }) => compareText(self, id) <= 0)
}
