/**
 * Detects deadlocks between starts. A change of a registration waits until its process has started, since only the node
 * of a running process can store the change, and the start may fail. If the `init` functions of several processes
 * change each other's registrations, none of them can finish.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import { CurrentProcess } from "../process/currentProcess.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { Unavailable } from "../SwormError.ts"

interface ChangedName {
  readonly sworm: string
  /** A name or an alias. */
  readonly name: string
}

const ADVICE = "Make the change in run, or in a fiber that init forks"

/** Tracks which `init` functions are waiting to change the registrations of other starting processes. */
export class StartDeadlocks {
  readonly #core: Core
  /** The process that each waiting `init` of this node wants to change. */
  readonly #changeTargets = new Map<LocalProcess, ChangedName>()

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Runs a change of a process's groups, aliases or metadata, unless an `init` makes the change and it would deadlock
   * with other starts on this node. A deadlock across nodes ends with a timeout.
   */
  unlessCycle<A, E>(sworm: string, name: string, change: Effect.Effect<A, E>): Effect.Effect<A, E | Unavailable> {
    return Effect.withFiber((fiber): Effect.Effect<A, E | Unavailable> => {
      const currentProcess = fiber.getRef(CurrentProcess)
      const caller = currentProcess?.status === "starting"
        ? this.#core.parts.processes.get(currentProcess.sworm, currentProcess.name)
        : undefined
      const target = { sworm, name }
      // No check is needed unless the caller is an `init` that changes another process. A change that is nested in
      // another change by the same `init` needs none either, since the outer change was checked.
      if (caller?.code.isOnMainFiber !== true || this.#changeTargets.has(caller) || this.#resolve(target) === caller) {
        return change
      }
      if (this.#wouldChangeWaitForCaller(target, caller)) {
        const detail = `its init waits for the start of "${caller.name}", whose init makes this change. ${ADVICE}`
        return Effect.fail(new Unavailable({ operation: `change "${name}"`, detail }))
      }
      const withAdvice = (error: E): E | Unavailable => {
        if (!(error instanceof Unavailable)) return error
        const detail =
          `${error.detail}. The init of "${name}" may be waiting for the start of "${caller.name}". ${ADVICE}`
        return new Unavailable({ operation: error.operation, detail })
      }
      return Effect.acquireUseRelease(
        Effect.sync(() => this.#changeTargets.set(caller, target)),
        () => Effect.mapError(change, withAdvice),
        () => Effect.sync(() => this.#changeTargets.delete(caller))
      )
    })
  }

  /**
   * Whether a change of the target's registration would wait for the start of `caller`, through the `init`s of any
   * number of processes.
   */
  #wouldChangeWaitForCaller(firstTarget: ChangedName, caller: LocalProcess): boolean {
    const { names, parts: { directory } } = this.#core
    let target: ChangedName | undefined = firstTarget
    for (let hops = 0; target !== undefined && hops <= this.#changeTargets.size; hops++) {
      const process = this.#resolve(target)
      if (process === undefined) return false
      // There is no deadlock if the target counts as not registered, since the change then fails without waiting.
      const { name, sworm } = process
      if (!directory.isClaimed(sworm, name) && !names.isRejoining(sworm, name)) return false
      if (process === caller) return true
      target = this.#changeTargets.get(process)
    }
    return false
  }

  #resolve({ name, sworm }: ChangedName): LocalProcess | undefined {
    const { directory, processes } = this.#core.parts
    return processes.get(sworm, directory.resolve(sworm, name)?.name ?? name)
  }
}
