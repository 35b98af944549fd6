/**
 * Tracks the processes of this node that are still closing. This node doesn't start a new instance until the old one
 * has closed, since both would hold their resources at the same time.
 *
 * If the process is being deleted (rule R2 in protocol.md), this node also replicates a _closing mark_: a key in the
 * registry that prevents other nodes from starting a process with the same name. The mark also stays while the stored
 * state is being deleted.
 */
import { Deferred, Effect, Exit } from "effect"
import type { StopReason } from "../Process.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { closingKey } from "../protocol/wire/wire.ts"
import { isSuccessExit } from "../util/effect/exits.ts"
import type { CoreParts } from "./coreParts.ts"

/** `awaitFree` also polls at this interval, because no event wakes it if the node with the closing instance dies. */
const POLL_EVERY_MS = 250
/** The longest time for which one request waits until the previous instance of a process has closed. */
const MAX_WAIT_MS = 5000

type ClosingsParts = Pick<CoreParts, "directory" | "fork" | "members" | "sections">

/** Closes this node's processes, and blocks their names until the closing has finished. */
export class ClosingProcesses {
  readonly #parts: ClosingsParts
  /** Processes of this node that are closing. */
  readonly #closingProcesses = new Map<LocalProcess, Deferred.Deferred<void>>()
  /**
   * For each name, the `Deferred` that completes when its most recent instance has closed. The key is the name's
   * `closingKey`.
   */
  readonly #latestCloseByName = new Map<string, Deferred.Deferred<void>>()
  /** The registry keys of the closing marks, which stop other nodes from reusing the name of a closing process. */
  readonly #markedKeys = new Set<string>()
  /** The background tasks during which a name must stay blocked, by the name's `closingKey`. */
  readonly #tasksByMark = new Map<string, Set<Deferred.Deferred<void>>>()

  constructor(parts: ClosingsParts) {
    this.#parts = parts
  }

  /**
   * Writes the closing mark, which stops other nodes from reusing the name while the process closes. Call this method
   * before writing the tombstone, so that no node sees the deletion without the mark.
   */
  mark(process: LocalProcess): void {
    const closesAsynchronously = process.status === "closed"
      ? this.#closingProcesses.has(process)
      : !process.lifecycle.closesImmediately
    if (!closesAsynchronously) return
    const key = closingKey(process.sworm, process.name)
    this.#markedKeys.add(key)
    this.#parts.sections.write(key, true)
  }

