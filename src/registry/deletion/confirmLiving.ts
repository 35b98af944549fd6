/**
 * Confirms that the processes which `whereisOrRegister` and `ensureAll` have found are not being deleted. A claim can
 * outlast the response to a `stop`, until its tombstone has arrived or while the process waits for its sends. The
 * process's node therefore has to confirm the process. The lookup of a process that is being deleted is retried until
 * the name is free for the next registration.
 */
import { Effect, Exit, Option } from "effect"
import { isClusterWhole } from "../../kinds/formerHolders.ts"
import type { Kinds } from "../../kinds/kind.ts"
import { isDeliveryFrom } from "../../messaging/calls/storedSendMessages.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { tryQuickRequest } from "../../node/retries.ts"
import { type CallingProcess, CurrentProcess } from "../../process/currentProcess.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import type { EnsureOutcome, UntilLiving } from "../../Registry.ts"
import { type ProcessRef, Unavailable } from "../../SwormError.ts"
import { inGroups } from "../../util/pacing/timeSlicing.ts"
import type { DeletionBackend } from "./deletionBackend.ts"

/** How long one call waits while none of its names makes progress. This is longer than a failover. */
const MAX_WAIT_MS = 30_000
const MIN_PAUSE_MS = 10
const MAX_PAUSE_MS = 500
/** The maximum number of names in one request. */
const MAX_NAMES = 500

const NOT_LIVING_DETAIL =
  `its process has neither run nor ended within ${MAX_WAIT_MS} ms: it may wait for its sends, its node ` +
  `or the store. "sworm explain" says why`

const notLiving = (name: string): EnsureOutcome =>
  Exit.fail(new Unavailable({ operation: `register "${name}"`, detail: NOT_LIVING_DETAIL }))

/**
 * True if the deletion of a process would wait for the caller, which is so if the caller is that process, or is
 * handling one of its sends.
 */
export const wouldDeletionWaitForCaller = (caller: CallingProcess | undefined, ref: ProcessRef): boolean =>
  (caller?.name === ref.name && caller.sworm === ref.sworm) || isDeliveryFrom(caller?.currentEnvelope, ref)

/**
 * Whether a process has been deleted or is about to be, so that a caller may already have been told of the deletion.
 */
const isDeletedOrAboutToBe = (process: LocalProcess): boolean => {
  const { existing, image: { isStopping }, snapshots, spec: { restart }, status } = process
  if (status === "closed" || existing.selfDeletion?.isCommitting === true || snapshots?.row?.hasSentDeletion === true) {
    return true
  }
  return (restart !== "permanent" && isStopping) || process.hasFatalCrash
}

/** Confirms that registered processes are alive, and not in the middle of being deleted. */
export class NotDeletedChecks {
  readonly #core: Core
  readonly #backend: DeletionBackend
  readonly #kinds: Kinds

  constructor(core: Core, backend: DeletionBackend, kinds: Kinds) {
    this.#backend = backend
    this.#kinds = kinds
    this.#core = core
    core.parts.requests.answer(Method.living, ({ names, sworm }) => this.#checkLivenessLocally(sworm, names))
  }

  readonly until: UntilLiving = (sworm, requests, find) =>
    Effect.gen({ self: this }, function* () {
      const { directory, nowMs } = this.#core.parts
      const outcomes: Array<EnsureOutcome | undefined> = requests.map(() => undefined)
      let pendingIndexes = [...requests.keys()]
      for (let untilMs = Infinity, pauseMs = MIN_PAUSE_MS;; pauseMs = Math.min(MAX_PAUSE_MS, 2 * pauseMs)) {
        const found = yield* find(pendingIndexes.map((index) => requests[index]!))
        const livingRefs = yield* this.#findLivingNames(
          sworm,
          found.flatMap((result) => Exit.isExit(result) ? [] : [result])
        )
        for (const [position, result] of found.entries()) {
          if (!Exit.isExit(result)) {
            outcomes[pendingIndexes[position]!] = livingRefs.has(result) ? Exit.succeed(result) : undefined
          } else if (Option.getOrUndefined(Exit.findErrorOption(result))?._tag !== "Unregistered") {
            outcomes[pendingIndexes[position]!] = result
          }
        }
        pendingIndexes = pendingIndexes.filter((index) => outcomes[index] === undefined)
        if (pendingIndexes.length < found.length || untilMs === Infinity) untilMs = nowMs() + MAX_WAIT_MS
        if (pendingIndexes.length === 0 || nowMs() >= untilMs) break
        yield* Effect.raceFirst(directory.changed(sworm, requests[pendingIndexes.at(-1)!]!.name), Effect.sleep(pauseMs))
      }
      return outcomes.map((outcome, index) => outcome ?? notLiving(requests[index]!.name))
    })

