/**
 * Marks a process's claim with the flag `hasSends` while the process's stored data may include pending sends or
 * remembered senders. A marked name is always due, so the process is woken after the loss of all nodes, and doesn't
 * sleep.
 *
 * The mark is stored before the first snapshot with such data, or in the same transaction, and is removed after the
 * last such snapshot.
 */
import { Effect, Exit } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { DurableNames } from "../names/durableNames.ts"

export class HasSendsFlags {
  readonly #core: Core
  readonly #durable: Pick<DurableNames, "claimed" | "settled" | "storesNamesOf">
  /** The processes whose `hasSends` flag is known to have reached the backend. */
  readonly #processesWithConfirmedFlag = new WeakSet<LocalProcess>()
  /** For each process, the epoch in which it has removed the `hasSends` flag from its record in the store. */
  readonly #flagRemovalEpochs = new WeakMap<LocalProcess, number>()

  constructor(core: Core, durable: Pick<DurableNames, "claimed" | "settled" | "storesNamesOf">) {
    this.#core = core
    this.#durable = durable
  }

  has({ name, sworm }: LocalProcess): boolean {
    return this.#core.names.extras(sworm, name)?.hasSends === true
  }

  /**
   * Whether the process's record in the store may still have the `hasSends` flag although its claim doesn't. That
   * happens if an earlier instance moved or died while it was removing the flag. A deletion would then count as forced,
   * and senders couldn't know the outcome of their sends.
   */
  mayFlagRemainInRecord(process: LocalProcess): boolean {
    return process.image.parts.ledger !== undefined && process.isServing &&
      this.#durable.storesNamesOf(process.sworm) &&
      this.#flagRemovalEpochs.get(process) !== process.epoch
  }

  set(process: LocalProcess): Effect.Effect<boolean> {
    if (this.#processesWithConfirmedFlag.has(process) && this.has(process)) return Exit.succeed(true)
    const version = this.#write(process, true)
    if (version === undefined) return Exit.succeed(false)
    return Effect.mapEager(this.#core.accepted(version), (isAccepted) => {
      if (isAccepted) this.#processesWithConfirmedFlag.add(process)
      return isAccepted
    })
  }

  /**
   * Removes the `hasSends` flag from the process's claim. Returns whether its record in the store has been
   * updated, too.
   */
  remove(process: LocalProcess): Effect.Effect<boolean> {
    const { epoch, name, sworm } = process
    const isInClaim = this.has(process)
    if (this.#write(process, false) === undefined) return Exit.succeed(false)
    if (!this.#durable.storesNamesOf(sworm)) return Exit.succeed(true)
    if (!isInClaim) this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim)
    return Effect.match(this.#durable.settled(sworm, name, "store"), {
      onFailure: () => false,
      onSuccess: (outcome) => {
        // The removal has failed if another instance owns the stored record. The record still has that instance's flag,
        // so a deletion would count as forced.
        if (outcome === "outdated") return false
        this.#flagRemovalEpochs.set(process, epoch)
        return true
      }
    })
  }

  #write(process: LocalProcess, hasSends: boolean): number | undefined {
    const { name, sworm } = process
    this.#processesWithConfirmedFlag.delete(process)
    return this.#core.parts.processes.get(sworm, name) === process
      ? this.#core.names.attempt(sworm, name, { _tag: "Change", change: { _tag: "Sends", hasSends } })
      : undefined
  }
}
