/**
 * Finds and erases the spent keys of names (`protocol/rules/spentKeys.ts`).
 *
 * A process checks each new key itself, which is what prevents a second execution. If the name has no process, the caller
 * asks a host instead, so that a retry starts no process and learns why. If that request fails, the call continues as usual.
 */
import { Effect, Exit, Function } from "effect"
import type { Kinds } from "../../kinds/kind.ts"
import type { KeyedCall } from "../../messaging/calls/locator.ts"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import { decodeHeaders } from "../../messaging/transport/decodeHeaders.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { hashesOfCall, keyedIdOf, type SpentKeyLookup } from "../../process/messages/callIdentity.ts"
import { runInMiddleware } from "../../process/messages/middleware.ts"
import { scopedId } from "../../protocol/rules/responseCache.ts"
import { erasureMarker, idOfAnyCaller, spentHashesIn } from "../../protocol/rules/spentKeys.ts"
import { inContext } from "../../util/effect/asyncContext.ts"
import { withOwnServices } from "../../util/effect/ownServices.ts"
import type { DeletionSequence } from "./removeInstance.ts"

export class SpentKeys {
  readonly #core: Core
  readonly #kinds: Kinds
  readonly #sequence: DeletionSequence

  constructor(core: Core, kinds: Kinds, sequence: DeletionSequence) {
    this.#core = core
    this.#kinds = kinds
    this.#sequence = sequence
    core.parts.requests.answer(Method.isSpent, (call) => this.#check(call))
    core.parts.requests.answer(Method.eraseSpent, ({ name, sworm }) => this.#eraseInStore(sworm, name))
  }

  /** Returns the lookup of a name's spent keys on a host, or `undefined` if the name has none. */
  of(sworm: string, name: string): Effect.Effect<SpentKeyLookup | undefined, string> {
    const storedEnd = this.#kinds.ofSworm(sworm).end
    if (storedEnd !== undefined) return storedEnd.spentKeysOf(sworm, name)
    const spent = this.#inTombstones(sworm, name)
    return Exit.succeed(
      spent.length === 0 ? undefined : (hashes) => Exit.succeed(hashes.some((hash) => spent.includes(hash)))
    )
  }

  #inTombstones(sworm: string, name: string): ReadonlyArray<string> {
    return spentHashesIn(this.#core.parts.directory.view(sworm, name).deletedIds)
  }

  // ---- a call whose name has no process

  /** Asks a host whether a call's key is spent. `host` is the node that has reported spent keys, if there is one. */
  isSpent({ headers, message, name, payload, sworm, timeoutMs }: KeyedCall, host?: string): Effect.Effect<boolean> {
    const { hosts, parts: { node, requests } } = this.#core
    const mayHaveKeys = this.#kinds.sleeping.maySleep(sworm) || this.#inTombstones(sworm, name).length > 0
    const anyHost = () => (hosts.own(sworm, message.type) ?? hosts.of(sworm, message.type)[0])?.id
    const asked = host ?? (mayHaveKeys ? anyHost() : undefined)
    const encoded = asked === undefined ? undefined : message.payload.encode(payload)
    if (encoded?._tag !== "Success") return Exit.succeed(false)
    const call = { sworm, name, type: message.type, tag: message.tag, payload: encoded.value, headers: { ...headers } }
    const response = asked === node.id ? this.#check(call) : requests.ask(asked!, Method.isSpent, call, timeoutMs)
    return Effect.orElseSucceed(Effect.timeout(response, timeoutMs), () => false)
  }

  /** The message's middleware runs as for any call, since it identifies the caller, and decides who may learn of a key. */
  readonly #check = Effect.fnUntraced({ self: this }, function* (
    this: SpentKeys,
    { name, sworm, tag, ...call }: BodyOf<typeof Method.isSpent>
  ): Effect.fn.Return<boolean> {
    const type = this.#core.parts.processes.hosted(sworm)?.types.get(call.type)
    const message = type?.messages.get(tag)
    const decoded = message?.payload.decode(call.payload)
    const lookUp = yield* Effect.orElseSucceed(this.of(sworm, name), () => undefined)
    if (type === undefined || message === undefined || decoded?._tag !== "Success" || lookUp === undefined) return false
    const envelope = { message, payload: decoded.value, headers: decodeHeaders(call.headers) }
    let isSpent = false
    const lookUpAs = (scope: (id: string) => string) =>
      Effect.suspend(() => {
        const id = keyedIdOf(envelope)
        return id === undefined ? Exit.succeed(false) : lookUp(hashesOfCall(envelope, scope(id)))
      })
    // No handler runs, so the middleware sees an interrupted call.
    const handle = () =>
      ((message.keyCaller ?? Effect.undefined) as Effect.Effect<string | undefined>).pipe(
        Effect.flatMap((caller) => lookUpAs((id) => scopedId(id, caller))),
        Effect.flatMap((isFound) => (isSpent = isFound, Effect.interrupt))
      )
    const check = Effect.scopedWith((scope) =>
      message.middleware === undefined ? handle() : runInMiddleware(
        { sworm, name, node: this.#core.parts.node.id, type, warn: () => {} },
        envelope,
        scope,
        handle
      )
    )
    // A new call must not pass the middleware twice, since that may count calls, or accept a token only once.
    const mayBeSpent = lookUpAs(message.keyCaller === undefined ? Function.identity : idOfAnyCaller)
    if (!(yield* Effect.orElseSucceed(Effect.sandbox(mayBeSpent), () => false))) return false
    const inLayer = withOwnServices(inContext(type.enterLayerContext, check), type.context)
    yield* Effect.exit(Effect.timeout(inLayer, QUICK_REQUEST_TIMEOUT_MS))
    return isSpent
  })

  // ---- `unregister` of a name without a process

  /** Erases the spent keys of a name that has no process, and returns whether none are left. */
  erase(sworm: string, name: string): Effect.Effect<boolean> {
    const { names, nameLocks, parts: { directory, node, requests } } = this.#core
    const { sleeping } = this.#kinds
    if (sleeping.maySleep(sworm)) {
      const host = sleeping.wakingHostOfName(sworm, name)?.id
      if (host === undefined) return Exit.succeed(false)
      if (host === node.id) return this.#eraseInStore(sworm, name)
      const request = requests.ask(host, Method.eraseSpent, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS)
      return Effect.orElseSucceed(request, () => false)
    }
    if (this.#inTombstones(sworm, name).length === 0) return Exit.succeed(true)
    if (directory.isClaimed(sworm, name) || nameLocks.isLocked(sworm, name)) return Exit.succeed(false)
    const { deletedEpoch: epoch, endReason: reason = "Ended" } = directory.view(sworm, name)
    const version = names.apply(sworm, name, { _tag: "End", registrations: [erasureMarker(epoch)], epoch, reason })
    return Effect.as(this.#sequence.awaitPublished(name, version), true)
  }

  #eraseInStore(sworm: string, name: string): Effect.Effect<boolean> {
    return this.#kinds.ofSworm(sworm).end?.eraseSpentKeys(sworm, name) ?? Exit.succeed(false)
  }
}
