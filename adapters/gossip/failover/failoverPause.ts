/**
 * Pauses failover on a node that was wrongly declared dead (R14): the others may have taken over names that it does not
 * know of yet. The pause normally ends when replication has caught up with a synced peer. If no such peer is left, it ends
 * here, or the last node of a cluster would never start the names of the others.
 */
import type { EngineEvents, Members } from "../../../src/membership/backend.ts"
import { isGone, type MemberRecord } from "../../../src/protocol/rules/members.ts"
import type { After } from "../../../src/util/alarms.ts"

export interface FailoverPauseParts extends Pick<EngineEvents, "onCaughtUp" | "thoughtDead"> {
  readonly members: () => Members
  /** False while this node joins or rejoins: then the end of joining ends the pause. */
  readonly isSynced: () => boolean
  readonly after: After
  /** Time that peers have to refute their own deaths: a node that was cut off believes all of them dead. */
  readonly refuteWithinMs: number
}

const isSyncedAndLiving = ({ status, synced }: MemberRecord): boolean => synced && !isGone(status)

export class FailoverPause {
  readonly #parts: FailoverPauseParts
  #pauses = 0

  constructor(parts: FailoverPauseParts) {
    this.#parts = parts
  }

  /** This node has learnt that it was declared dead. */
  begin(): void {
    const { after, refuteWithinMs, thoughtDead } = this.#parts
    const pause = ++this.#pauses
    thoughtDead()
    after(refuteWithinMs, () => pause === this.#pauses && this.#endWithoutPeers())
  }

  memberChanged(member: MemberRecord, before: MemberRecord | undefined): void {
    if (before !== undefined && isSyncedAndLiving(before) && !isSyncedAndLiving(member)) this.#endWithoutPeers()
  }

  #endWithoutPeers(): void {
    const { isSynced, members, onCaughtUp } = this.#parts
    const self = members().self().id
    const hasPeer = members().view().present.some(({ id, synced }) => synced && id !== self)
    if (isSynced() && !hasPeer) onCaughtUp()
  }
}
