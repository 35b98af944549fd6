/**
 * Asks the node of a process whether it is deleting that process. The response to a call that has run `self.stop` can
 * arrive before the tombstone, so `register` and `exists` check before they report a name as taken.
 *
 * Unlike `NotDeletedChecks`, a check reads no store and is not retried. If the node doesn't respond, the registry is
 * trusted.
 */
import { Deferred, Effect, Exit } from "effect"
import { Method, type ReplyOf } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { CurrentProcess } from "../../process/currentProcess.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import type { ProcessRef } from "../../SwormError.ts"
import type { DeletionSequence } from "./removeInstance.ts"
import { wouldDeletionWaitForCaller } from "./confirmLiving.ts"

/** The time limit of the request, and of the wait for the tombstones that its response announces. */
const TIMEOUT_MS = 1000
/** The maximum number of names in one request. */
const MAX_NAMES = 500

/**
 * `"stored"` means that the process has stored its `stop`, and remains only to finish its sends. `"begun"` means that it
 * is closing, or has a tombstone.
 */
type DeletionStage = ReplyOf<typeof Method.deleted>["stages"][number]

interface Batch {
  readonly names: Array<string>
  readonly stages: Deferred.Deferred<ReadonlyArray<DeletionStage>>
}

export class DeletionChecks {
  readonly #core: Core
  readonly #sequence: DeletionSequence
  /** The requests that have not been sent yet, by sworm and node. Concurrent checks share a request. */
  readonly #unsentBatches = new Map<string, Batch>()

  constructor(core: Core, sequence: DeletionSequence) {
    this.#core = core
    this.#sequence = sequence
    const { requests, sections: { replica } } = core.parts
    requests.answer(Method.deleted, ({ names, sworm }) => {
      const stages = names.map((name) => this.#localStageOf(sworm, name))
      return Exit.succeed({ section: replica.own, version: replica.version(replica.own), stages })
    })
  }

  /**
   * Returns how far the deletion of a process is, and fetches its tombstone if there is one. For a caller on which the
   * deletion would have to wait, the process is not being deleted.
   */
  stageOf(ref: ProcessRef): Effect.Effect<DeletionStage> {
    return Effect.flatMap(CurrentProcess, (caller) => {
      if (wouldDeletionWaitForCaller(caller, ref)) return Effect.undefined
      if (ref.node === this.#core.parts.node.id) return Exit.succeed(this.#localStageOf(ref.sworm, ref.name))
      return this.#canAsk(ref.node) ? this.#askInBatch(ref) : Effect.undefined
    })
  }

  #localStageOf(sworm: string, name: string): DeletionStage {
    const { directory, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process === undefined) {
      const { claims, deletedEpoch } = directory.view(sworm, name)
      return claims.length === 0 && deletedEpoch > 0 ? "begun" : undefined
    }
    const { image, spec } = process
    if (image.stored?.image.timerState?.isStopping === true && spec.restart !== "permanent") return "stored"
    return process.hasFatalCrash || this.#sequence.hasBegun(process) ? "begun" : undefined
  }

  #canAsk(node: string): boolean {
    const { members } = this.#core.parts
    const status = members.member(node)?.status
    return (status === "alive" || status === "leaving") && members.self().status !== "left"
  }

  #askInBatch({ name, node, sworm }: ProcessRef): Effect.Effect<DeletionStage> {
    const key = keyOf(sworm, node)
    const batch: Batch = this.#unsentBatches.get(key) ?? { names: [], stages: Deferred.makeUnsafe() }
    const close = (): void => void (this.#unsentBatches.get(key) === batch && this.#unsentBatches.delete(key))
    const count = batch.names.push(name)
    if (count === MAX_NAMES) close()
    if (count === 1) {
      this.#unsentBatches.set(key, batch)
      this.#core.parts.fork(Effect.yieldNow.pipe(
        Effect.ensuring(Effect.sync(close)),
        Effect.andThen(() => this.#ask(node, sworm, batch.names)),
        Effect.onExit((exit) => Deferred.succeed(batch.stages, Exit.isSuccess(exit) ? exit.value : []))
      ))
    }
    return Effect.map(Deferred.await(batch.stages), (stages) => stages[count - 1])
  }

  #ask(node: string, sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<DeletionStage>> {
    const { requests, sections } = this.#core.parts
    return Effect.matchEffect(requests.ask(node, Method.deleted, { sworm, names }, TIMEOUT_MS), {
      onFailure: () => Exit.succeed([]),
      onSuccess: ({ section, stages, version }) =>
        stages.includes("begun")
          ? sections.have(section, version, "check").pipe(Effect.timeout(TIMEOUT_MS), Effect.ignore, Effect.as(stages))
          : Exit.succeed(stages)
    })
  }
}
