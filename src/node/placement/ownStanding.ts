/** Describes this node to the proposers of a sworm's voters, who decide from that whether it gets a vote. */
import type { Members } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { ClosingSworms } from "../../messaging/calls/closingSworms.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { isMajority } from "../../protocol/rules/majority.ts"
import type { Standing } from "../../protocol/rules/nextSeats.ts"
import type { Directory } from "../directory/directory.ts"

/** A member that is younger than this, and than all hosts, may be a script that ends at any moment. */
const ESTABLISHED_AFTER_MS = 10 * 60_000

export interface OwnStandingParts {
  readonly members: Pick<Members, "self">
  readonly directory: Pick<Directory, "formerHosts">
  readonly closingSworms: Pick<ClosingSworms, "isNodeClosing">
  readonly processes: Pick<LocalProcesses, "count" | "hosted">
  readonly machine: string | undefined
  readonly options: { readonly stopWithinMs: number; readonly witness: boolean }
  readonly nowMs: () => number
}

export type StandingOf = (sworm: string) => Standing

export const makeOwnStanding = (
  { closingSworms, directory, machine, members, nowMs, options, processes }: OwnStandingParts
): StandingOf => {
  const startedMs = nowMs()
  return (sworm) => {
    const self = members.self()
    const [section, survives] = [sectionOf(self), processes.hosted(sworm)?.placement.survives]
    // A shutdown closes the sworms one by one, and announces the leave only after the last of them.
    const isShuttingDown = self.status === "leaving" || closingSworms.isNodeClosing ||
      (survives === undefined && directory.formerHosts(sworm, ESTABLISHED_AFTER_MS).includes(section))
    return {
      isHost: survives !== undefined,
      isResigning: isShuttingDown || (self.cordoned === true && processes.count(sworm) === 0),
      admitsWitnesses: survives === undefined || isMajority(survives),
      mayWitness: options.witness,
      stopWithinMs: options.stopWithinMs,
      isEstablished: nowMs() - startedMs >= ESTABLISHED_AFTER_MS,
      machine: hash32(machine ?? section)
    }
  }
}
