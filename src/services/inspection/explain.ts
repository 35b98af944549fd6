/** Explains why a name is where it is, and simulates changes of placement. Read-only. */
import { Effect } from "effect"
import type { Candidate, Placement } from "../../Placement.ts"
import { markedType } from "../../protocol/rules/claimExtras.ts"
import type { Held } from "../../protocol/rules/claims.ts"
import { historyOf } from "../../protocol/rules/history.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { stampMillis } from "../../protocol/rules/stamp.ts"
import { pickOf } from "../../util/withoutQuorum.ts"
import type { Explanation, Plan, PlanChange } from "../../Supervisor.ts"
import type { InspectedParts } from "./parts.ts"
import { inspectAt } from "./inspecting.ts"
import type { Core } from "../../node/core.ts"
import { UNREADABLE_RECORD } from "../../storage/names/storeAccess.ts"
import type { DurableEntry } from "../../Registry.ts"
import { registrarOf } from "../../registry/registrarOf.ts"
import { isMarked } from "../../node/placement/sendHosts.ts"
import { whyTypeIsMissing } from "../../node/placement/missingTypes.ts"
import { whyWaiting } from "../../supervisor/whyWaiting.ts"
import { findAsleep } from "./sleepingNames.ts"
import { presentNames } from "../../node/directory/presentNames.ts"

const ASLEEP = "it sleeps: only the store of names knows it, and its next message wakes it"

const statusOf = ({ parts: { directory } }: Core, top: Held | undefined, isClaimed: boolean): Explanation["status"] => {
  if (top === undefined) return isClaimed ? "waiting" : "not registered"
  if (directory.isGone(top.section)) return "waiting"
  if (top.claim.mode === "adopted") return "adopted"
  if (top.claim.mode === "prepared") return "moving"
  return top.claim.extras?.isDown === true ? "down" : "running"
}

