/** Starts processes on this node, and removes processes that have never served or that have been deleted. */
import { Effect, Exit, type Latch } from "effect"
import type { Refused } from "../membership/backend.ts"
import type { Hosted, HostedType } from "../model/hosted/hostedSworm.ts"
import type { Attachments, InheritedState } from "../process/image/image.ts"
import type { DeferredStart } from "../process/lifecycle/incomingMove.ts"
import { LocalProcess } from "../process/localProcess.ts"
import type { Claim, Spec } from "../protocol/rules/claims.ts"
import type { RegistrationId } from "../protocol/rules/ids.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { type ProcessRef, StartFailed, TooManyProcesses, type Unavailable } from "../SwormError.ts"
import { countProcess, onExitOfBegun } from "../util/effect/effectInternals.ts"
import { catchAsDefect, isSuccessExit } from "../util/effect/exits.ts"
import type { ClosingProcesses } from "./closingProcesses.ts"
import type { CoreParts } from "./coreParts.ts"
import type { EventReporter } from "./eventReporter.ts"
import type { Quorum } from "./placement/quorum.ts"

/** This error means that the node has ended a start for a reason of its own, which says nothing about the program. */
export class StartAborted extends StartFailed {}

/**
 * This error means that the node lost its quorum or its lease during a start. The process isn't at fault, and may start
 * elsewhere.
 */
export class QuorumLostDuringStart extends StartAborted {}

export type StartFailure = StartFailed | TooManyProcesses | Refused | Unavailable

/** An adopted name: something that runs here and was not started by Sworm. */
export interface Adopted {
  readonly ref: ProcessRef
  /**
   * The timestamp of the `adopt` call, which orders competing adoptions. The claims of this adoption have the timestamp
   * as their `continuity`.
   */
  readonly since: number
  readonly options: { readonly replace?: boolean | undefined }
  /** Whether the sworm's placement lets every side of a network partition continue. */
  readonly keepsAllSides: boolean
  /**
   * Unregisters the adopted name immediately. The returned effect waits until other nodes know that the name is free.
   */
  readonly end: (isReplaced?: boolean) => Effect.Effect<void>
  /**
   * Called just before the claim of the adopted name is written. Returns `false` if the call of `adopt` isn't waiting
   * for the registration `reg`.
   */
  readonly accept: (reg: RegistrationId) => boolean
  /** Called when this node has removed a registration of the adopted name. */
  readonly ended: () => void
  /** Called when this node has lost its lease in the external store, and with it the adopted name. */
  readonly leaseLost: () => void
  /** Called when this node may no longer serve the name's sworm, since other nodes may be about to adopt the name. */
  readonly cutOff: () => void
  /**
   * Called when other nodes considered this node dead, and have unregistered or reassigned the adopted name. `before`
   * is the claim that this node had until then.
   */
  readonly lost: (before?: Claim) => void
  /** This latch opens once the call of `adopt` has succeeded or failed. */
  readonly settled: Latch.Latch
}

/** The parts of `Core` that a launcher uses. */
export interface LauncherCore {
  readonly parts: CoreParts
  readonly closingProcesses: ClosingProcesses
  readonly reports: EventReporter
  readonly quorum: Quorum
  readonly adopted: ReadonlyMap<string, Adopted>
}

/**
 * Starts processes on this node, and stops those that have lost their name. With an external store, a start acquires the
 * name there first.
 */
export class Launcher {
  readonly #core: LauncherCore
  /** The process types whose `init` has been asynchronous at least once. Their processes aren't moved in batches. */
  readonly asyncInitTypes = new WeakSet<HostedType>()

  constructor(core: LauncherCore) {
    this.#core = core
  }

  /**
   * Creates a process and runs its `init`. The process is added to this node's process table first, so that `init` can
   * join groups.
   */
  start(
    sworm: string,
    name: string,
    spec: Spec,
    epoch: number,
    state: InheritedState | undefined,
    timers?: TimerList
  ): Effect.Effect<LocalProcess, StartFailure> {
    const { authority } = this.#core.parts
    if (authority === undefined) return this.startNow(sworm, name, spec, epoch, state, timers)
    return Effect.flatMapEager(authority.acquire(sworm, name, epoch), (acquired) => {
      const started = catchAsDefect(() => this.startNow(sworm, name, spec, acquired.epoch, state, timers))
      return isSuccessExit(started) ? started : onExitOfBegun(started, (exit) => {
        if (exit._tag === "Failure") authority.release(sworm, name)
      })
    })
  }

