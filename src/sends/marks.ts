/**
 * Marks the claim of a process while the store may have sends or senders of it. A marked name is due at once, so it is woken
 * after the loss of all nodes, and stays in memory until then. Nodes of earlier releases, which would erase its ledger, read the
 * mark as part of the process type, and so never start it.
 *
 * The mark is stored before the first such snapshot, or in its transaction, and removed after the last one.
 *
 * An earlier node that shares the store and lacks the mark would replace the snapshot without the ledger. A snapshot that it
 * can't read is no remedy, since it overwrites such a one, too. So no mark is set while such a node may be behind a split.
 */
import { Effect, Exit } from "effect"
import { sectionOf } from "../backend/views.ts"
import type { DurableNames } from "../durableNames/durableNames.ts"
import { ledgerOf } from "../image/image.ts"
import { ASK_TIMEOUT_MS } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { takesSends } from "../placement/earlierHosts.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { markedType } from "../protocol/rules/claimExtras.ts"
import { Method } from "../requests/table.ts"

export class Marks {
  readonly #core: Core
  readonly #durable: Pick<DurableNames, "claimed" | "keeps" | "settled">
  /** Processes whose mark the backend and the earlier hosts are known to have. */
  readonly #stored = new WeakSet<LocalProcess>()
  /** The epoch in which a process has removed the mark from its record. */
  readonly #removed = new WeakMap<LocalProcess, number>()

  constructor(core: Core, durable: Pick<DurableNames, "claimed" | "keeps" | "settled">) {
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
    return ledgerOf(process) !== undefined && process.isServing && this.#durable.keeps(process.sworm) &&
      this.#removed.get(process) !== process.epoch
  }

  /** Returns why a process can't get the mark for now. */
  whyNotYet(process: LocalProcess): string | undefined {
    const { quorum, parts: { directory, members } } = this.#core
    const { hosted, sworm } = process
    if (this.has(process) || quorum.needsCheck(hosted)) return undefined
    const absent = members.everyone().find((member) =>
      member.status === "dead" && directory.storeOf(sworm, sectionOf(member)) !== undefined &&
      directory.offer(sworm, sectionOf(member)) !== undefined && !takesSends(directory, sworm, sectionOf(member))
    )
    return absent === undefined
      ? undefined
      : `"${absent.id}" runs an earlier release and counts as dead. Behind a split it ` +
        "would erase sends, so they wait until it is back, or a node of this release has started with its id"
  }

  set(process: LocalProcess): Effect.Effect<boolean> {
    if (this.#stored.has(process) && this.has(process)) return Exit.succeed(true)
    const version = this.whyNotYet(process) === undefined ? this.#write(process, true) : undefined
    if (version === undefined) return Exit.succeed(false)
    return Effect.gen({ self: this }, function* () {
      const isKnown = (yield* this.#core.accepted(version)) && (yield* this.#reachesOlder(process, version))
      if (isKnown) this.#stored.add(process)
      return isKnown
    })
  }

  /** Removes the mark; returns whether the store of names has followed. */
  remove(process: LocalProcess): Effect.Effect<boolean> {
    const { epoch, name, sworm } = process
    const isInClaim = this.has(process)
    if (this.#write(process, false) === undefined) return Exit.succeed(false)
    if (!this.#durable.keeps(sworm)) return Exit.succeed(true)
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

  /** Waits until the hosts of earlier releases have the mark: after a split they would take over by the claim that they have. */
  #reachesOlder({ name, sworm, type }: LocalProcess, version: number): Effect.Effect<boolean> {
    const { hosts, parts: { authority, node, requests } } = this.#core
    const newer = new Set(hosts.of(sworm, markedType(type.name)).map(({ id }) => id))
    const older = authority === undefined ? hosts.of(sworm, type.name).filter(({ id }) => !newer.has(id)) : []
    // all releases answer this request once they have that version of the section
    const ask = ({ id }: { readonly id: string }) =>
      requests.ask(id, Method.ended, { name, section: node.section, version }, ASK_TIMEOUT_MS)
    return Effect.isSuccess(Effect.forEach(older, ask, { concurrency: "unbounded", discard: true }))
  }
}
