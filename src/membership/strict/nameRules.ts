/**
 * The rules by which the store assigns names: which node may acquire a name, from which other node, and at which epoch.
 * Each rule is a transaction that compares this node's local copy of the store with the store, so the rule holds even
 * if the local copy is outdated.
 *
 * A node can acquire a name that is free, that its owner has released or passed to the node, or whose owner is gone. An
 * owner is gone when its lease has ended, and its own clock has made it stop before then. Two nodes therefore never own
 * a name at the same time.
 */
import type { SectionId } from "../../protocol/rules/ids.ts"
import { encodeName, type KeyLayout, type NameRecord } from "./keyLayout.ts"
import type { Compare, Step } from "./sharedStore.ts"
import { firstEpochOf, revisionOfEpoch } from "./epochs.ts"

/**
 * A request to own a name, at this epoch or higher. `isNew` means that the name was free, and its process has not
 * started yet.
 */
type HoldRequest = { readonly _tag: "Hold"; readonly epoch: number; readonly isNew: boolean }

/** A request to pass a name to another node, or to no node (`""`). The name stays registered. */
type PassRequest = { readonly _tag: "Pass"; readonly to: SectionId; readonly epoch: number }

/** A node's request for a name. */
export type NameRequest =
  | HoldRequest
  | PassRequest
  /** The first claim of a durable name that this node owns by its record, which has also decided the epoch. */
  | { readonly _tag: "Announce"; readonly holder: SectionId; readonly epoch: number }
  /** A request to delete the name. */
  | { readonly _tag: "Free" }
  | { readonly _tag: "Alias"; readonly of: string }
  | { readonly _tag: "Unalias"; readonly of: string }

/** The ownership record of a name, and the revision of the store that has written the record. */
export interface KnownName {
  readonly record: NameRecord
  readonly revision: number
}

export type NamePlan =
  | { readonly _tag: "Nothing" }
  | { readonly _tag: "Refused"; readonly by: NameRecord }
  | {
    readonly _tag: "Write"
    readonly when: ReadonlyArray<Compare>
    readonly then: ReadonlyArray<Step>
    /** The name's ownership record after the transaction, or `undefined` if the transaction deletes the name. */
    readonly becomes: NameRecord | undefined
  }

export interface StoreKnowledge {
  readonly layout: KeyLayout
  readonly self: SectionId
  /** Whether the node is a member, as far as this node knows. */
  readonly isLiving: (section: SectionId) => boolean
  readonly known: (name: string) => KnownName | undefined
  /** The latest revision of the store that this node has seen. */
  readonly revision: () => number
}

/**
 * A restarting process raises its epoch before the store is updated. A node that acquires the name of a dead owner
 * therefore skips this many epochs, to exceed any epoch that the owner may have used.
 */
export const UNSTORED_EPOCHS = 1024

/**
 * Returns a name's ownership record with its effective epoch. A new name's epoch starts at the revision that wrote the
 * record, which is later than any deletion of the name. The stored epoch may be lower, since the writer could not know
 * that revision in advance.
 */
export const effectiveRecord = ({ record, revision }: KnownName): NameRecord =>
  record._tag === "Held" && record.isNew ? { ...record, epoch: Math.max(record.epoch, firstEpochOf(revision)) } : record

const NO_CHANGE_PLAN: NamePlan = { _tag: "Nothing" }

export const planFor = (knowledge: StoreKnowledge, name: string, request: NameRequest): NamePlan => {
  const stored = knowledge.known(name)
  const known = stored && { ...stored, record: effectiveRecord(stored) }
  switch (request._tag) {
    case "Hold":
      return planHold(knowledge, name, known, request)
    case "Pass":
      return planPass(knowledge, name, known, request)
    case "Announce": {
      const when = known === undefined
        ? [requireAbsent(knowledge.layout.name(name))]
        : conditionsToAcquire(knowledge, name, known)
      if (when === undefined) return { _tag: "Refused", by: known!.record }
      return planWrite(knowledge, name, when, {
        _tag: "Held",
        holder: request.holder,
        epoch: request.epoch,
        isNew: false
      })
    }
    case "Free":
      return planFree(knowledge, name, known)
    case "Alias":
      return planAlias(knowledge, name, known, request.of)
    case "Unalias":
      return known?.record._tag === "Alias" && known.record.of === request.of
        ? planErase(knowledge, name, [requireUnchanged(knowledge, name, known)])
        : NO_CHANGE_PLAN
  }
}

const requireUnchanged = ({ layout }: StoreKnowledge, name: string, { revision }: KnownName): Compare => ({
  key: layout.name(name),
  modRevision: revision
})

const requireAbsent = (key: string): Compare => ({ key, createRevision: 0 })

const planWrite = (
  { layout }: StoreKnowledge,
  name: string,
  when: ReadonlyArray<Compare>,
  becomes: NameRecord
): NamePlan => ({ _tag: "Write", when, then: [{ put: layout.name(name), value: encodeName(becomes) }], becomes })

/**
 * Plans the deletion of a name's ownership record. The plan also writes the `ended` key, whose revision shows when a
 * name was last deleted, since the deleted name may have used epochs up to this revision.
 */
