/**
 * Records the processes that have failed permanently by exceeding their restart limit. A record contains the spec, so
 * that the process can be listed and started again.
 */
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { isStillFailed } from "../protocol/rules/garbageCollection.ts"
import { stampMillis } from "../protocol/rules/hybridClock.ts"
import { compareText, nodeOf } from "../protocol/rules/ids.ts"
import { type PermanentFailureEntry, permanentFailureKey } from "../protocol/wire/wire.ts"
import type { GivenUp } from "../Supervisor.ts"
import type { Core } from "../node/core.ts"

/**
 * The maximum number of permanently failed processes that one node remembers, for all its sworms together. The oldest
 * failures are dropped first.
 */
const MAX_RECORDS = 1000

/** Publishes and lists the records of processes that have failed permanently. */
export class PermanentFailures {
  readonly #core: Core
  /**
   * The epochs of the permanent failures that this node publishes, oldest first. They include the failures that this
   * node has copied from dead nodes.
   */
  readonly #ownRecordEpochs = new Map<string, number>()

  constructor(core: Core) {
    this.#core = core
  }

  record(sworm: string, name: string, claim: Claim, detail: string): void {
    const { epoch, groups, metadata, spec } = claim
    if (spec === undefined) return
    const { sections } = this.#core.parts
    const stamp = this.#core.names.stampAfterLinkedFailures(sworm, extrasOf(claim).link?.names ?? [])
    const entry: PermanentFailureEntry = { epoch, stamp, detail, spec, metadata, groups }
    sections.write(permanentFailureKey(sworm, name), entry)
    while (this.#ownRecordEpochs.size > MAX_RECORDS) this.#deleteRecord(this.#ownRecordEpochs.keys().next().value!)
  }

  /** Called when any node has published or withdrawn a permanent failure of this name. */
  recordChanged(sworm: string, name: string): void {
    const { directory, sections } = this.#core.parts
    const key = permanentFailureKey(sworm, name)
    const epoch = directory.givenUp.of(sworm, name).get(sections.replica.own)?.epoch
    if (epoch === this.#ownRecordEpochs.get(key)) return
    this.#ownRecordEpochs.delete(key)
    if (epoch !== undefined) this.#ownRecordEpochs.set(key, epoch)
  }

  get hasRecords(): boolean {
    return this.#ownRecordEpochs.size > 0
  }

  has(sworm: string, name: string): boolean {
    return this.#ownRecordEpochs.has(permanentFailureKey(sworm, name))
  }

  /** Withdraws the record of a permanent failure if the name has been registered again or unregistered since. */
  dropIfObsolete(slot: NameSlot): void {
    if (this.#ownRecordEpochs.size === 0) return
    const key = permanentFailureKey(slot.sworm, slot.name)
    const epoch = this.#ownRecordEpochs.get(key)
    if (epoch !== undefined && !isStillFailed(slot.view, epoch)) this.#deleteRecord(key)
  }

  #deleteRecord(key: string): void {
    this.#ownRecordEpochs.delete(key)
    this.#core.parts.sections.write(key, undefined)
  }

  list(sworm: string): ReadonlyArray<GivenUp> {
    const all: Array<GivenUp> = []
    for (const name of this.#core.parts.directory.givenUp.names(sworm)) {
      const failure = this.#core.parts.directory.failure(sworm, name)
      if (failure === undefined) continue
      const [section, { detail, epoch, spec, stamp }] = failure
      all.push({ name, type: spec.type, node: nodeOf(section), epoch, atMs: stampMillis(stamp), detail })
    }
    return all.sort((a, b) => compareText(a.name, b.name))
  }

  /** Returns the record of a process that has failed permanently and has not been started since. */
  find(sworm: string, name: string): PermanentFailureEntry | undefined {
    return this.#core.parts.directory.failure(sworm, name)?.[1]
  }
}
