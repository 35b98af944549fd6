/**
 * Marks the claim of a process while the store may have sends or senders of it. A marked name is due at once, so it is woken
 * after the loss of all nodes, and stays in memory until then. The mark is sent as part of the process type, which
 * hosts without durable names don't offer: so the other hosts give them no such process.
 *
 * The mark is stored before the first such snapshot, or in its transaction, and removed after the last one.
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
  /** Processes whose mark the backend and the earlier hosts are known to have. */
  readonly #stored = new WeakSet<LocalProcess>()
  /** The epoch in which a process has removed the mark from its record. */
  readonly #removed = new WeakMap<LocalProcess, number>()

  constructor(core: Core, durable: Pick<DurableNames, "claimed" | "settled" | "storesNamesOf">) {
    this.#core = core
    this.#durable = durable
  }

  has({ name, sworm }: LocalProcess): boolean {
    return this.#core.names.extras(sworm, name)?.hasSends === true
  }

  /**
   * Whether the record may have a mark that the claim lacks: an earlier copy may have moved or died while it removed both. An
   * end would count as forced then, and its senders would doubt their outcomes.
   */
  mayLinger(process: LocalProcess): boolean {
    return process.image.parts.ledger !== undefined && process.isServing &&
      this.#durable.storesNamesOf(process.sworm) &&
      this.#removed.get(process) !== process.epoch
  }

  set(process: LocalProcess): Effect.Effect<boolean> {
    if (this.#stored.has(process) && this.has(process)) return Exit.succeed(true)
    const version = this.#write(process, true)
    if (version === undefined) return Exit.succeed(false)
    return Effect.gen({ self: this }, function* () {
      const isKnown = (yield* this.#core.accepted(version)) && (yield* this.#reachesPlainHosts(process, version))
      if (isKnown) this.#stored.add(process)
      return isKnown
    })
  }

  /** Removes the mark; returns whether the store of names has followed. */
  remove(process: LocalProcess): Effect.Effect<boolean> {
    const { epoch, name, sworm } = process
    const isInClaim = this.has(process)
    if (this.#write(process, false) === undefined) return Exit.succeed(false)
    if (!this.#durable.storesNamesOf(sworm)) return Exit.succeed(true)
    if (!isInClaim) this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim)
    return Effect.match(this.#durable.settled(sworm, name, "store"), {
      onFailure: () => false,
      onSuccess: (outcome) => {
        // a record of another copy keeps that copy's mark, so an end would count as forced
        if (outcome === "outdated") return false
        this.#removed.set(process, epoch)
        return true
      }
    })
  }

  #write(process: LocalProcess, hasSends: boolean): number | undefined {
    const { name, sworm } = process
    this.#stored.delete(process)
    return this.#core.parts.processes.get(sworm, name) === process
      ? this.#core.names.attempt(sworm, name, { _tag: "Change", change: { _tag: "Sends", hasSends } })
      : undefined
  }

  /** Waits until the hosts without durable names have the mark: after a split they take over by the claim that they have. */
  #reachesPlainHosts({ name, sworm, type }: LocalProcess, version: number): Effect.Effect<boolean> {
    const { hosts, parts: { authority, node, requests } } = this.#core
    const durable = new Set(hosts.of(sworm, markedType(type.name)).map(({ id }) => id))
    const plain = authority === undefined ? hosts.of(sworm, type.name).filter(({ id }) => !durable.has(id)) : []
    // a host answers this request once it has that version of the section
    const ask = ({ id }: { readonly id: string }) =>
      requests.ask(id, Method.ended, { name, section: node.section, version }, ASK_TIMEOUT_MS)
    return Effect.isSuccess(Effect.forEach(plain, ask, { concurrency: "unbounded", discard: true }))
  }
}