const planErase = (
  { layout }: StoreKnowledge,
  name: string,
  when: ReadonlyArray<Compare>,
  extraSteps: ReadonlyArray<Step> = []
): NamePlan => ({
  _tag: "Write",
  when,
  then: [{ deleteRange: { key: layout.name(name) } }, ...extraSteps, { put: layout.ended, value: "" }],
  becomes: undefined
})

/** Returns the conditions under which this node may acquire an existing name, or `undefined` if it may not. */
const conditionsToAcquire = (
  knowledge: StoreKnowledge,
  name: string,
  known: KnownName
): ReadonlyArray<Compare> | undefined => {
  const { isLiving, layout, self } = knowledge
  const { record } = known
  const unchangedCondition = requireUnchanged(knowledge, name, known)
  if (record._tag === "Alias") {
    // An alias can be acquired only if the name that it stands for has been deleted.
    return knowledge.known(record.of) === undefined
      ? [unchangedCondition, requireAbsent(layout.name(record.of))]
      : undefined
  }
  if (record.holder === self || record.holder === "") return [unchangedCondition]
  return isLiving(record.holder) ? undefined : [unchangedCondition, requireAbsent(layout.member(record.holder))]
}

const planHold = (
  knowledge: StoreKnowledge,
  name: string,
  known: KnownName | undefined,
  request: HoldRequest
): NamePlan => {
  const { epoch, isNew } = request
  const { layout, self } = knowledge
  if (known === undefined) {
    // A new name's epoch is raised to the first epoch of the latest known revision. `effectiveRecord` raises it
    // further once the revision of the write is known.
    const newEpoch = isNew ? Math.max(epoch, firstEpochOf(knowledge.revision())) : epoch
    const revision = revisionOfEpoch(newEpoch)
    const when = [requireAbsent(layout.name(name))]
    // A process that is already running can't raise its epoch. The transaction therefore requires that no name was
    // deleted after the revision of that epoch, since this name could have had a higher epoch then.
    if (!isNew) when.push({ key: layout.ended, modRevision: revision + 1, is: "<" })
    return planWrite(knowledge, name, when, { _tag: "Held", holder: self, epoch: newEpoch, isNew })
  }
  const when = conditionsToAcquire(knowledge, name, known)
  if (when === undefined) return { _tag: "Refused", by: known.record }
  const { record } = known
  const before = record._tag === "Held" ? record : undefined
  const isOwnedHere = before?.holder === self
  // A name that is already registered doesn't become new again, regardless of which node starts its process.
  const staysNew = isNew && (before === undefined || before.isNew)
  if (isOwnedHere && before.epoch >= epoch && before.isNew === staysNew) {
    return { _tag: "Write", when, then: [], becomes: before }
  }
  const minEpoch = before === undefined
    // The name is currently an alias, and its epoch from before that is unknown, so the alias's revision determines the
    // epoch.
    ? firstEpochOf(known.revision)
    : isOwnedHere
    ? before.epoch
    : before.epoch + UNSTORED_EPOCHS
  const becomes: NameRecord = { _tag: "Held", holder: self, epoch: Math.max(epoch, minEpoch), isNew: staysNew }
  const plan = planWrite(knowledge, name, when, becomes)
  // The process may be in the middle of a move, so the same transaction reads the move's state.
  return plan._tag === "Write" && isNew && !staysNew
    ? { ...plan, then: [...plan.then, { range: { key: layout.state(name) } }] }
    : plan
}

const planPass = (
  knowledge: StoreKnowledge,
  name: string,
  known: KnownName | undefined,
  { epoch, to }: PassRequest
): NamePlan => {
  if (known?.record._tag !== "Held" || known.record.holder !== knowledge.self) return NO_CHANGE_PLAN
  return planWrite(knowledge, name, [requireUnchanged(knowledge, name, known)], {
    _tag: "Held",
    holder: to,
    // The epoch increases if the name passes to another node, since that node runs a new instance of the process.
    epoch: Math.max(epoch, known.record.epoch) + (to === "" ? 0 : 1),
    isNew: false
  })
}

/** Returns the steps that delete the state and the responses that a move has stored. */
export const deletingMoveState = (layout: KeyLayout, name: string): ReadonlyArray<Step> =>
  [layout.state(name), layout.answers(name)].map((key) => ({ deleteRange: { key } }))

const planFree = (knowledge: StoreKnowledge, name: string, known: KnownName | undefined): NamePlan => {
  if (known === undefined || known.record._tag === "Alias") return NO_CHANGE_PLAN
  const when = conditionsToAcquire(knowledge, name, known)
  return when === undefined
    ? { _tag: "Refused", by: known.record }
    : planErase(knowledge, name, when, deletingMoveState(knowledge.layout, name))
}

const planAlias = (knowledge: StoreKnowledge, name: string, known: KnownName | undefined, of: string): NamePlan => {
  const becomes: NameRecord = { _tag: "Alias", of }
  if (known === undefined) return planWrite(knowledge, name, [requireAbsent(knowledge.layout.name(name))], becomes)
  if (known.record._tag === "Alias" && known.record.of === of) return NO_CHANGE_PLAN
  const when = known.record._tag === "Alias" ? conditionsToAcquire(knowledge, name, known) : undefined
  return when === undefined ? { _tag: "Refused", by: known.record } : planWrite(knowledge, name, when, becomes)
}
