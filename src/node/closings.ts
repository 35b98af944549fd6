/**
 * The processes of this node that are still closing. This node doesn't start their names meanwhile, since the resources of both
 * instances would be open at once. If a registration has ended (PROTOCOL R2), the node also marks the name, so that no other node
 * starts it either. The removal of a stored state holds the mark, too.
 */
import { Deferred, Effect, Exit } from "effect"
import { nodeOf } from "../protocol/rules/ids.ts"
import { closingKey } from "../protocol/wire/wire.ts"
import type { StopReason } from "../Process.ts"
import { isDone } from "../util/done.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { CoreParts } from "./parts.ts"

/** Polling interval: the death of a node that had marked a name wakes no waiter. */
const LOOK_MS = 250
/** Longest wait within one request. */
const WAIT_MS = 5000

type ClosingsParts = Pick<CoreParts, "directory" | "fork" | "sections">

export class Closings {
  readonly #parts: ClosingsParts
  /** Processes of this node that are closing. */
  readonly #closing = new Map<LocalProcess, Deferred.Deferred<void>>()
  /** The last close of each name in `#closing`, by the key of its mark. */
  readonly #lastOfName = new Map<string, Deferred.Deferred<void>>()
  /** Keys of the marks that are written for processes. */
  readonly #marked = new Set<string>()
  /** The work that holds a mark, by its key. */
  readonly #held = new Map<string, Set<Deferred.Deferred<void>>>()

  constructor(parts: ClosingsParts) {
    this.#parts = parts
  }

  /**
   * Marks the name. Must be called before the end of the registration is written, so that no node learns of the end
   * without the mark.
   */
  mark(process: LocalProcess): void {
    const takesTime = process.status === "closed" ? this.#closing.has(process) : !process.lifecycle.closesAtOnce
    if (!takesTime) return
    const key = closingKey(process.sworm, process.name)
    this.#marked.add(key)
    this.#parts.sections.write(key, true)
  }

  /** Marks the name, like `mark`, while `work` runs in the background. */
  hold(sworm: string, name: string, work: Effect.Effect<void>): void {
    const key = closingKey(sworm, name)
    const done = Deferred.makeUnsafe<void>()
    const held = (this.#held.get(key) ?? new Set()).add(done)
    this.#held.set(key, held)
    if (held.size === 1 && !this.#marked.has(key)) this.#parts.sections.write(key, true)
    const over = Effect.sync(() => {
      held.delete(done)
      if (held.size === 0) this.#held.delete(key)
      this.#erase(key)
      Deferred.doneUnsafe(done, Exit.void)
    })
    this.#parts.fork(Effect.ensuring(work, over))
  }

  /** Waits for the work that holds the mark of a name. */
  released(sworm: string, name: string): Effect.Effect<void> {
    const held = this.#held.size === 0 ? undefined : this.#held.get(closingKey(sworm, name))
    return held === undefined ? Exit.void : Effect.forEach([...held], Deferred.await, { discard: true })
  }

  /** Closes a process in the background, within its shutdown timeout. Further calls wait for the same close. */
  close(process: LocalProcess, reason: StopReason): Effect.Effect<void> {
    const before = this.#closing.get(process)
    if (before !== undefined) return Deferred.await(before)
    const closing = process.lifecycle.close(reason)
    if (isDone(closing)) {
      this.#unmark(process)
      return closing
    }
    const closed = Deferred.makeUnsafe<void>()
    this.#add(process, closed)
    this.#parts.fork(Effect.ensuring(closing, this.#delete(process, closed)))
    return Deferred.await(closed)
  }

  /** Begins a close that continues on the fiber that runs the result. An interruption of that fiber ends all waits for the close. */
  closeInForeground(process: LocalProcess, reason: StopReason): Effect.Effect<void> {
    const closing = process.lifecycle.close(reason)
    if (isDone(closing)) return closing
    const closed = Deferred.makeUnsafe<void>()
    // The entry is added only once its finalizer is in place, since a leaked entry would block the name.
    const added = Effect.sync(() => this.#add(process, closed))
    return Effect.ensuring(Effect.andThen(added, closing), this.#delete(process, closed))
  }

  /** Returns the wait for the instance of a name that is closing on this node; `undefined` if there is none. */
  closed(sworm: string, name: string): Effect.Effect<void> | undefined {
    const closed = this.#lastOfName.size === 0 ? undefined : this.#lastOfName.get(closingKey(sworm, name))
    return closed && Deferred.await(closed)
  }

  #add(process: LocalProcess, closed: Deferred.Deferred<void>): void {
    this.#closing.set(process, closed)
    this.#lastOfName.set(closingKey(process.sworm, process.name), closed)
  }

  #delete(process: LocalProcess, closed: Deferred.Deferred<void>): Effect.Effect<void> {
    return Effect.sync(() => {
      const key = closingKey(process.sworm, process.name)
      this.#closing.delete(process)
      if (this.#lastOfName.get(key) === closed) this.#lastOfName.delete(key)
      this.#unmark(process)
      Deferred.doneUnsafe(closed, Exit.void)
    })
  }

  #unmark({ name, sworm }: LocalProcess): void {
    const key = closingKey(sworm, name)
    this.#marked.delete(key)
    this.#erase(key)
  }

  #erase(key: string): void {
    const { sections } = this.#parts
    if (this.#marked.has(key) || this.#held.has(key)) return
    if (sections.replica.get(sections.replica.own, key) !== undefined) sections.write(key, undefined)
  }

  /** Waits for all processes that are closing on this node, or for those of one sworm. */
  over(sworm?: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const closing = [...this.#closing].filter(([process]) => sworm === undefined || process.sworm === sworm)
      return Effect.forEach(closing, ([, closed]) => Deferred.await(closed), { discard: true })
    })
  }

  // ---- on any node

  /** The node where a copy of the name still closes. */
  at(sworm: string, name: string): string | undefined {
    const { directory } = this.#parts
    for (const section of directory.closing.of(sworm, name).keys()) {
      if (!directory.isGone(section)) return nodeOf(section)
    }
    return undefined
  }

  /** The reason why the name is not free, for the error of a timeout. */
  whyNotFree(sworm: string, name: string): string | undefined {
    const node = this.at(sworm, name)
    return node === undefined ? undefined : `its previous instance is still closing on "${node}" (see shutdownTimeout)`
  }

  /** Waits until no copy of the name is closing, for at most `WAIT_MS`; the caller then retries. */
  free(sworm: string, name: string): Effect.Effect<void> {
    const look = Effect.raceFirst(this.#parts.directory.changed(sworm, name), Effect.sleep(LOOK_MS))
    const free = Effect.repeat(look, { until: () => this.at(sworm, name) === undefined })
    return Effect.timeoutOrElse(free, { duration: WAIT_MS, orElse: () => Effect.void })
  }
}