  readonly #findLivingNames = Effect.fnUntraced({ self: this }, function* (
    this: NotDeletedChecks,
    sworm: string,
    refs: ReadonlyArray<ProcessRef>
  ): Effect.fn.Return<ReadonlySet<ProcessRef>> {
    const caller = yield* CurrentProcess
    const livingRefs = new Set<ProcessRef>()
    const byNode = new Map<string, Array<ProcessRef>>()
    for (const ref of refs) {
      const node = wouldDeletionWaitForCaller(caller, ref) ? undefined : this.#nodeToConfirm(ref)
      if (node === undefined) livingRefs.add(ref)
      else byNode.getOrInsertComputed(node, () => []).push(ref)
    }
    const confirm = Effect.fnUntraced(
      { self: this },
      function* (this: NotDeletedChecks, node: string, nodeRefs: Array<ProcessRef>) {
        for (const batch of inGroups(nodeRefs, MAX_NAMES)) {
          const responses = yield* this.#requestConfirmation(node, sworm, batch.map(({ name }) => name))
          if (responses === undefined) return
          for (const [index, ref] of batch.entries()) if (responses[index] === true) livingRefs.add(ref)
        }
      }
    )
    yield* Effect.forEach(byNode, ([node, nodeRefs]) => confirm(node, nodeRefs), {
      concurrency: Math.max(1, byNode.size)
    })
    return livingRefs
  })

  /**
   * Returns the node that knows whether a process is being deleted: the node that runs it or, if the process has not
   * started, a host that can read its snapshot. Returns `undefined` if the registry can be trusted: there is no such
   * host, and the process has no sends that could delay a `stop`.
   */
  #nodeToConfirm({ name, node, sworm }: ProcessRef): string | undefined {
    const unstartedClaim = this.#unstartedClaimOf(sworm, name)
    if (unstartedClaim === undefined) return node
    return this.#kinds.sleeping.wakingHostOfName(sworm, name)?.id ??
      (unstartedClaim.extras?.hasSends === true ? node : undefined)
  }

  #unstartedClaimOf(sworm: string, name: string): Claim | undefined {
    const { directory } = this.#core.parts
    return directory.ref(sworm, name) === undefined ? directory.view(sworm, name).claims[0]?.claim : undefined
  }

  /** Asks a node which of these processes are not being deleted. Returns `undefined` if the node doesn't respond. */
  #requestConfirmation(
    id: string,
    sworm: string,
    names: ReadonlyArray<string>
  ): Effect.Effect<ReadonlyArray<boolean> | undefined> {
    return id === this.#core.parts.node.id
      ? this.#checkLivenessLocally(sworm, names)
      : tryQuickRequest(this.#core, id, Method.living, { sworm, names })
  }

  #checkLivenessLocally(sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<boolean>> {
    return Effect.forEach(names, (name) => this.#isLivingHere(sworm, name), { concurrency: "unbounded" })
  }

  #isLivingHere(sworm: string, name: string): Effect.Effect<boolean> {
    const { names, parts: { authority, members, processes } } = this.#core
    if (authority?.holds() === false) return Exit.succeed(false)
    const unstartedClaim = this.#unstartedClaimOf(sworm, name)
    if (unstartedClaim !== undefined) {
      return Effect.orElseSucceed(this.#isLivingInStore(sworm, name, unstartedClaim), () => false)
    }
    const ownClaim = names.entry(sworm, name)?.claim
    const process = processes.get(sworm, name)
    const isLiving = ownClaim?.mode === "adopted" ||
      (ownClaim?.mode === "live" && process !== undefined && !isDeletedOrAboutToBe(process))
    if (!isLiving || !this.#backend.allowsDuplicates) return Exit.succeed(isLiving)
    // The store is checked because gossip can't rule out a network partition: nodes that start during a partition never
    // learn of the other side.
    return Effect.orElseSucceed(this.#isLivingInStore(sworm, name, ownClaim!), () => isClusterWhole(members))
  }

  /**
   * Checks the store, where a lost node or the other side of a network partition may have stored a deletion or a
   * `stop`.
   */
  #isLivingInStore(sworm: string, name: string, claim: Claim): Effect.Effect<boolean, unknown> {
    return this.#kinds.ofSworm(sworm).end?.isLiving(sworm, name, claim) ?? Exit.succeed(true)
  }
}
