/**
 * Confirms the processes that `whereisOrRegister` and `ensureAll` have found. A claim outlasts the answer to a `stop`: until its
 * tombstone has arrived, or for as long as the process waits for its sends. So the holder is asked, and a name that is ending is
 * looked for again, until it is free for the next registration.
 */
import { Effect, Exit, Option } from "effect"
import { tryAsk } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { whyNameHasNoHost } from "../placement/missingTypes.ts"
import { CurrentProcess } from "../process/currentProcess.ts"
import { END_MS } from "../process/storage.ts"
import type { Held } from "../protocol/rules/claims.ts"
import { dueAt, LOST } from "../protocol/rules/durableNames.ts"
import { hasLife } from "../protocol/rules/lives.ts"
import { hasEndOf } from "../protocol/rules/rows.ts"
import type { EnsureOutcome, UntilLiving } from "../Registry.ts"
import { Method } from "../requests/table.ts"
import { isClusterWhole } from "../snapshots/formerHolders.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import { orMissing } from "../snapshots/storeRequests.ts"
import { type ProcessRef, Unavailable } from "../SwormError.ts"
import { inGroups } from "../util/slices.ts"
import { hasFinalStop } from "../image/formats.ts"

/** How long the names of one call may wait while none of them is settled. It outlasts a failover. */
const WAIT_MS = 30_000
const PAUSE_MS = 10
const PAUSE_MAX_MS = 500
/** Names in one request. */
const MAX_NAMES = 500

const notLiving = (name: string): EnsureOutcome =>
  Exit.fail(
    new Unavailable({
      operation: `register "${name}"`,
      detail:
        `its process has neither run nor ended within ${WAIT_MS} ms: it may wait for its sends, its node or the store. ` +
        `"sworm explain" says why`
    })
  )

export class LivingNames {
  readonly #core: Core
  readonly #rows: RowStore | undefined

  constructor(core: Core, rows: RowStore | undefined) {
    this.#core = core
    this.#rows = rows
    core.parts.requests.answer(Method.living, ({ names, sworm }) => this.#areLivingHere(sworm, names))
  }

  readonly until: UntilLiving = (sworm, requests, find) =>
    Effect.gen({ self: this }, function* () {
      const { directory, nowMs } = this.#core.parts
      const outcomes: Array<EnsureOutcome | undefined> = requests.map(() => undefined)
      let open = [...requests.keys()]
      for (let untilMs = Infinity, pauseMs = PAUSE_MS;; pauseMs = Math.min(PAUSE_MAX_MS, 2 * pauseMs)) {
        const found = yield* find(open.map((at) => requests[at]!))
        const living = yield* this.#livingAmong(sworm, found.flatMap((one) => Exit.isExit(one) ? [] : [one]))
        for (const [n, one] of found.entries()) {
          if (!Exit.isExit(one)) outcomes[open[n]!] = living.has(one) ? Exit.succeed(one) : undefined
          else if (Option.getOrUndefined(Exit.findErrorOption(one))?._tag !== "Unregistered") outcomes[open[n]!] = one
        }
        open = open.filter((at) => outcomes[at] === undefined)
        if (open.length < found.length || untilMs === Infinity) untilMs = nowMs() + WAIT_MS
        if (open.length === 0 || nowMs() >= untilMs) break
        yield* Effect.raceFirst(directory.changed(sworm, requests[open.at(-1)!]!.name), Effect.sleep(pauseMs))
      }
      return outcomes.map((outcome, at) => outcome ?? notLiving(requests[at]!.name))
    })

  readonly #livingAmong = Effect.fnUntraced({ self: this }, function* (
    this: LivingNames,
    sworm: string,
    refs: ReadonlyArray<ProcessRef>
  ): Effect.fn.Return<ReadonlySet<ProcessRef>> {
    const isInInit = (yield* CurrentProcess)?.status === "starting"
    const living = new Set<ProcessRef>()
    const byNode = new Map<string, Array<ProcessRef>>()
    for (const ref of refs) {
      if (this.#needsNoHolder(ref, isInInit)) living.add(ref)
      else if (byNode.has(ref.node)) byNode.get(ref.node)!.push(ref)
      else byNode.set(ref.node, [ref])
    }
    const confirm = Effect.fnUntraced(
      { self: this },
      function* (this: LivingNames, node: string, all: Array<ProcessRef>) {
        for (const some of inGroups(all, MAX_NAMES)) {
          const answers = yield* this.#ask(node, sworm, some.map(({ name }) => name))
          if (answers === undefined) return
          for (const [at, ref] of some.entries()) if (answers[at] === true) living.add(ref)
        }
      }
    )
    yield* Effect.forEach(byNode, ([node, all]) => confirm(node, all), { concurrency: Math.max(1, byNode.size) })
    return living
  })