  /** Runs `work` in the background, and stops all nodes from reusing the name until `work` has finished. */
  hold(sworm: string, name: string, work: Effect.Effect<void>): void {
    const key = closingKey(sworm, name)
    const done = Deferred.makeUnsafe<void>()
    const tasks = (this.#tasksByMark.get(key) ?? new Set()).add(done)
    this.#tasksByMark.set(key, tasks)
    if (tasks.size === 1 && !this.#markedKeys.has(key)) this.#parts.sections.write(key, true)
    const finishTask = Effect.sync(() => {
      tasks.delete(done)
      if (tasks.size === 0) this.#tasksByMark.delete(key)
      this.#eraseHeartbeatIfUnused(key)
      Deferred.doneUnsafe(done, Exit.void)
    })
    this.#parts.fork(Effect.ensuring(work, finishTask))
  }

  /**
   * Blocks the name of a prepared instance that is being deleted, until the source of its move has closed. The source writes
   * no mark for a move, and gives up its live claim after the close.
   */
  holdForSource({ name, options, sworm }: LocalProcess): void {
    const { directory, members, sections } = this.#parts
    const isSourceOpen = (source: SectionId): boolean =>
      !directory.isGone(source) && directory.slot(sworm, name)?.entryOf(source)?.claim?.mode === "live"
    const sources = directory.view(sworm, name).claims.map(({ section }) => section)
      .filter((section) => section !== sections.replica.own && isSourceOpen(section))
    if (sources.length === 0) return
    const closed = this.#awaitCondition(sworm, name, () => !sources.some(isSourceOpen))
    this.hold(sworm, name, Effect.asVoid(Effect.timeoutOption(closed, options.shutdownTimeoutMs + members.backstopMs)))
  }

  /** Waits for all background work that `hold` has started for a name. */
  awaitHeldWork(sworm: string, name: string): Effect.Effect<void> {
    const tasks = this.#tasksByMark.size === 0 ? undefined : this.#tasksByMark.get(closingKey(sworm, name))
    return tasks === undefined ? Exit.void : Effect.forEach([...tasks], Deferred.await, { discard: true })
  }

  /** Closes a process in the background, within its shutdown timeout. Further calls wait for the same close. */
  close(process: LocalProcess, reason: StopReason): Effect.Effect<void> {
    const runningClose = this.#closingProcesses.get(process)
    if (runningClose !== undefined) return Deferred.await(runningClose)
    const closing = process.lifecycle.close(reason)
    if (isSuccessExit(closing)) {
      this.#unmark(process)
      return closing
    }
    const closed = Deferred.makeUnsafe<void>()
    this.#trackClose(process, closed)
    this.#parts.fork(Effect.ensuring(closing, this.#finishClose(process, closed)))
    return Deferred.await(closed)
  }

  /**
   * Begins to close a process. The fiber that runs the returned effect finishes the closing. If that fiber is
   * interrupted, everyone who waits for the process to close is released.
   */
  closeInForeground(process: LocalProcess, reason: StopReason): Effect.Effect<void> {
    const closing = process.lifecycle.close(reason)
    if (isSuccessExit(closing)) return closing
    const closed = Deferred.makeUnsafe<void>()
    // The process is recorded as closing only once the finalizer that removes it is in place, since a leaked entry
    // would block the name forever.
    const addEntry = Effect.sync(() => this.#trackClose(process, closed))
    return Effect.ensuring(Effect.andThen(addEntry, closing), this.#finishClose(process, closed))
  }

  /**
   * Returns an effect that waits until the name's instance on this node has closed, or `undefined` if no instance is
   * closing.
   */
  closed(sworm: string, name: string): Effect.Effect<void> | undefined {
    const closed = this.#latestCloseByName.size === 0 ? undefined : this.#latestCloseByName.get(closingKey(sworm, name))
    return closed && Deferred.await(closed)
  }

  #trackClose(process: LocalProcess, closed: Deferred.Deferred<void>): void {
    this.#closingProcesses.set(process, closed)
    this.#latestCloseByName.set(closingKey(process.sworm, process.name), closed)
  }

  #finishClose(process: LocalProcess, closed: Deferred.Deferred<void>): Effect.Effect<void> {
    return Effect.sync(() => {
      const key = closingKey(process.sworm, process.name)
      this.#closingProcesses.delete(process)
      if (this.#latestCloseByName.get(key) === closed) this.#latestCloseByName.delete(key)
      this.#unmark(process)
      Deferred.doneUnsafe(closed, Exit.void)
    })
  }

  #unmark({ name, sworm }: LocalProcess): void {
    const key = closingKey(sworm, name)
    this.#markedKeys.delete(key)
    this.#eraseHeartbeatIfUnused(key)
  }

  #eraseHeartbeatIfUnused(key: string): void {
    const { sections } = this.#parts
    if (this.#markedKeys.has(key) || this.#tasksByMark.has(key)) return
    if (sections.replica.get(sections.replica.own, key) !== undefined) sections.write(key, undefined)
  }

  /** Waits for all processes that are closing on this node, or for those of one sworm. */
  awaitAllClosed(sworm?: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const closing = [...this.#closingProcesses].filter(([process]) => sworm === undefined || process.sworm === sworm)
      return Effect.forEach(closing, ([, closed]) => Deferred.await(closed), { discard: true })
    })
  }

  // ---- names whose instances are closing on any node

  /** Returns the node on which an instance of the name is still closing. */
  closingNodeOf(sworm: string, name: string): string | undefined {
    const { directory } = this.#parts
    for (const section of directory.closing.of(sworm, name).keys()) {
      if (!directory.isGone(section)) return nodeOf(section)
    }
    return undefined
  }

  /** Explains why the name can't be registered yet, for the error that a caller gets after a timeout. */
  whyNotFree(sworm: string, name: string): string | undefined {
    const node = this.closingNodeOf(sworm, name)
    return node === undefined ? undefined : `its previous instance is still closing on "${node}" (see shutdownTimeout)`
  }

  /** Waits until no instance of the name is closing, but no longer than `MAX_WAIT_MS`. The caller then retries. */
  awaitFree(sworm: string, name: string): Effect.Effect<void> {
    const untilFree = this.#awaitCondition(sworm, name, () => this.closingNodeOf(sworm, name) === undefined)
    return Effect.timeoutOrElse(untilFree, { duration: MAX_WAIT_MS, orElse: () => Effect.void })
  }

  #awaitCondition(sworm: string, name: string, holds: () => boolean): Effect.Effect<void> {
    const nextCheck = Effect.raceFirst(this.#parts.directory.changed(sworm, name), Effect.sleep(POLL_EVERY_MS))
    return Effect.repeat(nextCheck, { until: holds })
  }
}
