/**
 * The rules by which the store assigns names: which node may acquire a name, from which other node, and at which epoch.
 * Each rule is a transaction that compares what this node knows with the store, so it holds even if this node's knowledge
 * is outdated.
 *
 * A node can acquire a name that is free, that its owner has released or passed to it, or whose owner is gone: the owner's
 * lease has ended, and its own clock has told it to stop before. So no two nodes own a name at a time.
 */
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Compare, Step } from "./sharedStore.ts"
import { encodeName, type Layout, type NameRecord } from "./layout.ts"
import { firstEpochOf, revisionOfEpoch } from "./epochs.ts"

/** Own it, at this epoch or above. `isNew`: the name was free, and its process has not started yet. */
type ToHold = { readonly _tag: "Hold"; readonly epoch: number; readonly isNew: boolean }

/** Pass it to a node, or to none (`""`). It stays registered. */
type ToPass = { readonly _tag: "Pass"; readonly to: SectionId; readonly epoch: number }

/** A node's request for a name. */
export type NameRequest =
  | ToHold
  | ToPass
  /** Delete it. */
  | { readonly _tag: "Free" }
  | { readonly _tag: "Alias"; readonly of: string }
  | { readonly _tag: "Unalias"; readonly of: string }

/** The record of a name, and the revision that has written it. */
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
    /** The record afterwards. */
    readonly becomes: NameRecord | undefined
  }

export interface StoreKnowledge {
  readonly layout: Layout
  readonly self: SectionId
  /** Whether the node is a member, as far as this node knows. */
  readonly isLiving: (section: SectionId) => boolean
  readonly known: (name: string) => KnownName | undefined
  /** The latest revision of the store that this node has seen. */
  readonly revision: () => number
}

/**
 * A process that restarts raises its epoch before the store knows. A node that acquires its name after its owner is gone
 * skips this many epochs, to be above all that the owner may have used.
 */
const UNSTORED_EPOCHS = 1024

/**
 * Returns a record with the epoch that it stands for. That of a new name begins at the revision that has written it, which
 * follows every end of the name. The stored number may be lower, since the writer could not know that revision.
 */
export const effectiveRecord = ({ record, revision }: KnownName): NameRecord =>
  record._tag === "Held" && record.isNew ? { ...record, epoch: Math.max(record.epoch, firstEpochOf(revision)) } : record

const nothing: NamePlan = { _tag: "Nothing" }

export const planFor = (knowledge: StoreKnowledge, name: string, request: NameRequest): NamePlan => {
  const stored = knowledge.known(name)
  const known = stored && { ...stored, record: effectiveRecord(stored) }
  switch (request._tag) {
    case "Hold":
      return hold(knowledge, name, known, request)
    case "Pass":
      return pass(knowledge, name, known, request)
    case "Free":
      return free(knowledge, name, known)
    case "Alias":
      return alias(knowledge, name, known, request.of)
    case "Unalias":
      return known?.record._tag === "Alias" && known.record.of === request.of
        ? erasing(knowledge, name, [unchanged(knowledge, name, known)])
        : nothing
  }
}

const unchanged = ({ layout }: StoreKnowledge, name: string, { revision }: KnownName): Compare => ({
  key: layout.name(name),
  modRevision: revision
})

const absent = (key: string): Compare => ({ key, createRevision: 0 })

const writing = (
  { layout }: StoreKnowledge,
  name: string,
  when: ReadonlyArray<Compare>,
  becomes: NameRecord
): NamePlan => ({ _tag: "Write", when, then: [{ put: layout.name(name), value: encodeName(becomes) }], becomes })

/** Deletes a record, and marks the revision: a deleted name may have used epochs up to it. */
const erasing = (
  { layout }: StoreKnowledge,
  name: string,
  when: ReadonlyArray<Compare>,
  more: ReadonlyArray<Step> = []
): NamePlan => ({
  _tag: "Write",
  when,
  then: [{ deleteRange: { key: layout.name(name) } }, ...more, { put: layout.ended, value: "" }],
  becomes: undefined
})

