/**
 * A wake on a strict backend. A node must own the name before it trusts the record: the epoch of a start is above all
 * earlier epochs, so the store would not reject an instance that began from an outdated record. Each change of the owner
 * takes a transaction, so the node that will run the process does all steps itself. It acquires the name, releases the
 * record's claim to itself, and starts the process immediately.
 */
import { Deferred, Effect, Exit } from "effect"
import type { WakeResult } from "../../kinds/sleepingNames.ts"
import type { Authority } from "../../membership/backend.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { checkName } from "../../model/hosted/nameLimit.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import type { DurableName } from "../../protocol/rules/durableNames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { awaitShared } from "../../util/concurrency/awaitShared.ts"
import type { LateBound } from "../../util/lateBound.ts"
import type { DurableNames } from "./durableNames.ts"
import type { Lives } from "./lives.ts"
import { type NameLookups, type Sleeping, sleepingProcessOf } from "./nameLookups.ts"
import {
  absentResult,
  comingResult,
  failedResult,
  restoreClaim,
  shutdownResult,
  type WakeBackend
} from "./wakeBackend.ts"

/**
 * Starts a sleeping process on this node. The node must hold the name's lock, own the name, and be the successor in its
 * claim.
 */
export type StartWoken = (sworm: string, name: string) => Effect.Effect<unknown>

interface StrictWakeParts {
  readonly durable: DurableNames
  readonly lives: Lives
  readonly nameLookups: NameLookups
  readonly startWoken: LateBound<StartWoken>
}

export const wakeOnStrictBackend = (
  core: Core,
  authority: Authority,
  { durable, lives, nameLookups, startWoken }: StrictWakeParts
): WakeBackend => {
  const { nameLocks, names, nodeSelector, parts: { directory, fork, node, processes, requests, sections } } = core

  /**
   * A call through `ensure` needs the name whether or not it has a record. So if the process would have a life on this
   * node, the name is acquired during the lookup, which saves a round trip. Other calls must not write for an absent name.
   */
  const reserve = (sworm: string, name: string, type: string): (() => void) | undefined => {
    const isNeeded = lives.wouldCreateHere(sworm, name, type) && !nameLocks.isLocked(sworm, name) &&
      checkName("name", name) === undefined
    return isNeeded ? authority.reserve?.(sworm, name, names.nextEpoch(sworm, name)) : undefined
  }

  /**
   * Asks the node that placement selects to wake the process. If no such node responds, this node publishes the name as
   * released, and a failover starts the process.
   */
  const wake = (sworm: string, { claim, name }: Sleeping): Effect.Effect<WakeResult> => {
    const hosted = processes.hosted(sworm)
    const target = hosted && claim.spec && nodeSelector.target(hosted, name, claim.spec.type, node.id)?.id
    const beginHere = () => acquireAndWake(sworm, name, target === node.id ? node.section : undefined)
    if (target === node.id || !durable.storeHostsOf(sworm).some(({ id }) => id === target)) return beginHere()
    return Effect.catch(requests.ask(target!, Method.wakeOwn, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), beginHere)
  }

  const wakeOwn = (sworm: string, name: string): Effect.Effect<WakeResult> => {
    nameLookups.prefetchRow(sworm, name)
    return acquireAndWake(sworm, name, node.section)
  }

  /** Acquires a name, and restores its claim. `successor` is this node if this node will start the process. */
  const acquireAndWake = (sworm: string, name: string, successor?: SectionId): Effect.Effect<WakeResult> => {
    // The name isn't acquired if its process has started during the lookup, because an acquisition would raise the
    // name's epoch in the database above the epoch of the running instance.
    if (directory.isClaimed(sworm, name)) return comingResult
    const outcome = Deferred.makeUnsafe<WakeResult>()
    const restoreAndStart = (record: DurableName | undefined): Effect.Effect<WakeResult> => {
      const sleeping = sleepingProcessOf(core, sworm, name, record)
      if (sleeping === undefined) return directory.isClaimed(sworm, name) ? comingResult : absentResult
      restoreClaim(core, sworm, sleeping, successor)
      if (successor === undefined) return Effect.andThen(awaitRestoredClaim(), comingResult)
      queueMicrotask(() => Deferred.doneUnsafe(outcome, comingResult))
      return Effect.andThen(startWoken.part(sworm, name), comingResult)
    }
    const asOwner = Effect.suspend(() =>
      directory.isClaimed(sworm, name)
        ? comingResult
        : Effect.matchEffect(readAsOwner(sworm, name), { onFailure: failedResult, onSuccess: restoreAndStart })
    )
    const acquire = () =>
      Effect.catch(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), asOwner),
        (error) => error._tag === "Refused" ? comingResult : failedResult(error.detail)
      )
    // The wake runs in the node's scope. A shutdown interrupts the wake, but must not interrupt its callers.
    fork(Deferred.into(nameLocks.run(sworm, name, acquire) ?? comingResult, outcome))
    return awaitShared(outcome, () => shutdownResult)
  }

  /** Returns a name's record. The result of an earlier lookup is reused if no node has owned the name since then. */
  const readAsOwner = (sworm: string, name: string): Effect.Effect<DurableName | undefined, string> => {
    const recent = nameLookups.takeRecent(sworm, name)
    const readNow = () => durable.read(sworm, name)
    return recent === undefined ? readNow() : Effect.matchEffect(recent, {
      onFailure: readNow,
      onSuccess: ({ record, wasVacant }) => wasVacant?.() === true ? Exit.succeed(record) : readNow()
    })
  }

  /** The backend must have accepted the restored claim before anyone can delete the process. */
  const awaitRestoredClaim = (): Effect.Effect<unknown> =>
    authority.accepted(sections.replica.version(sections.replica.own))

  return { reserve, wake, wakeOwn, awaitRestoredClaim }
}
