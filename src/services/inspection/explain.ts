/** Explains why a process runs where it does. Nothing here changes any state. */
import { Effect } from "effect"
import { UNREADABLE_RECORD } from "../../durable/names/storeAccess.ts"
import type { Core } from "../../node/core.ts"
import { whyHostIsNotDurable } from "../../node/placement/durableHosts.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { whyTypeIsMissing } from "../../node/placement/missingTypes.ts"
import type { Held } from "../../protocol/rules/claims.ts"
import { historyOf } from "../../protocol/rules/history.ts"
import { stampMillis } from "../../protocol/rules/hybridClock.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { remainingStayMs } from "../../protocol/rules/quarantine.ts"
import type { DurableEntry } from "../../Registry.ts"
import { registrarOf } from "../../registry/registrarOf.ts"
import type { Explanation } from "../../Supervisor.ts"
import { whyWaiting } from "../../supervisor/whyWaiting.ts"
import type { InspectedParts } from "./inspectedParts.ts"
import { inspectOnHost } from "./inspectOnHost.ts"
import { findSleepingName } from "./sleepingNames.ts"

const ASLEEP_REASON = "it sleeps: only the store knows it, and its next message wakes it"

const statusOf = ({ parts: { directory } }: Core, top: Held | undefined, isClaimed: boolean): Explanation["status"] => {
  if (top === undefined) return isClaimed ? "waiting" : "not registered"
  if (directory.isGone(top.section)) return "waiting"
  if (top.claim.mode === "adopted") return "adopted"
  if (top.claim.mode === "prepared") return "moving"
  return top.claim.extras?.isDown === true ? "down" : "running"
}

/**
 * Explains where a process runs and why. Combines this node's view of the process with the status and history that the
 * process's node and other nodes report.
 */
export const explain = Effect.fnUntraced(
  function* (engine: InspectedParts, sworm: string, name: string): Effect.fn.Return<Explanation> {
    const { core: { hosts, parts: { directory } }, processReports } = engine
    const slot = directory.resolve(sworm, name)
    // A name that is missing from the registry is looked up in the store, since its process may be asleep. Such a
    // process has no node and no history.
    if (slot === undefined) {
      const storedEntry = (yield* storedEntryOf(engine, sworm, name)) ?? (yield* findSleepingName(engine, sworm, name))
      const explanation = { ...localExplanation(engine, sworm, storedEntry?.name ?? name), history: [] }
      if (storedEntry === undefined) return explanation
      // A missing type means that the name's record in the store is unreadable, since every readable record has a
      // type.
      const why = storedEntry.type === undefined ? UNREADABLE_RECORD : whyTypeIsMissing(hosts, sworm, storedEntry.type)
      return { ...explanation, status: why === undefined ? "passive" : "waiting", why: why ?? ASLEEP_REASON }
    }
    const holder = directory.ref(sworm, name)?.node
    const reports = [
      processReports.collectReports(sworm, slot.name, holder),
      remoteExplanation(engine, sworm, slot.name)
    ] as const
    const [{ accounts, holdUp, status }, reason] = yield* Effect.all(reports, { concurrency: "unbounded" })
    const explanation = { ...localExplanation(engine, sworm, name), ...reason }
    const isPassive = explanation.status === "running" && explanation.holder?.node === holder && status === "passive"
    return {
      ...explanation,
      status: isPassive ? "passive" : explanation.status,
      why: holdUp ?? explanation.why,
      history: historyOf(accounts, slot.top?.claim)
    }
  }
)

/**
 * Requests the explanation of a process from a node that knows more than this node. Only the hosts of a sworm know its
 * placement. If the process is waiting to start, only the node that placement has picked for it knows why the start
 * fails. If the process runs away from its home, only its node knows whether a manual move keeps it there.
 */