/** Returns the conditions under which another node's name may be acquired; `undefined` if it may not. */
const mayTake = (knowledge: StoreKnowledge, name: string, known: KnownName): ReadonlyArray<Compare> | undefined => {
  const { isLiving, layout, self } = knowledge
  const { record } = known
  const same = unchanged(knowledge, name, known)
  if (record._tag === "Alias") {
    // an alias whose name has ended
    return knowledge.known(record.of) === undefined ? [same, absent(layout.name(record.of))] : undefined
  }
  if (record.holder === self || record.holder === "") return [same]
  return isLiving(record.holder) ? undefined : [same, absent(layout.member(record.holder))]
}

const hold = (knowledge: StoreKnowledge, name: string, known: KnownName | undefined, request: ToHold): NamePlan => {
  const { epoch, isNew } = request
  const { layout, self } = knowledge
  if (known === undefined) {
    // nodes of 0.1 take the stored epoch as it is
    const high = isNew ? Math.max(epoch, firstEpochOf(knowledge.revision())) : epoch
    const revision = revisionOfEpoch(high)
    const when = [absent(layout.name(name))]
    // a running process has its epoch already, and the name may have ended above it
    if (!isNew) when.push({ key: layout.ended, modRevision: revision + 1, is: "<" })
    return writing(knowledge, name, when, { _tag: "Held", holder: self, epoch: high, isNew })
  }
  const when = mayTake(knowledge, name, known)
  if (when === undefined) return { _tag: "Refused", by: known.record }
  const { record } = known
  const before = record._tag === "Held" ? record : undefined
  const isMine = before?.holder === self
  // a registered name stays registered, whichever node starts it
  const staysNew = isNew && (before === undefined || before.isNew)
  if (isMine && before.epoch >= epoch && before.isNew === staysNew) {
    return { _tag: "Write", when, then: [], becomes: before }
  }
  const least = before === undefined
    // the epoch that it had before it became an alias is unknown
    ? firstEpochOf(known.revision)
    : isMine
    ? before.epoch
    : before.epoch + UNSTORED_EPOCHS
  const becomes: NameRecord = { _tag: "Held", holder: self, epoch: Math.max(epoch, least), isNew: staysNew }
  const plan = writing(knowledge, name, when, becomes)
  // the name may be in the middle of a handoff: its state is read in the same transaction
  return plan._tag === "Write" && isNew && !staysNew
    ? { ...plan, then: [...plan.then, { range: { key: layout.state(name) } }] }
    : plan
}

const pass = (
  knowledge: StoreKnowledge,
  name: string,
  known: KnownName | undefined,
  { epoch, to }: ToPass
): NamePlan => {
  if (known?.record._tag !== "Held" || known.record.holder !== knowledge.self) return nothing
  return writing(knowledge, name, [unchanged(knowledge, name, known)], {
    _tag: "Held",
    holder: to,
    // a new epoch, since the other node's copy is another one
    epoch: Math.max(epoch, known.record.epoch) + (to === "" ? 0 : 1),
    isNew: false
  })
}

/** Deletes the state and the answers that a move has stored. */
export const deletingMoveState = (layout: Layout, name: string): ReadonlyArray<Step> =>
  [layout.state(name), layout.answers(name)].map((key) => ({ deleteRange: { key } }))

const free = (knowledge: StoreKnowledge, name: string, known: KnownName | undefined): NamePlan => {
  if (known === undefined || known.record._tag === "Alias") return nothing
  const when = mayTake(knowledge, name, known)
  return when === undefined
    ? { _tag: "Refused", by: known.record }
    : erasing(knowledge, name, when, deletingMoveState(knowledge.layout, name))
}

const alias = (knowledge: StoreKnowledge, name: string, known: KnownName | undefined, of: string): NamePlan => {
  const becomes: NameRecord = { _tag: "Alias", of }
  if (known === undefined) return writing(knowledge, name, [absent(knowledge.layout.name(name))], becomes)
  if (known.record._tag === "Alias" && known.record.of === of) return nothing
  const when = known.record._tag === "Alias" ? mayTake(knowledge, name, known) : undefined
  return when === undefined ? { _tag: "Refused", by: known.record } : writing(knowledge, name, when, becomes)
}
