/**
 * Explains what a registered process waits for while no node runs it. `explain` and the log use this function, which
 * changes nothing.
 */
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import { whyNoHostIsDurable } from "../node/placement/durableHosts.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { describeFailedStart } from "../protocol/wire/failureText.ts"
import type { Core } from "../node/core.ts"
import type { Takeovers } from "./takeover.ts"
import { whyTypeIsMissing } from "../node/placement/missingTypes.ts"

export const whyWaiting = (core: Core, takeovers: Takeovers, sworm: string, name: string): string => {
  const { directory, node, processes } = core.parts
  const { claims } = directory.view(sworm, name)
  const hosted = processes.hosted(sworm)
  const type = claims.find(({ claim }) => claim.spec !== undefined)?.claim.spec?.type
  const obstacle = directory.whyNot(sworm, name) ?? whyTypeIsMissing(core.hosts, sworm, type) ??
    whyNoHostIsDurable(core.hosts, directory, sworm, name) ?? whyNoNodeMayStart(core, hosted, sworm, name, type)
  if (obstacle !== undefined) return obstacle
  const instance = claims.find(({ claim, section }) => claim.mode !== "released" && !directory.isGone(section))
  if (instance !== undefined) return `it waits for its copy on "${nodeOf(instance.section)}" to take it over`
  const successor = claims[0]?.claim.successor
  if (successor !== undefined && successor !== node.section && !directory.isGone(successor)) {
    return `it was released to "${nodeOf(successor)}", and waits for that node to claim it`
  }
  const failure = describeFailedStart(takeovers.lastFailure(sworm, name))
  if (failure !== undefined) return failure
  if (core.nameLocks.isLocked(sworm, name)) {
    return `"${node.id}" is starting it, and waits for its state, its init, or the node that it has asked`
  }
  const home = hosted === undefined || type === undefined ? undefined : core.nodeSelector.home(hosted, name, type)?.id
  return `its node is gone or has released it: it waits for ${home === undefined ? "another" : `"${home}"`} to start it`
}

/** Returns the reason why no node may start the process now, if there is one. */
const whyNoNodeMayStart = (
  { hosts, nodeSelector, quorum }: Core,
  hosted: Hosted | undefined,
  sworm: string,
  name: string,
  type: string | undefined
): string | undefined => {
  const hostCount = hosts.candidates(sworm).length
  if (hostCount === 0) return `no node hosts "${sworm}" now: it starts when one does`
  if (hosted === undefined) return undefined
  const { placement } = hosted
  if (!quorum.holds(hosted)) {
    return hostCount < (placement.quorum ?? 0)
      ? `${hostCount} nodes host "${sworm}", its quorum is ${placement.quorum}: it starts when the quorum is reached`
      : "this node is not in contact with enough members, or has no lease: it starts on a node that is"
  }
  if (!quorum.mayStart(hosted)) {
    return "a dead member may still run it: it starts when that member has certainly stopped"
  }
  if (type === undefined) return undefined
  if (placement.isSticky !== true && nodeSelector.home(hosted, name, type) === undefined) {
    return `${placement.name} accepts none of the ${hostCount} nodes that host it: it starts when an eligible node joins`
  }
  // Placement chooses a full node only if no node has room.
  const next = nodeSelector.target(hosted, name, type, "")?.id
  return next !== undefined && hosts.at(sworm, next)?.hasRoom === false
    ? `no node that may run it has room: it starts when a node has room, or when another node hosts "${sworm}"`
    : undefined
}