/** Combines this node's view of a name with what the holder and others report: status and history. */
export const explain = Effect.fnUntraced(
  function* (engine: InspectedParts, sworm: string, name: string): Effect.fn.Return<Explanation> {
    const { core: { hosts, parts: { directory } }, witnesses } = engine
    const slot = directory.resolve(sworm, name)
    // an unknown name needs no requests to other nodes
    if (slot === undefined) {
      const asleep = (yield* inStore(engine, sworm, name)) ?? (yield* findAsleep(engine, sworm, name))
      const explanation = { ...known(engine, sworm, asleep?.name ?? name), history: [] }
      if (asleep === undefined) return explanation
      // every readable record has a type
      const why = asleep.type === undefined ? UNREADABLE_RECORD : whyTypeIsMissing(hosts, sworm, asleep.type)
      return { ...explanation, status: why === undefined ? "passive" : "waiting", why: why ?? ASLEEP }
    }
    const holder = directory.ref(sworm, name)?.node
    const asked = [witnesses.ask(sworm, slot.name, holder), reasonElsewhere(engine, sworm, slot.name)] as const
    const [{ accounts, holdUp, status }, reason] = yield* Effect.all(asked, { concurrency: "unbounded" })
    const explanation = { ...known(engine, sworm, name), ...reason }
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
 * Only nodes that host a sworm know its placement, and so the reason for the place of a name. Only the home of a name that
 * waits knows why its start fails.
 */
const reasonElsewhere = (
  engine: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<Partial<Pick<Explanation, "home" | "pendingMove" | "why">>> => {
  const { core } = engine
  const { directory, node, processes } = core.parts
  const holder = directory.ref(sworm, name)?.node
  const host = processes.hosted(sworm) === undefined
    ? holder ?? core.hosts.candidates(sworm)[0]?.id
    : holder === undefined
    ? known(engine, sworm, name).home
    : undefined
  if (host === undefined || host === node.id) return Effect.succeed({})
  return Effect.map(
    inspectAt(core, host, sworm, name),
    (found) => found === undefined ? {} : { home: found.home, pendingMove: found.pendingMove, why: found.why }
  )
}

/**
 * The entry of a process that only the store knows; `undefined` if there is none, if the store does not answer, or if the
 * caller can't wait (`Effect.runSync`).
 */
const inStore = (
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

/** What this node knows without asking others. */
export const known = (
  { core, redistribution, takeovers }: InspectedParts,
  sworm: string,
  name: string
): Omit<Explanation, "history"> => {
  const { directory, node, processes } = core.parts
  const slot = directory.resolve(sworm, name)
  const top = slot?.top
  const primary = slot?.name ?? name
  const claims = slot?.view.claims ?? []
  const hosted = processes.hosted(sworm)
  const type = claims.find(({ claim }) => claim.spec !== undefined)?.claim.spec?.type
  const isSticky = hosted?.placement.isSticky === true
  const home = hosted === undefined || type === undefined || isSticky
    ? undefined
    : core.placing.home(hosted, primary, type)?.id
  const placement = hosted?.placement.name ?? placementElsewhere(core, sworm) ?? "unknown"
  const holder = slot === undefined ? undefined : directory.ref(sworm, name)
  const process = processes.get(sworm, primary)
  const status = statusOf(core, top, claims.length > 0)
  const stays = core.hosts.of(sworm).some(({ id, isCordoned }) => id === holder?.node && isCordoned)
  const pending = process === undefined
    ? holder !== undefined && home !== undefined && home !== holder.node && !stays ? home : undefined
    : redistribution.target(process)
  const offered = type !== undefined && isMarked(directory, sworm, primary) ? markedType(type) : type
  return {
    name: primary,
    home,
    holder,
    status,
    why: stays && status === "running"
      ? `"${
        holder!.node
      }" is cordoned and keeps its processes: this process stays there until the node is drained or uncordoned`
      : status === "waiting"
      ? whyWaiting(core, takeovers, sworm, primary)
      : why(core, sworm, status, holder?.node, home),
    placement,
    candidates: core.hosts.candidates(sworm, offered).map(({ id, load }) => ({ node: id, load })),
    registrar: registrarOf(core.parts.members, name),
    pendingMove: pending === (holder?.node ?? node.id) || isFull(core, sworm, pending) ? undefined : pending,
    keptBy: (top?.claim.extras?.replicas?.nodes ?? []).map(nodeOf),
    aliveSince: top === undefined ? undefined : stampMillis(top.claim.continuity)
  }
}

const placementElsewhere = (core: Core, sworm: string): string | undefined => {
  const [host] = core.hosts.candidates(sworm)
  return host && core.parts.directory.offer(sworm, host.section)?.placement
}

const isFull = ({ hosts }: Core, sworm: string, id: string | undefined): boolean =>
  id !== undefined && hosts.at(sworm, id)?.hasRoom === false

const why = (core: Core, sworm: string, status: Explanation["status"], holder?: string, home?: string): string => {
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
  const wanted = placement.startsWith("rendezvous/")
    ? `its name hashes to "${home}"`
    : `the placement "${placement.replace(HASH, "")}" chooses "${home}"`
  if (home === holder) {
    const hosts = core.hosts.candidates(sworm).length
    return hosts === 1
      ? `"${home}" is the only node that hosts "${sworm}"`
      : `${wanted}, of ${hosts} that host "${sworm}"`
  }
  if (isFull(core, sworm, home)) return `${wanted}, which is full: it stays where it is until that node has room`
  return hosted.redistribution === "passive"
    ? `${wanted}, but redistribution is passive: it stays where it is`
    : `${wanted}: it is about to move, unless its process type keeps it`
}

/** The end of the names of placements that hash. */
const HASH = /\/murmur3-32\/\d+$/

// ---- simulation of changes

interface Planned extends Candidate {
  load: number
  readonly max: number
}

/** A hypothetical set of nodes; loads rise as names are placed. */
const candidatesOf = (core: Core, sworm: string, change: PlanChange): Array<Planned> => {
  const without = new Set(change.without ?? [])
  const hosts = core.hosts.of(sworm).filter(({ id }) => !without.has(id))
  const open = hosts.filter(({ isCordoned }) => !isCordoned)
  const remainingHosts = open.length > 0 || (change.with ?? []).length > 0 ? open : hosts
  const max = core.parts.processes.hosted(sworm)?.maxChildren ?? Infinity
  const added = (change.with ?? []).map(({ id, labels = {} }) => ({ id, labels, hash: hash32(id), load: 0, max }))
  return [...remainingHosts.map(({ hash, id, labels, load, max }) => ({ hash, id, labels, load, max })), ...added]
}

const hasRoom = ({ load, max }: Planned): boolean => load < max

const placeBy = (
  placement: Placement,
  name: string,
  from: string,
  candidates: ReadonlyArray<Planned>
): Candidate | undefined => {
  if (candidates.length < (placement.quorum ?? 0)) return undefined
  const pick = pickOf(placement)
  const here = candidates.find(({ id }) => id === from)
  const stays = here !== undefined && (placement.allows?.(name, here) ?? true) ? here : undefined
  const isSticky = placement.isSticky === true
  if (isSticky && stays !== undefined && stays.load <= (placement.limit?.(stays, candidates) ?? Infinity)) return stays
  const first = pick(name, candidates)
  if (first === undefined || first.id === from || candidates.some((one) => one.id === first.id && hasRoom(one))) {
    return first
  }
  return isSticky || stays === undefined ? pick(name, candidates.filter(hasRoom)) ?? stays : stays
}

export const plan = (core: Core, sworm: string, change: PlanChange): Plan | undefined => {
  const { directory, processes } = core.parts
  const placement = change.placement ?? processes.hosted(sworm)?.placement
  if (placement === undefined) return undefined
  const candidates = candidatesOf(core, sworm, change)
  // a cordoned node neither receives nor gives away processes
  const cordoned = core.hosts.of(sworm).filter(({ id, isCordoned }) => isCordoned && !change.without?.includes(id))
  const cordonedIds = new Set(cordoned.map(({ id }) => id))
  const byId = new Map(candidates.map((candidate) => [candidate.id, candidate]))
  const moves: Array<Plan["moves"][number]> = []
  const place = (name: string, from: string): boolean => {
    const to = placeBy(placement, name, from, candidates)?.id
    if (to === undefined) return false
    if (to === from) return true
    moves.push({ name, from, to })
    const left = byId.get(from)
    if (left !== undefined) left.load--
    byId.get(to)!.load++
    return true
  }
  const waiting: Array<readonly [name: string, from: string]> = []
  for (const [{ name }, { claim, section }] of presentNames(directory, sworm)) {
    const from = nodeOf(section)
    if (claim.spec === undefined || cordonedIds.has(from)) continue
    if (!place(name, from)) waiting.push([name, from])
  }
  // moves may have made room elsewhere
  const homeless = waiting.filter(([name, from]) => !place(name, from)).map(([name]) => name)
  return { moves, homeless, loads: new Map(candidates.map(({ id, load }) => [id, load])) }
}
