/** Describes this node to the proposers of a sworm's voters, who decide from that whether it gets a vote. */
import type { Members } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { isMajority } from "../../protocol/rules/majority.ts"
import type { Standing } from "../../protocol/rules/nextSeats.ts"
import type { Directory } from "../directory/directory.ts"

/** A member that is younger than this, and than all hosts, may be a script that ends at any moment. */
const ESTABLISHED_AFTER_MS = 10 * 60_000

export interface OwnStandingParts {
  readonly members: Pick<Members, "self">
  readonly directory: Pick<Directory, "formerHosts" | "offer">
  readonly processes: Pick<LocalProcesses, "count" | "hosted" | "sworms">
  readonly machine: string | undefined
  readonly options: { readonly stopWithinMs: number; readonly witness: boolean }
  readonly nowMs: () => number
}

/** Returns this node's standing in a sworm whose voters count with this `stopWithin`. */
export type StandingOf = (sworm: string, stopWithinMs: number) => Standing

export const makeOwnStanding = (
  { directory, machine, members, nowMs, options, processes }: OwnStandingParts
): StandingOf => {
  const startedMs = nowMs()
  return (sworm, stopWithinMs) => {
    const self = members.self()
    const [section, survives] = [sectionOf(self), processes.hosted(sworm)?.placement.survives]
    const isClosing = (id: string): boolean => directory.offer(id, section) === undefined
    // A shutdown closes the sworms one by one, and announces the leave only after the last of them.
    const isShuttingDown = survives !== undefined ? isClosing(sworm) : (
      directory.formerHosts(sworm, ESTABLISHED_AFTER_MS).includes(section) ||
      processes.sworms().some(({ id }) => isClosing(id))
    )
    return {
      isHost: survives !== undefined,
      isResigning: isShuttingDown || self.status === "leaving" ||
        (self.cordoned === true && processes.count(sworm) === 0),
      admitsWitnesses: survives === undefined || isMajority(survives),
      // A witness with a shorter `stopWithin` would confirm the silence of a host that is still running.
      mayWitness: options.witness && options.stopWithinMs === stopWithinMs,
      isEstablished: nowMs() - startedMs >= ESTABLISHED_AFTER_MS,
      machine: hash32(machine ?? section)
    }
  }
}