const remoteExplanation = (
  engine: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<Partial<Pick<Explanation, "home" | "pendingMove" | "why">>> => {
  const { core } = engine
  const { directory, node, processes } = core.parts
  const holder = directory.ref(sworm, name)?.node
  const { home } = localExplanation(engine, sworm, name)
  const host = processes.hosted(sworm) === undefined
    ? holder ?? core.hosts.candidates(sworm)[0]?.id
    : home === undefined || home === holder
    ? undefined
    : holder ?? home
  if (host === undefined || host === node.id) return Effect.succeed({})
  return Effect.map(
    inspectOnHost(core, host, sworm, name),
    (inspection) =>
      inspection === undefined
        ? {}
        : { home: inspection.home, pendingMove: inspection.pendingMove, why: inspection.why }
  )
}

/**
 * Reads the entry of a process from the store. Returns `undefined` if there is no entry, if the store doesn't
 * respond, or if the caller can't wait (`Effect.runSync`).
 */
const storedEntryOf = (
  { core, names }: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<DurableEntry | undefined> =>
  Effect.withFiber(({ cache: { scheduler } }) =>
    core.parts.directory.isStored(sworm) && scheduler.executionMode !== "sync"
      ? Effect.match(names.page(sworm, { prefix: name, limit: 1 }), {
        onFailure: () => undefined,
        onSuccess: ([first]) => first?.name === name ? first : undefined
      })
      : Effect.undefined
  )

/** Explains a name from this node's own data, without any request. */
export const localExplanation = (
  { core, manualMoves, rebalancer, takeovers }: InspectedParts,
  sworm: string,
  name: string
): Omit<Explanation, "history"> => {
  const { directory, node, processes } = core.parts
  const slot = directory.resolve(sworm, name)
  const top = slot?.top
  const registeredName = slot?.name ?? name
  const claims = slot?.view.claims ?? []
  const hosted = processes.hosted(sworm)
  const type = claims.find(({ claim }) => claim.spec !== undefined)?.claim.spec?.type
  const isSticky = hosted?.placement.isSticky === true
  const home = hosted === undefined || type === undefined || isSticky
    ? undefined
    : core.nodeSelector.home(hosted, registeredName, type)?.id
  const placement = hosted?.placement.name ?? remotePlacementName(core, sworm) ?? "unknown"
  const holder = slot === undefined ? undefined : directory.ref(sworm, name)
  const process = processes.get(sworm, registeredName)
  const status = statusOf(core, top, claims.length > 0)
  const isHolderCordoned = core.hosts.of(sworm).some(({ id, isCordoned }) => id === holder?.node && isCordoned)
  const isStaying =
    remainingStayMs(top?.claim.extras?.suspicion, core.parts.members.view().present, core.parts.wallMs()) > 0
  const moveTarget = isStaying
    ? undefined
    : process === undefined
    ? holder !== undefined && home !== undefined && home !== holder.node && !isHolderCordoned ? home : undefined
    : rebalancer.target(process)
  const isKeptByManualMove = process !== undefined && manualMoves.has(process) &&
    hosted?.redistribution === "active" && home !== undefined && home !== node.id
  const isCandidate = ({ section }: Host): boolean =>
    whyHostIsNotDurable(directory, sworm, registeredName, section) === undefined
  return {
    name: registeredName,
    home,
    holder,
    status,
    why: isHolderCordoned && status === "running"
      ? `"${
        holder!.node
      }" is cordoned and keeps its processes: this process stays there until the node is drained or uncordoned`
      : status === "waiting"
      ? whyWaiting(core, takeovers, sworm, registeredName)
      : status === "running" && isKeptByManualMove
      ? `it was moved to "${node.id}" manually: it stays there until the hosts of "${sworm}" or their labels change`
      : placementReason(core, sworm, status, isStaying, holder?.node, home),
    placement,
    candidates: core.hosts.candidates(sworm, type).filter(isCandidate).map(({ id, load }) => ({ node: id, load })),
    registrar: registrarOf(core.parts.members, name),
    pendingMove: moveTarget === (holder?.node ?? node.id) || isFull(core, sworm, moveTarget) ? undefined : moveTarget,
    keptBy: (top?.claim.extras?.replicas?.nodes ?? []).map(nodeOf),
    aliveSince: top === undefined ? undefined : stampMillis(top.claim.continuity)
  }
}

const remotePlacementName = (core: Core, sworm: string): string | undefined => {
  const [host] = core.hosts.candidates(sworm)
  return host && core.parts.directory.offer(sworm, host.section)?.placement
}

const isFull = ({ hosts }: Core, sworm: string, id: string | undefined): boolean =>
  id !== undefined && hosts.at(sworm, id)?.hasRoom === false

const placementReason = (
  core: Core,
  sworm: string,
  status: Explanation["status"],
  isStaying: boolean,
  holder?: string,
  home?: string
): string => {
  const hosted = core.parts.processes.hosted(sworm)
  if (status === "not registered") return "no registration of it is known here"
  if (status === "adopted") return "it was adopted on its node, and ends with it"
  if (status === "moving") return `it is being moved to "${holder}"`
  if (hosted === undefined) {
    return `it runs on "${holder}"; this node doesn't host "${sworm}", and no node that does has answered`
  }
  const { isSticky, name: placement } = hosted.placement
  if (isSticky === true) return `${placement} put it on "${holder}", and leaves it there`
  if (home === undefined) return `${placement} accepts no node for it: it stays where it is`
  const choice = placement.startsWith("rendezvous/")
    ? `its name hashes to "${home}"`
    : `the placement "${placement.replace(HASH_SUFFIX, "")}" chooses "${home}"`
  if (home === holder) {
    const hosts = core.hosts.candidates(sworm).length
    return hosts === 1
      ? `"${home}" is the only node that hosts "${sworm}"`
      : `${choice}, of ${hosts} that host "${sworm}"`
  }
  if (isFull(core, sworm, home)) return `${choice}, which is full: it stays where it is until that node has room`
  if (hosted.redistribution === "passive") return `${choice}, but redistribution is passive: it stays where it is`
  return isStaying
    ? `${choice}, but it has failed over repeatedly: it stays where it is until the youngest node has proven stable`
    : `${choice}: it is about to move, unless its process type keeps it`
}

/** Matches the suffix that the names of hashing placements have. */
const HASH_SUFFIX = /\/murmur3-32\/\d+$/
