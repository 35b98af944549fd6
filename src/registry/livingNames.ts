/**
 * Confirms the processes that `whereisOrRegister` and `ensureAll` have found. A claim outlasts the answer to a `stop`: until its
 * tombstone has arrived, or for as long as the process waits for its sends. So the holder is asked, and a name that is ending is
 * looked for again, until it is free for the next registration.
 */
import { Effect, Exit, Option } from "effect"
import { tryAsk } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { type CallingProcess, CurrentProcess } from "../process/currentProcess.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { hasLife } from "../protocol/rules/lives.ts"
import { hasEndOf } from "../protocol/rules/rows.ts"
import type { EnsureOutcome, UntilLiving } from "../Registry.ts"
import { Method } from "../messaging/requests/table.ts"
import { isClusterWhole } from "../storage/snapshots/formerHolders.ts"
import type { RowStore } from "../storage/snapshots/rowStore.ts"
import { orMissing, type Unstored } from "../storage/snapshots/storeRequests.ts"
import { mayHaveRow } from "../storage/snapshots/rowEnds.ts"
import { type ProcessRef, Unavailable } from "../SwormError.ts"
import { inGroups } from "../util/slices.ts"
import { hasFinalStop } from "../process/image/formats.ts"
import type { Waking } from "../storage/names/waking.ts"
import { isDeliveryFrom } from "../messaging/calls/sendMessages.ts"
import { getOrInsert } from "../util/getOrInsert.ts"

/** How long the names of one call may wait while none of them is settled. It outlasts a failover. */
const WAIT_MS = 30_000
const PAUSE_MS = 10
const PAUSE_MAX_MS = 500
/** Names in one request. */
const MAX_NAMES = 500

const NOT_LIVING = `its process has neither run nor ended within ${WAIT_MS} ms: it may wait for its sends, its node ` +
  `or the store. "sworm explain" says why`

const notLiving = (name: string): EnsureOutcome =>
  Exit.fail(new Unavailable({ operation: `register "${name}"`, detail: NOT_LIVING }))

/** Whether the end of a process waits for the caller: that is its own code, or handles one of its sends. */
const isAwaitedBy = (caller: CallingProcess | undefined, ref: ProcessRef): boolean =>
  (caller?.name === ref.name && caller.sworm === ref.sworm) || isDeliveryFrom(caller?.atHand, ref)

/** Whether the registration of a process has ended or is about to, so that a caller may have been told. */
const isAtEnd = (process: LocalProcess): boolean => {
  const { existing, image: { isStopping }, snapshots, spec: { restart }, status } = process
  if (status === "closed" || existing.ending?.isCommitting === true || snapshots?.row.mayHaveEnded === true) return true
  return restart !== "permanent" && (isStopping || (restart === "temporary" && status === "restarting"))
}

export class LivingNames {
  readonly #core: Core
  readonly #rows: RowStore | undefined
  readonly #waking: Waking

  constructor(core: Core, rows: RowStore | undefined, waking: Waking) {
    this.#waking = waking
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
    const caller = yield* CurrentProcess
    const living = new Set<ProcessRef>()
    const byNode = new Map<string, Array<ProcessRef>>()
    for (const ref of refs) {
      const node = isAwaitedBy(caller, ref) ? undefined : this.#witnessOf(ref)
      if (node === undefined) living.add(ref)
      else getOrInsert(byNode, node, () => []).push(ref)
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
   * The node that can tell whether a process is ending: its holder, or while it waits for its start, a host that has its row.
   * Without either the claim counts, unless a `stop` may be waiting for its sends.
   */
  #witnessOf({ name, node, sworm }: ProcessRef): string | undefined {
    const waiting = this.#waitingClaim(sworm, name)
    if (waiting === undefined) return node
    return this.#waking.wakerOf(sworm, name)?.id ?? (waiting.extras?.hasSends === true ? node : undefined)
  }

  #waitingClaim(sworm: string, name: string): Claim | undefined {
    const { directory } = this.#core.parts
    return directory.ref(sworm, name) === undefined ? directory.view(sworm, name).claims[0]?.claim : undefined
  }

  /** Returns `undefined` if the node doesn't answer. */
  #ask(id: string, sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<boolean> | undefined> {
    return id === this.#core.parts.node.id
      ? this.#areLivingHere(sworm, names)
      : tryAsk(this.#core, id, Method.living, { sworm, names })
  }

  #areLivingHere(sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<boolean>> {
    return Effect.forEach(names, (name) => this.#isLivingHere(sworm, name), { concurrency: "unbounded" })
  }

  #isLivingHere(sworm: string, name: string): Effect.Effect<boolean> {
    const { names, parts: { authority, members, processes } } = this.#core
    if (authority?.holds() === false) return Exit.succeed(false)
    const waiting = this.#waitingClaim(sworm, name)
    if (waiting !== undefined) return Effect.orElseSucceed(this.#isLivingInStore(sworm, name, waiting), () => false)
    const own = names.entry(sworm, name)?.claim
    const process = processes.get(sworm, name)
    const isLiving = own?.mode === "adopted" || (own?.mode === "live" && process !== undefined && !isAtEnd(process))
    if (!isLiving || authority !== undefined || !hasLife(own)) return Exit.succeed(isLiving)
    // gossip can't rule out a split, since nodes that start during one never hear of the other side
    return Effect.orElseSucceed(this.#isLivingInStore(sworm, name, own), () => isClusterWhole(members))
  }

  /** A lost node, or the other side of a split, may have stored an end or a `stop`. A copy here learns that by a commit. */
  #isLivingInStore(sworm: string, name: string, claim: Claim): Effect.Effect<boolean, Unstored> {
    if (this.#rows === undefined || !mayHaveRow(this.#core, sworm, claim)) return Exit.succeed(true)
    return Effect.map(orMissing(this.#rows.read({ sworm, name })), (row) => {
      const isOver = row !== undefined &&
        (hasEndOf(row.head, claim.registrations) || hasFinalStop(row.state, claim.spec))
      if (isOver) this.#core.parts.processes.get(sworm, name)?.snapshots?.commitAgain()
      return !isOver
    })
  }
}
