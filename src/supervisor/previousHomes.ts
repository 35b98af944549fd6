/**
 * A failover or a wake on gossip writes its claim only after `init`. If the members change meanwhile, the name gets a new
 * home, which would start a second instance. So the previous home interrupts its start, and the new home waits until that
 * start has released its resources.
 */
import { Deferred, Effect, Exit } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Spec } from "../protocol/rules/claims.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { startTimeoutMillis } from "../registry/limits.ts"
import { isCompleted } from "../util/effect/exits.ts"

/** A silent node delays the start only briefly, since that node has probably died. */
const TIMEOUT_MS = 1000
const POLL_MS = 100
/** The interrupted names are forgotten after this time without an interruption. */
const FORGET_AFTER_MS = 15 * 60_000

interface PendingStart {
  readonly key: string
  readonly hasLostHome: () => boolean
  readonly cancelled: Deferred.Deferred<undefined>
}

/** Handles both sides of a change of a name's home: the cancellation of a start, and the wait for its end. */
export class PreviousHomes {
  readonly #core: Core
  readonly #pendingStarts = new Set<PendingStart>()
  /** The names whose last start here was interrupted. Their next start runs to its end, or a crash loop could starve it. */
  readonly #interruptedKeys = new Set<string>()
  #lastInterruptMs = -Infinity

  constructor(core: Core, isBusyWith: (sworm: string, name: string) => boolean) {
    this.#core = core
    core.parts.requests.answer(Method.takingOver, ({ name, sworm }) => Exit.succeed(isBusyWith(sworm, name)))
  }

  /** Runs a start, and returns `undefined` if it was interrupted because this node is no longer the one to start it. */
  whileHome<A, E>(
    { name, sworm }: NameSlot,
    start: Effect.Effect<A, E>,
    hasLostHome: () => boolean
  ): Effect.Effect<A | undefined, E> {
    if (this.#core.parts.authority !== undefined || isCompleted(start)) return start
    const key = keyOf(sworm, name)
    if (this.#interruptedKeys.delete(key)) return start
    const pending: PendingStart = { key, hasLostHome, cancelled: Deferred.makeUnsafe() }
    this.#pendingStarts.add(pending)
    const forget = Effect.sync(() => this.#pendingStarts.delete(pending))
    return Effect.ensuring(Effect.raceFirst(start, Deferred.await(pending.cancelled)), forget)
  }

  /** Interrupts the starts that this node would have to abandon at their end. */
  clusterChanged(): void {
    const nowMs = this.#core.parts.nowMs()
    if (nowMs - this.#lastInterruptMs > FORGET_AFTER_MS) this.#interruptedKeys.clear()
    for (const { cancelled, hasLostHome, key } of [...this.#pendingStarts]) {
      if (!hasLostHome()) continue
      this.#interruptedKeys.add(key)
      this.#lastInterruptMs = nowMs
      Deferred.doneUnsafe(cancelled, Effect.undefined)
    }
  }

  /**
   * Waits until no previous home is busy with the name, or the start is no longer due. Returns `undefined` if there is no
   * previous home to ask.
   */
  awaitIdle(slot: NameSlot, spec: Spec, isDue: () => boolean): Effect.Effect<void> | undefined {
    const { name, sworm } = slot
    const nodes = this.#nodesToAsk(slot, spec.type)
    if (nodes.length === 0) return undefined
    const { nowMs, requests } = this.#core.parts
    const untilMs = nowMs() + startTimeoutMillis(spec)
    const awaitNode = (node: string): Effect.Effect<void> =>
      Effect.flatMap(
        Effect.orElseSucceed(requests.ask(node, Method.takingOver, { sworm, name }, TIMEOUT_MS), () => false),
        (isBusy) =>
          isBusy && isDue() && nowMs() < untilMs
            ? Effect.andThen(Effect.sleep(POLL_MS), () => awaitNode(node))
            : Exit.void
      )
    return Effect.forEach(nodes, awaitNode, { concurrency: "unbounded", discard: true })
  }

  /** Returns the nodes that have just begun to leave or stopped hosting, and the hosts from before this node's join. */
  #nodesToAsk(slot: NameSlot, type: string): ReadonlyArray<string> {
    const { authority, directory, members, node, options } = this.#core.parts
    if (authority !== undefined) return []
    const ids = new Set(directory.formerHosts(slot.sworm, options.joinGraceMs).map(nodeOf))
    for (const { active } of members.previous()) {
      for (const { id } of active) if (members.member(id)?.status === "leaving") ids.add(id)
    }
    for (const id of this.#hostsBeforeJoin(slot, type)) ids.add(id)
    ids.delete(node.id)
    return [...ids]
  }

  /** Returns the earlier hosts if this node has just joined, unless the name has lost its holder only since then. */
  #hostsBeforeJoin({ sworm, view }: NameSlot, type: string): ReadonlyArray<string> {
    const sections = this.#core.readiness.viewBeforeJoin?.present.map(sectionOf) ?? []
    const wasRunning = view.claims.some(({ claim, section }) => claim.mode === "live" && sections.includes(section))
    if (sections.length === 0 || wasRunning) return []
    return this.#core.hosts.of(sworm, type).flatMap(({ id, section }) => sections.includes(section) ? id : [])
  }
}
