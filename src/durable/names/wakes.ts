/**
 * Wakes a process on the node that is to run it. That node acquires the name, releases the record's claim to itself, and
 * starts the process as in a failover (`supervisor/takeover.ts`), from the row that the acquisition has returned.
 *
 * If the process doesn't start here, its claim stays released without a successor, and its home starts it.
 */
import { Effect, Exit } from "effect"
import type { WakeResult } from "../../kinds/sleepingNames.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { claimToWake } from "../../protocol/rules/durableNames.ts"
import { isCompleted } from "../../util/effect/exits.ts"
import type { LateBound } from "../../util/lateBound.ts"
import type { AcquiredRows } from "../store/acquiredRows.ts"
import type { AcquiredName, Acquisitions } from "./acquisitions.ts"
import type { DurableNames } from "./durableNames.ts"
import type { NameLookups, Sleeping } from "./nameLookups.ts"
import type { OwnedNames } from "./ownedNames.ts"
import type { OwnerBackend } from "./ownerBackend.ts"

export const absentResult: Exit.Exit<WakeResult> = Exit.succeed("absent")
export const comingResult: Exit.Exit<WakeResult> = Exit.succeed("coming")
export const failedResult = (lookupError: string): Exit.Exit<WakeResult> => Exit.succeed({ lookupError })

/** Starts a sleeping process on this node, which must hold the name's lock, own the name, and be the successor in its claim. */
export type StartWoken = (sworm: string, name: string) => Effect.Effect<unknown>

export interface WakesParts {
  readonly core: Core
  readonly acquiredRows: AcquiredRows
  readonly acquisitions: Acquisitions
  readonly backend: OwnerBackend
  readonly durable: DurableNames
  readonly nameLookups: NameLookups
  readonly owned: OwnedNames
  readonly startWoken: LateBound<StartWoken>
}

export class Wakes {
  readonly #parts: WakesParts

  constructor(parts: WakesParts) {
    this.#parts = parts
  }

  /** Wakes the process with a name or an alias. The record is read first unless the process would certainly run here. */
  wake(sworm: string, name: string): Effect.Effect<WakeResult> {
    const { core: { nodeSelector, parts: { node, processes } }, nameLookups } = this.#parts
    const hosted = processes.hosted(sworm)
    const isHome = hosted !== undefined && hosted.placement.isSticky !== true &&
      hosted.types.keys().every((type) => nodeSelector.home(hosted, name, type)?.id === node.id)
    return isHome ? this.wakeHere(sworm, name, true) : Effect.matchEffect(nameLookups.read(sworm, name), {
      onFailure: failedResult,
      onSuccess: (sleeping) => sleeping === undefined ? absentResult : this.wakeAtTarget(sworm, sleeping)
    })
  }

  /** Asks the node that the placement selects to wake a process. If that node doesn't respond, this node acquires the name. */
  wakeAtTarget(sworm: string, { claim, name }: Sleeping): Effect.Effect<WakeResult> {
    const { core: { nodeSelector, parts: { node, processes, requests } }, durable } = this.#parts
    const hosted = processes.hosted(sworm)
    const target = hosted && claim.spec && nodeSelector.target(hosted, name, claim.spec.type, node.id)?.id
    const wakeHere = () => this.wakeHere(sworm, name, target === node.id)
    if (target === node.id || !durable.storeHostsOf(sworm).some(({ id }) => id === target)) return wakeHere()
    return Effect.catch(requests.ask(target!, Method.wakeOwn, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), wakeHere)
  }

  /** Acquires a name, and wakes its process. The result doesn't wait for `init`. */
  wakeHere(sworm: string, name: string, isTarget: boolean): Effect.Effect<WakeResult> {
    const { acquisitions, core, owned } = this.#parts
    return Effect.suspend(() => {
      if (core.parts.directory.isClaimed(sworm, name)) return comingResult
      if (owned.isRegistering(sworm, name)) return absentResult
      if (owned.isAcquiring(sworm, name)) {
        return Effect.andThen(owned.awaitAcquisition(sworm, name), this.wakeHere(sworm, name, isTarget))
      }
      return Effect.matchEffect(acquisitions.acquire(sworm, name), {
        onFailure: failedResult,
        onSuccess: (acquired) => {
          if (acquired._tag === "Alias") return this.wakeAtTarget(sworm, acquired.sleeping)
          if (acquired._tag === "Sleeping") this.start(sworm, acquired, isTarget, false)
          return acquired._tag === "Absent" ? absentResult : comingResult
        }
      })
    })
  }

  reclaim(sworm: string, name: string): Effect.Effect<void, string> {
    const { acquisitions, owned } = this.#parts
    return Effect.suspend(() =>
      owned.isAcquiring(sworm, name) ? Exit.void : Effect.map(acquisitions.acquire(sworm, name), ({ _tag }) => {
        if (_tag === "Sleeping") owned.release(sworm, name)
      })
    )
  }

  /**
   * Publishes the claim of a process whose name this node has just acquired, and starts the process if this node is its
   * target. With `claimMayWait`, no other node is waiting for that claim.
   */
  start(
    sworm: string,
    { row, sleeping }: AcquiredName & { _tag: "Sleeping" },
    isTarget: boolean,
    claimMayWait: boolean
  ): void {
    const { acquiredRows, backend, core: { nameLocks, names, parts }, startWoken } = this.#parts
    const { claim, name, record } = sleeping
    if (parts.directory.isClaimed(sworm, name) || parts.processes.get(sworm, name) !== undefined) return
    const publishAndStart = (): Effect.Effect<unknown> => {
      names.attempt(sworm, name, {
        _tag: "Decline",
        from: claimToWake(claim, record.dueMs, parts.wallMs()),
        epoch: Math.max(record.epoch + 1, names.nextEpoch(sworm, name)),
        registrations: claim.registrations,
        successor: isTarget ? parts.node.section : undefined
      })
      if (!isTarget) return Exit.void
      acquiredRows.lend({ sworm, name }, row)
      return startWoken.part(sworm, name)
    }
    const woken = nameLocks.run(sworm, name, () => backend.owningByRecord(sworm, name, claimMayWait, publishAndStart))
    // The start runs in the node's scope, so that it continues if its caller gives up.
    if (woken !== undefined && !isCompleted(woken)) parts.fork(Effect.ignore(woken))
  }
}