  /**
   * Starts a process without acquiring its name in an external store, as a move requires, since the source still owns
   * the name. Returns an `Exit` if `init` is synchronous.
   */
  startNow(
    sworm: string,
    name: string,
    spec: Spec,
    epoch: number,
    handoff: InheritedState | undefined,
    timers?: TimerList,
    move?: { readonly attachments: Attachments | undefined; readonly deferredStart: DeferredStart | undefined }
  ): Effect.Effect<LocalProcess, StartFailed | TooManyProcesses> {
    const { closingProcesses, parts: { node, owner, processes }, quorum } = this.#core
    const hosted = processes.hosted(sworm)
    const hostedType = hosted?.types.get(spec.type)
    if (hosted === undefined || hostedType?.implementation === undefined) {
      const detail = hosted === undefined
        ? `this node does not host "${sworm}"`
        : `this node has no process type "${spec.type}"`
      return Exit.fail(new StartFailed({ name, node: node.id, detail }))
    }
    const previousInstance = processes.get(sworm, name)
    if (previousInstance !== undefined) {
      // The previous instance is removed and closed first. Either it is closing already, or it has been deleted and the
      // reconciler has yet to close it.
      this.#remove(previousInstance)
      closingProcesses.close(previousInstance, "Unregistered")
    }
    const awaitClosed = closingProcesses.closed(sworm, name)
    if (awaitClosed !== undefined) {
      return Effect.flatMap(
        awaitClosed,
        () =>
          quorum.holds(hosted)
            ? this.startNow(sworm, name, spec, epoch, handoff, timers, move)
            : Exit.fail(this.#quorumLostError(name))
      )
    }
    const capacityError = this.capacityErrorFor(hosted, name)
    if (capacityError !== undefined) return Exit.fail(capacityError)
    countProcess()
    const process = new LocalProcess(owner.part, hosted, hostedType, name, spec, epoch)
    process.image.inherit(move?.attachments ?? handoff ?? {}, handoff !== undefined)
    process.timerScheduler.inherit(
      timers ?? [],
      move !== undefined ? "move" : handoff !== undefined ? "snapshot" : "args"
    )
    processes.add(process)
    this.#core.parts.listener.part.onCreated(process)
    const { isBusy } = this.#core.parts.loadMonitor.pacer
    const initialization = move?.deferredStart === undefined
      ? process.code.start(handoff)
      : process.incomingMove.deferStart(move.deferredStart)
    if (!isSuccessExit(initialization)) {
      if (!isBusy) this.asyncInitTypes.add(hostedType)
      return this.#removeOnFailure(process, Effect.flatMap(initialization, () => this.#completeStart(process, handoff)))
    }
    const checkedStart = this.#completeStart(process, handoff)
    return isSuccessExit(checkedStart) ? checkedStart : this.#removeOnFailure(process, checkedStart)
  }

  /** Removes the process from the table if its start, which is already running, fails. */
  #removeOnFailure<E>(process: LocalProcess, start: Effect.Effect<LocalProcess, E>): Effect.Effect<LocalProcess, E> {
    return onExitOfBegun(start, (exit) => {
      if (exit._tag === "Failure") this.#core.parts.processes.remove(process)
    })
  }

  /** Returns an error if this node has no capacity for another process of the sworm. */
  capacityErrorFor({ id: sworm, maxChildren: max }: Hosted, name: string): TooManyProcesses | undefined {
    const { memory, node, processes } = this.#core.parts
    const count = processes.count(sworm)
    const isOutOfMemory = memory.isFull()
    if ((count < max && !isOutOfMemory) || processes.get(sworm, name) !== undefined) return undefined
    return count < max
      ? new TooManyProcesses({ sworm, node: node.id, max: count, isOutOfMemory })
      : new TooManyProcesses({ sworm, node: node.id, max })
  }

  /**
   * Closes a process that has finished starting but is not wanted any more, and releases its name in the external
   * store.
   */
  abandon(process: LocalProcess): Effect.Effect<void> {
    const { closingProcesses, parts: { authority, processes } } = this.#core
    processes.remove(process)
    return Effect.andThen(
      closingProcesses.close(process, "Superseded"),
      Effect.sync(() => authority?.release(process.sworm, process.name))
    )
  }

  /** Removes and closes a prepared instance, which has never served. Its claim and its name stay with this node. */
  discardPrepared(process: LocalProcess): Effect.Effect<void> {
    this.#core.parts.processes.remove(process)
    return this.#core.closingProcesses.close(process, "Superseded")
  }

  /** Notifies this node's adopted processes that the node has gained or lost its lease in the external store. */
  leaseChanged(isHeld: boolean): void {
    for (const adopted of [...this.#core.adopted.values()]) isHeld ? adopted.lost() : adopted.leaseLost()
  }

  /**
   * Removes a deleted process from this node's process table, or notifies the adopted process with that name. The
   * caller closes the process. `lost` is set if other nodes deleted the process while this node was unreachable.
   */
  removeDeleted(
    sworm: string,
    name: string,
    process: LocalProcess | undefined,
    lost?: { readonly before?: Claim | undefined }
  ): void {
    const adopted = this.#core.adopted.get(keyOf(sworm, name))
    if (lost === undefined) adopted?.ended()
    else adopted?.lost(lost.before)
    if (process !== undefined) this.#remove(process)
  }

  #remove(process: LocalProcess): void {
    this.#core.parts.processes.remove(process)
    this.#core.reports.emit({ _tag: "Stopped", ref: process.ref })
  }

  /** Checks, after `init`, whether the process may still serve. */
  #completeStart(process: LocalProcess, handoff: InheritedState | undefined): Effect.Effect<LocalProcess, StartFailed> {
    const { hosted, name, sworm } = process
    const { node, processes } = this.#core.parts
    if (handoff !== undefined) process.snapshots?.begin(handoff.ageMs)
    else if (process.type.hasState) process.snapshots?.forget()
    if (!process.image.awaitsInit) process.snapshots?.initialized()
    if (!this.#core.quorum.holds(hosted)) {
      return Effect.andThen(process.close("Shutdown"), Exit.fail(this.#quorumLostError(name)))
    }
    // The process was closed during `init`, because the node left or stopped hosting the sworm.
    if (process.status === "closed" || processes.get(sworm, name) !== process) {
      return Exit.fail(new StartAborted({ name, node: node.id, detail: "it was stopped while it started" }))
    }
    return Exit.succeed(process)
  }

  #quorumLostError(name: string): QuorumLostDuringStart {
    const detail = "its sworm lost its quorum while the process started"
    return new QuorumLostDuringStart({ name, node: this.#core.parts.node.id, detail })
  }
}
