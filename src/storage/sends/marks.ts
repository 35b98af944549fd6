/**
 * Marks the claim of a process while its stored ledger may contain sends or senders. A marked name is always due, so
 * the process is woken after the loss of all nodes, and doesn't sleep while it has the mark. The mark is sent as part
 * of the process type, and hosts without durable names don't offer the marked type, so no marked process is placed on
 * them.
 *
 * The mark is stored before the first snapshot with such a ledger, or in its transaction, and is removed after the last
 * one.
 */
import { Effect, Exit } from "effect"
import type { DurableNames } from "../names/durableNames.ts"
import { ASK_TIMEOUT_MS } from "../../node/attempts.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { markedType } from "../../protocol/rules/claimExtras.ts"
import { Method } from "../../messaging/requests/table.ts"

export class Marks {
  readonly #core: Core
  readonly #durable: Pick<DurableNames, "claimed" | "settled" | "storesNamesOf">
  /** The processes whose mark is known to have reached the backend and the hosts without durable names. */
  readonly #confirmedMarks = new WeakSet<LocalProcess>()
  /** The epoch in which a process has removed the mark from its record. */
  readonly #unmarkedEpochs = new WeakMap<LocalProcess, number>()

  constructor(core: Core, durable: Pick<DurableNames, "claimed" | "settled" | "storesNamesOf">) {
    this.#core = core
    this.#durable = durable
  }

  has({ name, sworm }: LocalProcess): boolean {
    return this.#core.names.extras(sworm, name)?.hasSends === true
  }

  /**
   * Whether the record may have a mark that the claim lacks, because an earlier instance moved or died while it was
   * removing both. A deletion would then count as forced, and senders couldn't know the outcome of their sends.
   */
  mayRemainInRecord(process: LocalProcess): boolean {
    return process.image.parts.ledger !== undefined && process.isServing &&
      this.#durable.storesNamesOf(process.sworm) &&
      this.#unmarkedEpochs.get(process) !== process.epoch
  }

  set(process: LocalProcess): Effect.Effect<boolean> {
    if (this.#confirmedMarks.has(process) && this.has(process)) return Exit.succeed(true)
    const version = this.#write(process, true)
    if (version === undefined) return Exit.succeed(false)
    return Effect.gen({ self: this }, function* () {
      const isKnown = (yield* this.#core.accepted(version)) && (yield* this.#awaitNonDurableHosts(process, version))
      if (isKnown) this.#confirmedMarks.add(process)
      return isKnown
    })
  }

  /** Removes the mark from the claim. Returns whether the name's record has been updated, too. */
  remove(process: LocalProcess): Effect.Effect<boolean> {
    const { epoch, name, sworm } = process
    const isInClaim = this.has(process)
    if (this.#write(process, false) === undefined) return Exit.succeed(false)
    if (!this.#durable.storesNamesOf(sworm)) return Exit.succeed(true)
    if (!isInClaim) this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim)
    return Effect.match(this.#durable.settled(sworm, name, "store"), {
      onFailure: () => false,
      onSuccess: (outcome) => {
        // The record belongs to another instance and still has that instance's mark, so a deletion would count as
        // forced.
        if (outcome === "outdated") return false
        this.#unmarkedEpochs.set(process, epoch)
        return true
      }
    })
  }

  #write(process: LocalProcess, hasSends: boolean): number | undefined {
    const { name, sworm } = process
    this.#confirmedMarks.delete(process)
    return this.#core.parts.processes.get(sworm, name) === process
      ? this.#core.names.attempt(sworm, name, { _tag: "Change", change: { _tag: "Sends", hasSends } })
      : undefined
  }

  /**
   * Waits until the hosts without durable names have the mark, because after a network partition they would take the
   * process over based on the last claim that they have seen.
   */
  #awaitNonDurableHosts({ name, sworm, type }: LocalProcess, version: number): Effect.Effect<boolean> {
    const { hosts, parts: { authority, node, requests } } = this.#core
    const durableHostIds = new Set(hosts.of(sworm, markedType(type.name)).map(({ id }) => id))
    const nonDurableHosts = authority === undefined
      ? hosts.of(sworm, type.name).filter(({ id }) => !durableHostIds.has(id))
      : []
    // A host responds to this request only once it has this version of the section.
    const awaitHost = ({ id }: { readonly id: string }) =>
      requests.ask(id, Method.ended, { name, section: node.section, version }, ASK_TIMEOUT_MS)
    return Effect.isSuccess(Effect.forEach(nonDurableHosts, awaitHost, { concurrency: "unbounded", discard: true }))
  }
}
