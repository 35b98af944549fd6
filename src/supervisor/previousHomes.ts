/**
 * A failover or a wake on gossip writes its claim only after `init`. If the members change meanwhile, the name gets a new
 * home, which would start a second instance. The new home therefore waits while a previous home is busy with the name.
 */
import { Effect, Exit } from "effect"
import { Method } from "../messaging/requests/table.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Spec } from "../protocol/rules/claims.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { startTimeoutMillis } from "../registry/limits.ts"

/** A silent node delays the start only briefly, since that node has probably died. */
const TIMEOUT_MS = 1000
const POLL_MS = 200

/** Finds the nodes that may have begun a start before the latest change of the members, and waits for them. */
export class PreviousHomes {
  readonly #core: Core

  constructor(core: Core, isBusyWith: (sworm: string, name: string) => boolean) {
    this.#core = core
    core.parts.requests.answer(Method.takingOver, ({ name, sworm }) => Exit.succeed(isBusyWith(sworm, name)))
  }

  /**
   * Waits until no previous home is busy with the name, or the start is no longer due. Returns `undefined` if there is no
   * previous home to ask.
   */
  awaitIdle(
    hosted: Hosted,
    { name, sworm }: NameSlot,
    spec: Spec,
    isDue: () => boolean
  ): Effect.Effect<void> | undefined {
    const nodes = this.#nodesToAsk(hosted, name, spec.type)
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

  /** Returns the nodes that have just begun to leave or stopped hosting, and the home from before this node's recent join. */
  #nodesToAsk(hosted: Hosted, name: string, type: string): ReadonlyArray<string> {
    const { nodeSelector, parts: { authority, directory, members, node, options }, readiness } = this.#core
    if (authority !== undefined) return []
    const ids = new Set(directory.formerHosts(hosted.id, options.joinGraceMs).map(nodeOf))
    for (const { active } of members.previous()) {
      for (const { id } of active) if (members.member(id)?.status === "leaving") ids.add(id)
    }
    const home = readiness.viewBeforeJoin === undefined ? undefined : nodeSelector.home(hosted, name, type, [node.id])
    if (home !== undefined) ids.add(home.id)
    ids.delete(node.id)
    return [...ids]
  }
}
