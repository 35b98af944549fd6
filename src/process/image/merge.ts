/**
 * Merges the data of two instances of one process: after a network partition, or when a snapshot is all that is left of
 * a lost instance.
 */
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import { stampMillis } from "../../protocol/rules/hybridClock.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { mergedTimers, withIdsOfInit } from "../../protocol/rules/timers.ts"
import type { ConflictSide } from "../../Process.ts"
import { mergeUnknownFields } from "../../model/schemas/unknownFields.ts"
import { ResponseCache } from "../../protocol/rules/responseCache.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import type { Attachments, Image, StateForm, TimerState } from "./image.ts"

/** The state and the attachments of one of the two instances that are merged, with the identity of that instance. */
export interface InstanceImage extends Image {
  readonly section: SectionId
  readonly epoch: number
  readonly continuity: number
}

/** The process whose instances are merged. */
export interface MergedProcess {
  readonly type: HostedType
  readonly sworm: string
  readonly name: string
}

const sideOf = ({ continuity, epoch, section }: InstanceImage): ConflictSide => ({
  node: nodeOf(section),
  epoch,
  since: new Date(stampMillis(continuity))
})

type Lineage = Pick<InstanceImage, "continuity">

/**
 * The default conflict resolution: returns whether the state of `theirs` replaces that of `mine`. The state that has
 * existed for longer (the lower `continuity`) wins. If both stem from the same start, `theirs` wins only if `isBehind`,
 * which means that `theirs` includes all acknowledged changes of `mine`.
 */
export const winsByDefault = (theirs: Lineage, mine: Lineage, isBehind: boolean): boolean =>
  theirs.continuity === mine.continuity ? isBehind : theirs.continuity < mine.continuity

const mergeTimerStates = (mine: TimerState | undefined, theirs: TimerState | undefined): TimerState | undefined =>
  mine === undefined || theirs === undefined
    ? mine ?? theirs
    : { ...mine, ...mergedTimers(mine, theirs), setByInit: withIdsOfInit(mine.setByInit, theirs.setByInit ?? []) }

const joinedForms = (mine: StateForm | undefined, theirs: StateForm | undefined): StateForm | undefined => {
  const latest = mine === undefined || (theirs !== undefined && theirs.version > mine.version) ? theirs : mine
  if (latest === undefined) return undefined
  const other = mine?.version === theirs?.version ? theirs : undefined
  return {
    version: latest.version,
    unknownFields: mergeUnknownFields(latest.unknownFields, other?.unknownFields),
    // A merge can't be rejected, so its result isn't compared with either state.
    carried: (latest.carried ?? other?.carried) && { structs: new Map() }
  }
}

const joinedAttachments = (mine: Attachments, theirs: Attachments): Attachments => ({
  answers: ResponseCache.merge(mine.answers, theirs.answers),
  timerState: mergeTimerStates(mine.timerState, theirs.timerState),
  // The ledgers aren't merged. A process type whose instances are merged can have a ledger only from an earlier
  // deployment, in which the type could make sends.
  ledger: mine.ledger ?? theirs.ledger
})

/**
 * Merges `theirs` into `mine` with the process type's `resolveConflict`. If the type has no such function, or the
 * function throws, returns `mine` or `theirs` unchanged, as `winsByDefault` decides. The result has the timers, sends
 * and remembered responses of each side whose state it includes. For a type without a state, those of both sides are
 * merged.
 */
export const mergeImages = (
  { name, sworm, type }: MergedProcess,
  mine: InstanceImage,
  theirs: InstanceImage,
  warn: (text: string) => void,
  isBehind = false
): InstanceImage => {
  if (!type.hasState) return { ...mine, ...joinedAttachments(mine, theirs) }
  const resolve = type.implementation?.resolveConflict
  if (resolve !== undefined) {
    try {
      const sides = { sworm, name, mine: sideOf(mine), theirs: sideOf(theirs) }
      const state = type.enterLayerContext(() => resolve(mine.state, theirs.state, sides))
      const includesBothStates = (state === mine.state) === (state === theirs.state)
      const { timerState, answers, form, ledger } = includesBothStates
        ? { ...joinedAttachments(mine, theirs), form: joinedForms(mine.form, theirs.form) }
        : state === mine.state
        ? mine
        : theirs
      return { ...mine, state, form, answers, timerState, ledger }
    } catch (error) {
      warn(`resolveConflict of "${name}" threw, so the state that has existed for longer stays: ${textOf(error)}`)
    }
  }
  return winsByDefault(theirs, mine, isBehind) ? theirs : mine
}
