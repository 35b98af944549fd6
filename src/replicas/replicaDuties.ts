/** Tells a drain which processes of other nodes still rely on this node as their replica. */
import type { Duty } from "../Handoff.ts"
import type { Core } from "../node/core.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Held } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"

/**
 * Whether a process prefers another host to this cordoned node as its replica. `replication.ts` prefers a machine without a
 * copy even to a node that isn't cordoned.
 */
const hasBetterReplica = (
  { hosts, parts: { directory, machine, node } }: Core,
  sworm: string,
  { claim, section }: Held
): boolean => {
  const machineOf = (host: SectionId): string => directory.offer(sworm, host)?.machine ?? host
  const others = [section, ...extrasOf(claim).replicas?.nodes ?? []].filter((one) => one !== node.section)
  const isUsed = (candidate: string): boolean => others.some((other) => machineOf(other) === candidate)
  return hosts.hostListsOfSworm(sworm, claim.spec?.type).uncordoned.some((host) =>
    !others.includes(host.section) && (isUsed(machine ?? node.section) || !isUsed(machineOf(host.section)))
  )
}

/** Returns one duty for each sworm with such processes. It is passing while any of them has yet to change its replica. */
export const replicaDuties = (core: Core, table: SnapshotTable): ReadonlyArray<Duty> => {
  const { directory, node } = core.parts
  const duties = new Map<string, Duty>()
  for (const [sworm, name] of table.names()) {
    if (duties.get(sworm)?.isPassing === true || table.of(keyOf(sworm, name)).length === 0) continue
    const [top] = directory.view(sworm, name).claims
    if (top === undefined || top.section === node.section) continue
    // A process without any list has just moved, and has no other replica yet.
    if (extrasOf(top.claim).replicas?.nodes.includes(node.section) === false) continue
    const isPassing = hasBetterReplica(core, sworm, top)
    const detail = isPassing
      ? `"${name}" has not found another replica yet`
      : `no other node can be the replica of "${name}"`
    if (isPassing || !duties.has(sworm)) duties.set(sworm, { sworm, kind: "replicas", isPassing, detail })
  }
  return [...duties.values()]
}
