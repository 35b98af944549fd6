/**
 * Decides whether a message may be handled without a field that this node's program doesn't declare. If another member
 * declares the field, a deploy is adding it, and the message has to wait for that program. If no member declares it, it
 * was removed on purpose.
 */
import { Deferred, Effect, Exit } from "effect"
import { Method } from "../messaging/requests/table.ts"
import type { DeclaredFields, UnknownFieldsOfMessage } from "../model/hosted/unknownFieldsOfMessage.ts"
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import { droppedFields, quoteFields } from "../model/schemas/droppedFields.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import type { CoreParts } from "./coreParts.ts"

const TIMEOUT_MS = 2000
const REQUEST_CONCURRENCY = 16
/** How long a verdict is reused. A member may start another client without a change of the membership. */
const REUSE_MS = 1000
const MAX_VERDICTS = 256

interface FieldVerdict {
  /** Why the message has to wait, or `undefined` if its fields were removed. */
  readonly whyWait: Deferred.Deferred<string | undefined>
  expiresMs: number
}

const isInside = (path: string, outer: string): boolean =>
  path === outer || path.startsWith(`${outer}.`) || path.startsWith(`${outer}[]`)

export class ClusterFields implements DeclaredFields {
  readonly #parts: CoreParts
  /** The process types that this node hosts, calls or sends to, by sworm and name. */
  readonly #types = new Map<string, Set<HostedType>>()
  readonly #verdicts = new OrderedMap<string, FieldVerdict>(MAX_VERDICTS)

  constructor(parts: CoreParts) {
    this.#parts = parts
    parts.requests.answer(Method.declaresField, (message) => Effect.sync(() => this.#declaresAny(message)))
    parts.changed.listen(() => this.#verdicts.clear())
  }

  declare(sworm: string, type: HostedType): void {
    this.#types.getOrInsertComputed(keyOf(sworm, type.name), () => new Set()).add(type)
  }

  #declaresAny({ paths, payload, sworm, tag, type }: UnknownFieldsOfMessage): boolean {
    return [...this.#types.get(keyOf(sworm, type)) ?? []].some(({ messages }) => {
      const codec = messages.get(tag)?.payload
      if (codec?.decode(payload)._tag !== "Success") return false
      const droppedHere = droppedFields(codec, payload)
      return paths.some((path) => !droppedHere.some((dropped) => isInside(path, dropped)))
    })
  }

  whyWait<E = never>(
    message: UnknownFieldsOfMessage,
    beforeAsking: Effect.Effect<void, E> = Effect.void
  ): Effect.Effect<string | undefined, E> {
    const key = JSON.stringify([message.sworm, message.type, message.tag, message.paths])
    const reusable = (): FieldVerdict | undefined => {
      const verdict = this.#verdicts.get(key)
      return verdict !== undefined && verdict.expiresMs > this.#parts.nowMs() ? verdict : undefined
    }
    const awaitVerdict = Effect.suspend(() => Deferred.await((reusable() ?? this.#askMembers(key, message)).whyWait))
    return Effect.suspend(() => reusable() === undefined ? Effect.andThen(beforeAsking, awaitVerdict) : awaitVerdict)
  }

  #askMembers(key: string, message: UnknownFieldsOfMessage): FieldVerdict {
    const { fork, members, node, nowMs, requests } = this.#parts
    const verdict: FieldVerdict = { whyWait: Deferred.makeUnsafe(), expiresMs: Infinity }
    this.#verdicts.set(key, verdict)
    const ask = (id: string): Effect.Effect<string | undefined> =>
      Effect.match(requests.ask(id, Method.declaresField, message, TIMEOUT_MS), {
        onFailure: () => `"${id}" hasn't said whether its program does`,
        onSuccess: (declares) => declares ? `the program on "${id}" does` : undefined
      })
    const askAll = Effect.suspend(() => {
      if (!members.self().synced) return Effect.succeed(["this node doesn't know the other programs yet"])
      const others = members.view().present.filter(({ id }) => id !== node.id)
      return Effect.forEach(others, ({ id }) => ask(id), { concurrency: REQUEST_CONCURRENCY })
    })
    const settle = (exit: Exit.Exit<ReadonlyArray<string | undefined>>): void => {
      const reason = Exit.isSuccess(exit) ? exit.value.find((why) => why !== undefined) : "its node is stopping"
      const whyWait = reason && `this program doesn't declare its ${quoteFields(message.paths)}, and ${reason}`
      verdict.expiresMs = nowMs() + REUSE_MS
      Deferred.doneUnsafe(verdict.whyWait, Exit.succeed(whyWait))
    }
    fork(Effect.onExit(askAll, (exit) => Effect.sync(() => settle(exit))))
    return verdict
  }
}
