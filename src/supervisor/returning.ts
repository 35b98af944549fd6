/**
 * Rejoining after an eviction (PROTOCOL R11): this node was away for longer than the others keep tombstones for it, so
 * its view of other nodes may contain registrations that have ended since. It drops that view and learns it anew. Its
 * own processes are registered again where the name is free, and stopped where somebody has it.
 *
 * If three sides meet at once, each may yield to another. The last node to rejoin then has no cluster to return to: it keeps
 * all names that it knew, whatever `onReturn` says.
 */
import { Effect } from "effect"
import {
  asTombstoneEntries,
  type Claim,
  type EndReason,
  type Held,
  registrationsOf,
  union
} from "../protocol/rules/claims.ts"
import { isLapse, lapsedIn, originOf, registrationId, type SectionId } from "../protocol/rules/ids.ts"
import { areDifferentLives, hasLife } from "../protocol/rules/lives.ts"
import { parseKey } from "../protocol/wire/wire.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import type { Adopted } from "../node/launcher.ts"
import type { FinalStates } from "../storage/snapshots/finalStates.ts"
import { keyOf } from "../util/keyOf.ts"
import type { Convergence } from "../membership/backend.ts"

interface OwnName {
  readonly sworm: string
  readonly name: string
  readonly claim: Claim
  /** The process that had the name before. */
  readonly process: LocalProcess | undefined
  readonly adopted?: Adopted | undefined
}

type OwnNames = ReadonlyArray<OwnName>

/** The last known state of a name. */
interface Known {
  readonly sworm: string
  readonly name: string
  readonly epoch: number
  readonly top: Held | undefined
  /** Registrations that have ended. */
  readonly ended: ReadonlyArray<string>
  readonly reason: EndReason
}

/**
 * Fate of this node's processes. `"merge"`: another run with the same id had replaced this node for a while
 * (R15), and others may have restarted the processes; duplicates are merged as after a partition.
 */
export type ReturnMode = "register" | "stop" | "merge"

export const comeBack = (
  core: Core,
  finalStates: FinalStates,
  convergence: Convergence,
  mode: ReturnMode
): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { processes } = core.parts
    const known = knownOf(core, convergence)
    const own = ownOf(core)
    core.names.clear()
    // The sources of these instances will never commit their moves.
    for (const process of [...processes.all()]) {
      if (process.status === "prepared") finalStates.exit(process, "superseded")
    }
    return Effect.flatMap(convergence.rejoin(), ({ isLast }) => {
      pass(core, known)
      // under their old registrations, so that the ends which the others have published apply
      const settled = settle(core, finalStates, own, isLast && mode === "stop" ? "merge" : mode)
      if (isLast) preserveNamesOfOthers(core, known, () => true)
      else if (mode === "register") preserveNamesOfOthers(core, known, convergence.isForgotten)
      return settled
    })
  })

/** This node's running processes, and names that wait here for a host. */
const ownOf = (core: Core): OwnNames => {
  const { directory, processes, sections: { replica } } = core.parts
  const own: Array<OwnName> = []
  for (const key of replica.keysOf(replica.own)) {
    const parsed = parseKey(key)
    if (parsed?._tag !== "Name") continue
    const { name, sworm } = parsed
    const claim = core.names.entry(sworm, name)?.claim
    if (claim === undefined) continue
    const process = processes.get(sworm, name)
    if (isServing(claim)) own.push({ sworm, name, claim, process, adopted: core.adopted.get(keyOf(sworm, name)) })
    // a released name belongs to its successor, unless that only prepared it: prepared copies are dropped, too
    else if (claim.mode === "released" && !directory.view(sworm, name).claims.some((held) => isServing(held.claim))) {
      own.push({ sworm, name, claim: { ...claim, successor: undefined }, process })
    }
  }
  return own
}

const isServing = ({ mode }: Claim): boolean => mode === "live" || mode === "adopted"

/**
 * Preserves names of other nodes of this node's former partition that nobody else knows: if those nodes are dead, any
 * host can start them. `hasLostClaims`: whether the cluster lacks what a section had.
 */
const preserveNamesOfOthers = (
  core: Core,
  known: ReadonlyArray<Known>,
  hasLostClaims: (section: SectionId) => boolean
): void => {
  const { directory, node } = core.parts
  for (const { name, sworm, top } of known) {
    if (top === undefined || top.section === node.section || top.claim.spec === undefined) continue
    if (top.claim.mode === "adopted") continue
    if (!hasLostClaims(top.section) || directory.view(sworm, name).claims.length > 0) continue
    const epoch = core.names.nextEpoch(sworm, name)
    const { claim: from, section: successor } = top
    core.names.apply(sworm, name, { _tag: "Decline", from, epoch, registrations: from.registrations, successor })
  }
}

/** Whether a name waits for any host, or for `holder`. */
const isWaiting = ({ mode, successor }: Claim, holder?: SectionId): boolean =>
  mode === "released" && (successor === undefined || successor === holder)

const knownOf = (core: Core, convergence: Convergence): ReadonlyArray<Known> => {
  const { directory } = core.parts
  const known: Array<Known> = []
  for (const { name, sworm, view } of directory.slots()) {
    const { claims, endReason: reason = "Unregistered", highestEpoch: epoch, tombed } = view
    known.push({ sworm, name, epoch, top: claims[0], ended: asTombstoneEntries(view, tombed), reason })
    convergence.raiseFloor(epoch)
  }
  return known
}

