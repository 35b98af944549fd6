/** Merges two states of one process: after a network partition, or when a snapshot is all that is left of a lost copy. */
import { textOf } from "../protocol/failures.ts"
import { nodeOf, type SectionId } from "../protocol/ids.ts"
import { stampMillis } from "../protocol/stamp.ts"
import type { ConflictSide } from "../Process.ts"
import type { HostedType } from "../Hosted.ts"
import type { DecodedState } from "../process/encodedState.ts"
import { KeyedAnswers } from "../protocol/keyedAnswers.ts"
import { mergeUnknownFields } from "../schemas/unknownFields.ts"
import type { Core } from "../node/core.ts"

export interface Side extends DecodedState {
  readonly section: SectionId
  readonly epoch: number
  readonly continuity: number
}

const sideOf = ({ continuity, epoch, section }: Side): ConflictSide => ({
  node: nodeOf(section),
  epoch,
  since: new Date(stampMillis(continuity))
})

type Lineage = Pick<Side, "continuity">

/**
 * The default conflict resolution: whether `theirs` replaces `mine`. The older lineage wins. Within one lineage it
 * fast-forwards if `mine` is behind, which means that `theirs` includes all of its acknowledged changes.
 */
export const replaces = (theirs: Lineage, mine: Lineage, isBehind: boolean): boolean =>
  theirs.continuity === mine.continuity ? isBehind : theirs.continuity < mine.continuity

/**
 * Merges `theirs` into `mine` by the process type's `resolveConflict`. Without one, or if it throws, returns `mine` or
 * `theirs` itself, as `replaces` decides.
 */
export const mergeStates = (
  core: Core,
  type: HostedType,
  sworm: string,
  name: string,
  mine: Side,
  theirs: Side,
  isBehind = false
): Side => {
  const resolve = type.implementation?.resolveConflict
  if (resolve !== undefined) {
    try {
      const context = { sworm, name, mine: sideOf(mine), theirs: sideOf(theirs) }
      const state = resolve(mine.state, theirs.state, context)
      const unknownFields = state === theirs.state
        ? theirs.unknownFields
        : state === mine.state
        ? mine.unknownFields
        : mergeUnknownFields(mine.unknownFields, theirs.unknownFields)
      // answers stay with the changes that they belong to
      const isMerged = (state === mine.state) === (state === theirs.state)
      const answers = isMerged
        ? KeyedAnswers.merge(mine.answers, theirs.answers)
        : state === mine.state
        ? mine.answers
        : theirs.answers
      return { ...mine, state, unknownFields, answers }
    } catch (error) {
      core.reports.warn(
        `resolveConflict of "${name}" threw, so the state that has existed for longer stays: ${textOf(error)}`
      )
    }
  }
  return replaces(theirs, mine, isBehind) ? theirs : mine
}
