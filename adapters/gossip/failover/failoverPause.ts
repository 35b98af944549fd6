/**
 * Pauses failover on a node that was wrongly declared dead (rule R14 in protocol.md), because other nodes may have
 * taken over processes without its knowledge. The pause normally ends when replication has caught up with a synced
 * peer. If no synced peer is left, this module ends the pause. Otherwise the last node of a cluster would never take
 * over the processes of the others.
 */
import type { EngineEvents, Members } from "../../../src/membership/backend.ts"
import { isGone, type MemberRecord } from "../../../src/protocol/rules/members.ts"
import type { After } from "../../../src/util/time/alarms.ts"

export interface FailoverPauseParts extends Pick<EngineEvents, "onCaughtUp" | "thoughtDead"> {
  readonly members: () => Members
  /**
   * Whether this node has caught up with its cluster. The result is `false` while the node joins or rejoins, and
   * failover then stays paused until the node has joined.
   */
  readonly isSynced: () => boolean
  readonly after: After
  /**
   * The time that peers get to refute their own deaths, since a node that was cut off considers all of its peers dead.
   */
  readonly refuteWithinMs: number
}

const isSyncedAndLiving = ({ status, synced }: MemberRecord): boolean => synced && !isGone(status)

export class FailoverPause {
  readonly #parts: FailoverPauseParts
  #latestPauseId = 0

  constructor(parts: FailoverPauseParts) {
    this.#parts = parts
  }

  /** Starts to pause failover when this node learns that it was declared dead. */
  begin(): void {
    const { after, refuteWithinMs, thoughtDead } = this.#parts
    const pauseId = ++this.#latestPauseId
    thoughtDead()
    after(refuteWithinMs, () => pauseId === this.#latestPauseId && this.#endIfNoSyncedPeer())
  }

  onMemberChanged(member: MemberRecord, before: MemberRecord | undefined): void {
    if (before !== undefined && isSyncedAndLiving(before) && !isSyncedAndLiving(member)) this.#endIfNoSyncedPeer()
  }

  #endIfNoSyncedPeer(): void {
    const { isSynced, members, onCaughtUp } = this.#parts
    const self = members().self().id
    const hasPeer = members().view().present.some(({ id, synced }) => synced && id !== self)
    if (isSynced() && !hasPeer) onCaughtUp()
  }
}