/**
 * Publishes what ended in this node's partition (R2). Other nodes may also have seen epochs that were used there, so an
 * empty tombstone makes the holder continue above them (H5).
 */
const pass = (core: Core, known: ReadonlyArray<Known>): void => {
  for (const { ended, epoch, name, reason, sworm, top: before } of known) {
    const { claims } = core.parts.directory.view(sworm, name)
    const [top] = claims
    if (top === undefined) continue
    const origins = registrationsOf(claims).map(originOf)
    const registrations = ended.filter((id) => origins.includes(originOf(isLapse(id) ? lapsedIn(id) : id)))
    const isAbove = top.claim.epoch > epoch || (top.claim.epoch === epoch && top.section === before?.section)
    if (registrations.length > 0 || !isAbove) {
      core.names.apply(sworm, name, { _tag: "Inherit", tombstone: { registrations, epoch, reason } })
    }
  }
}

/** Runs once this node has the cluster's current view. */
const settle = (core: Core, finalStates: FinalStates, own: OwnNames, mode: ReturnMode): Effect.Effect<void> => {
  const { directory, node, processes } = core.parts
  let [kept, stopped] = [0, 0]
  const closing: Array<Effect.Effect<void>> = []
  for (const one of own) {
    const { claim, name, process, sworm } = one
    // the process ended meanwhile
    if (process !== undefined && processes.get(sworm, name) !== process) continue
    if (claim.mode === "adopted" && core.adopted.get(keyOf(sworm, name)) !== one.adopted) continue
    const others = directory.view(sworm, name).claims
    const already = core.names.entry(sworm, name)?.claim
    // reserved for this node by the others, and resumed already
    if (already !== undefined && isServing(already)) kept++
    else if (mode === "merge") {
      write(core, finalStates, resumed(core, one))
      kept++
    } else if (mode === "register" && others.every((other) => isWaiting(other.claim, node.section))) {
      // a durable name may be asleep, or have ended. Its record tells that only by the old registrations
      const isAlone = others.length === 0 || areDifferentLives(claim.registrations, registrationsOf(others))
      const resumes = hasLife(claim) || (processes.hosted(sworm)?.names === "durable" && isAlone)
      write(core, finalStates, resumes ? resumed(core, one) : registeredAnew(core, one, registrationsOf(others)))
      kept++
    } else if (!isWaiting(claim)) {
      closing.push(stop(core, finalStates, one, mode === "register"))
      stopped++
    }
  }
  core.reports.emit({ _tag: "Returned", node: node.id, kept, stopped })
  return Effect.forEach(closing, (close) => close, { concurrency: "unbounded", discard: true })
}

const registeredAnew = (core: Core, own: OwnName, waiting: ReadonlyArray<string>): OwnName => {
  const { claim, name, process, sworm } = own
  const { node, stamps, wallMs } = core.parts
  const epoch = core.names.nextEpoch(sworm, name)
  const start = stamps.next(wallMs())
  // a row tells only by the old registrations that its process has ended
  const hasRow = process?.snapshots?.storage.storesOrders(process) === true
  // numbered by a stamp, far above the registrations that callers on this node make
  const registrations = union(hasRow ? claim.registrations : [registrationId(start, node.section)], waiting)
  return { ...own, claim: { ...claim, epoch, registrations, merged: [], start } }
}

/**
 * Resumes a process under its old registrations. If those have ended, or a duplicate exists, the reconciler handles that.
 */
const resumed = (core: Core, own: OwnName): OwnName => {
  const { claim, name, sworm } = own
  const { directory, members } = core.parts
  const isElsewhere = directory.view(sworm, name).claims
    .some((other) => isServing(other.claim) && !members.isGone(other.section))
  // the replaced run's claim has the same epoch, and others have seen it as a fencing token
  const epoch = isElsewhere ? claim.epoch : core.names.nextEpoch(sworm, name)
  return { ...own, claim: { ...claim, epoch } }
}

const write = (core: Core, finalStates: FinalStates, { claim: anew, name, process, sworm }: OwnName): void => {
  const isRunning = process !== undefined && process.status !== "restarting"
  if (isRunning) {
    return void core.names.apply(sworm, name, { _tag: "Start", claim: core.names.withEarly(process, anew) })
  }
  if (anew.mode !== "live") return void core.names.apply(sworm, name, { _tag: "Start", claim: anew })
  // a crashed process could not restart without a claim: its home starts it
  if (process !== undefined) finalStates.exit(process, "superseded")
  const { epoch, registrations } = anew
  core.names.apply(sworm, name, { _tag: "Decline", from: anew, epoch, registrations, successor: undefined })
}

const stop = (core: Core, finalStates: FinalStates, own: OwnName, isLost: boolean): Effect.Effect<void> => {
  const { claim: before, name, process, sworm } = own
  if (before.mode === "live" && process?.type.hasState === true && !hasLife(before)) {
    const detail = "its node has returned after the cluster had forgotten it"
    core.reports.emit({ _tag: "StateDropped", ref: process.ref, detail })
  }
  if (process !== undefined) return finalStates.exit(process, "superseded")
  core.launcher.letGo(sworm, name, undefined, isLost ? { before } : undefined)
  return Effect.void
}
