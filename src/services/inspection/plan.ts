/** Simulates a change of the nodes or of the placement, without changing any state. */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { collectRunning } from "../../node/directory/runningNames.ts"
import type { Candidate, Placement } from "../../Placement.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { pickWithoutQuorum } from "../../protocol/rules/pickWithoutQuorum.ts"
import type { Plan, PlanChange } from "../../Supervisor.ts"
import { inSlices } from "../../util/pacing/timeSlicing.ts"

interface PlannedNode extends Candidate {
  load: number
  readonly max: number
}

/**
 * Returns the nodes on which processes could be placed after the simulated change. `plan` updates the nodes' loads as
 * it places processes.
 */
const candidatesOf = (core: Core, sworm: string, change: PlanChange): Array<PlannedNode> => {
  const removedIds = new Set(change.without ?? [])
  const hosts = core.hosts.of(sworm).filter(({ id }) => !removedIds.has(id))
  const uncordonedHosts = hosts.filter(({ isCordoned }) => !isCordoned)
  const remainingHosts = uncordonedHosts.length > 0 || (change.with ?? []).length > 0 ? uncordonedHosts : hosts
  const max = core.parts.processes.hosted(sworm)?.maxChildren ?? Infinity
  const addedNodes = (change.with ?? []).map(({ id, labels = {} }) => ({ id, labels, hash: hash32(id), load: 0, max }))
  return [...remainingHosts.map(({ hash, id, labels, load, max }) => ({ hash, id, labels, load, max })), ...addedNodes]
}

const hasRoom = ({ load, max }: PlannedNode): boolean => load < max

const placeBy = (
  placement: Placement,
  name: string,
  from: string,
  candidates: ReadonlyArray<PlannedNode>
): Candidate | undefined => {
  if (candidates.length < (placement.quorum ?? 0)) return undefined
  const pick = pickWithoutQuorum(placement)
  const current = candidates.find(({ id }) => id === from)
  const allowedCurrent = current !== undefined && (placement.allows?.(name, current) ?? true) ? current : undefined
  const isSticky = placement.isSticky === true
  if (
    isSticky && allowedCurrent !== undefined &&
    allowedCurrent.load <= (placement.limit?.(allowedCurrent, candidates) ?? Infinity)
  ) return allowedCurrent
  const firstChoice = pick(name, candidates)
  if (
    firstChoice === undefined || firstChoice.id === from ||
    candidates.some((candidate) => candidate.id === firstChoice.id && hasRoom(candidate))
  ) {
    return firstChoice
  }
  return isSticky || allowedCurrent === undefined
    ? pick(name, candidates.filter(hasRoom)) ?? allowedCurrent
    : allowedCurrent
}

export const plan = Effect.fnUntraced(
  function* (core: Core, sworm: string, change: PlanChange): Effect.fn.Return<Plan | undefined> {
    const { directory, processes } = core.parts
    const placement = change.placement ?? processes.hosted(sworm)?.placement
    if (placement === undefined) return undefined
    const candidates = candidatesOf(core, sworm, change)
    // A cordoned node neither receives nor gives away processes.
    const cordoned = core.hosts.of(sworm).filter(({ id, isCordoned }) => isCordoned && !change.without?.includes(id))
    const cordonedIds = new Set(cordoned.map(({ id }) => id))
    const byId = new Map(candidates.map((candidate) => [candidate.id, candidate]))
    const moves: Array<Plan["moves"][number]> = []
    const place = (name: string, from: string): boolean => {
      const to = placeBy(placement, name, from, candidates)?.id
      if (to === undefined) return false
      if (to === from) return true
      moves.push({ name, from, to })
      const sourceNode = byId.get(from)
      if (sourceNode !== undefined) sourceNode.load--
      byId.get(to)!.load++
      return true
    }
    const unplaced: Array<readonly [name: string, from: string]> = []
    yield* collectRunning(directory, sworm, {}, ({ name }, { claim, section }) => {
      const from = nodeOf(section)
      if (claim.spec !== undefined && !cordonedIds.has(from) && !place(name, from)) unplaced.push([name, from])
    })
    // The processes that found no node are tried again, since the simulated moves may have made room.
    const homeless: Array<string> = []
    yield* inSlices(unplaced, ([name, from]) => {
      if (!place(name, from)) homeless.push(name)
    })
    return { moves, homeless, loads: new Map(candidates.map(({ id, load }) => [id, load])) }
  }
)