  /**
   * Whether a name that waits for its start counts as living. Only the start finds a stored `stop` of a durable name, but it
   * may never come, or wait for the `init` that asks.
   */
  #needsNoHolder({ name, sworm }: ProcessRef, isInInit: boolean): boolean {
    const { hosts, parts: { directory } } = this.#core
    const [top] = directory.ref(sworm, name) === undefined ? directory.view(sworm, name).claims : []
    if (top === undefined) return false
    return !directory.isStored(sworm) || isInInit || this.#wakesWithoutStop(top) ||
      whyNameHasNoHost(hosts, directory, sworm, name) !== undefined
  }

  /** Whether a claim has just been made from a record that is not due, as it would be after a `stop`. */
  #wakesWithoutStop({ claim, section }: Held): boolean {
    const { directory, wallMs } = this.#core.parts
    const isWoken = claim.mode === "released" && !directory.isGone(section) &&
      (claim.extras?.replicas ?? LOST).epoch === LOST.epoch
    return isWoken && (dueAt(claim, wallMs()) ?? Infinity) > wallMs() + END_MS
  }

  /** Returns `undefined` if the node doesn't answer. One of 0.1.3 can't tell, so its claims count. */
  #ask(id: string, sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<boolean> | undefined> {
    const { node, requests: { peers } } = this.#core.parts
    if (id === node.id) return this.#areLivingHere(sworm, names)
    return Effect.map(
      tryAsk(this.#core, id, Method.living, { sworm, names }),
      (answers) => peers.can(id, Method.living.number) === false ? names.map(() => true) : answers
    )
  }

  #areLivingHere(sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<boolean>> {
    const { authority, members } = this.#core.parts
    if (authority !== undefined || this.#rows === undefined || isClusterWhole(members)) {
      return Exit.succeed(names.map((name) => this.#isLivingHere(sworm, name)))
    }
    return Effect.forEach(names, (name) => this.#isLivingInStore(this.#rows!, sworm, name), {
      concurrency: "unbounded"
    })
  }

  #isLivingHere(sworm: string, name: string): boolean {
    const { names, parts: { authority, processes } } = this.#core
    const mode = authority?.holds() === false ? undefined : names.entry(sworm, name)?.claim?.mode
    return mode === "adopted" || (mode === "live" && processes.get(sworm, name)?.isAtEnd === false)
  }

  /** The other side of a split may have ended a life, or stored its `stop`. The copy here learns that by a commit. */
  #isLivingInStore(rows: RowStore, sworm: string, name: string): Effect.Effect<boolean> {
    const { names, parts: { processes } } = this.#core
    const claim = names.entry(sworm, name)?.claim
    if (claim === undefined || !hasLife(claim)) return Exit.succeed(this.#isLivingHere(sworm, name))
    return Effect.match(orMissing(rows.read({ sworm, name })), {
      onFailure: () => false,
      onSuccess: (row) => {
        const isOver = row !== undefined &&
          (hasEndOf(row.head, claim.registrations) || hasFinalStop(row.state, claim.spec))
        if (isOver) processes.get(sworm, name)?.snapshots?.commitAgain()
        return !isOver && this.#isLivingHere(sworm, name)
      }
    })
  }
}
