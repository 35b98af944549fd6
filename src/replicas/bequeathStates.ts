/** Passes the parked states of a leaving node to other hosts of their sworms (`heirs.ts`). */
import { Effect } from "effect"
import { mayReturn } from "../kinds/formerHolders.ts"
import { sectionOf } from "../membership/memberViews.ts"
import type { Bequest } from "../messaging/requests/messages/images.ts"
import type { Core } from "../node/core.ts"
import { hash32, score } from "../protocol/rules/hash.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { repeatWhile } from "../util/time/pollingLoops.ts"
import type { SnapshotSender } from "./snapshotSender.ts"

const CONCURRENCY = 64
const RETRY_MS = 250

/** A state that has yet to be passed on. */
export interface PendingBequest {
  readonly bequest: Bequest
  /** Whether the state is still needed, because no later instance is known to have run. */
  readonly isNeeded: () => boolean
  /** Whether this node may have the only copy. It then waits for a silent host. */
  readonly isOnlyCopy: () => boolean
  readonly onAccepted: () => void
  /** Called if there are other hosts, and each of them has refused the state. */
  readonly onRefused: () => void
}

/**
 * Offers each state to one host after another. While a host that might accept the only copy of a state is silent, the
 * offers are repeated, so the caller must limit the time. The other states are offered again too, since their replicas
 * may be on a host that never returns.
 */
export const bequeathStates = Effect.fnUntraced(function* (
  core: Core,
  sender: SnapshotSender,
  states: ReadonlyArray<PendingBequest>
): Effect.fn.Return<void> {
  /** Returns whether a silent host might still accept the state. */
  const offer = Effect.fnUntraced(function* (state: PendingBequest, silentHosts: Set<SectionId>) {
    let hasSilentHost = false
    const heirs = possibleHeirs(core, state.bequest)
    for (const host of heirs) {
      if (!state.isNeeded()) return false
      const reply = silentHosts.has(host) || !isReachable(core, host)
        ? undefined
        : yield* Effect.result(sender.bequeath(nodeOf(host), state.bequest))
      if (reply?._tag === "Success" && reply.success.outcome === "kept") {
        state.onAccepted()
        return false
      }
      if (reply === undefined || (reply._tag === "Failure" && reply.failure.reason === "Unreachable")) {
        silentHosts.add(host)
        hasSilentHost = true
      }
    }
    if (heirs.length > 0 && !hasSilentHost) state.onRefused()
    return hasSilentHost
  })
  for (let pending = [...states].reverse();;) {
    const [remaining, silentHosts] = [pending, new Set<SectionId>()]
    const unfinished: Array<PendingBequest> = pending = []
    const work = repeatWhile(() => remaining.length > 0, () => {
      const state = remaining.pop()!
      return Effect.map(offer(state, silentHosts), (isUnfinished) => isUnfinished && unfinished.push(state))
    })
    yield* Effect.replicateEffect(work, CONCURRENCY, { concurrency: "unbounded", discard: true })
    if (!unfinished.some((state) => state.isOnlyCopy())) return
    yield* Effect.sleep(RETRY_MS)
  }
})

/** Whether a host is a member, or has merely lost its lease. */
const isReachable = ({ parts: { connectedBootOf, members } }: Core, host: SectionId): boolean =>
  !members.isGone(host) || connectedBootOf(nodeOf(host)) !== undefined

/** Returns the other hosts, including the dead ones that may return. Each name has its own order, to spread the states. */
const possibleHeirs = (
  { parts: { directory, members, node }, quorum }: Core,
  { name, sworm }: Bequest
): Array<SectionId> => {
  const hash = hash32(name)
  // The registry drops the offer of a dead host that has no process, but such a host stays listed on a stopped side.
  const isHost = (section: SectionId): boolean =>
    directory.offer(sworm, section) !== undefined || quorum.elections.listOf(sworm)?.hosts.includes(section) === true
  const isCandidate = (member: MemberRecord): boolean => {
    const section = sectionOf(member)
    const mayStay = members.isGone(section) ? mayReturn(members, section) : member.status !== "leaving"
    return member.id !== node.id && mayStay && isHost(section)
  }
  return members.everyone().filter(isCandidate).sort((a, b) => score(hash, b.hash) - score(hash, a.hash)).map(sectionOf)
}
