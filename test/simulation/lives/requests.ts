/** What a client does for each kind of request. */
import { Cause, Effect, Exit, Fiber, Scope } from "effect"
import { Index, SwormError } from "@sworm/sworm"
import type { Answer, Seen } from "./history.ts"
import type { Request, Setup } from "./plan.ts"
import { OFFICE, Office, type Program, type Services, Socket, Sockets } from "./program.ts"

/** `abandon` gives up after about one round trip to the store. */
const ABANDON_MS = 5

const OK: Answer = { outcome: "ok" }
const done = Effect.as(OK)
const shown = Effect.map((seen: Seen): Answer => ({ ...OK, seen }))

const answerOf = (cause: Cause.Cause<{ readonly _tag: string }>): Answer => {
  if (Cause.hasInterruptsOnly(cause)) return { outcome: "Interrupted" }
  const error = cause.reasons.find(Cause.isFailReason)?.error
  if (error === undefined || Cause.hasDies(cause)) return { outcome: "Defect", detail: `${Cause.squash(cause)}` }
  if (error instanceof SwormError.NameTaken) return { outcome: error._tag, holder: error.ref.node }
  return { outcome: error instanceof SwormError.CallError ? error.reason : error._tag, detail: `${error}` }
}

export type Perform = (request: Request) => Effect.Effect<Answer, never, Services>

export const performerOf = ({ Box, Boxes, byLength }: Program, { leaseMs }: Setup): Perform => {
  /** For each socket, the effect that closes its scope once `adopt` has returned. */
  const closers = new Map<number, Effect.Effect<void>>()
  const told = new Set<number>()
  const adopt = ({ id, name, replaces }: Request) => {
    const options = replaces === true ? { replace: true, onLost: Effect.sync(() => told.add(id)) } : {}
    return Effect.flatMap(
      Sockets,
      (sockets) => sockets.adopt(name, Socket, { Ping: () => Effect.succeed(id) }, options)
    )
  }
  const open = Effect.fnUntraced(function* (request: Request) {
    const scope = yield* Scope.make()
    const close = Scope.close(scope, Exit.void)
    const adopting = yield* Effect.forkChild(Effect.onError(Scope.provide(adopt(request), scope), () => close))
    closers.set(request.id, Effect.andThen(Fiber.await(adopting), close))
    yield* Fiber.join(adopting)
  })

  const perform = Effect.fnUntraced(function* (request: Request) {
    const { id, kind, name } = request
    const [boxes, sockets] = [yield* Boxes, yield* Sockets]
    const box = boxes.client(Box, name)
    const args = { life: id }
    const office = () => boxes.ensure(Office, OFFICE, {})
    const effects: Record<typeof kind, () => Effect.Effect<Answer, { readonly _tag: string }, Services>> = {
      register: () => done(boxes.register(name, Box, args, { metadata: id })),
      lease: () => done(boxes.register(name, Box, args, { lease: leaseMs })),
      ensure: () => shown(boxes.ensure(Box, name, args).Append({ id })),
      whereisOrRegister: () => done(boxes.whereisOrRegister(name, Box, args)),
      ensureAll: () => done(Effect.flatMap(boxes.ensureAll(Box, [{ name, args }]), ([one]) => one!.exit)),
      append: () => shown(box.Append({ id })),
      keyed: () => shown(box.Keyed({ id })),
      again: () => shown(box.Keyed({ id })),
      read: () => shown(box.Read()),
      renew: () => done(boxes.renew(name)),
      arm: () => shown(box.Arm({ id })),
      send: () => shown(box.Send({ id })),
      mail: () => done(office().Mail({ id, to: name })),
      notes: () => Effect.map(office().Notes(), (notes) => ({ ...OK, notes })),
      find: () => done(Index.count(Boxes, byLength!)),
      alias: () => done(boxes.alias(`${id}`, name)),
      byAlias: () => shown(boxes.client(Box, `${id}`).Read()),
      join: () => done(boxes.join(`${id}`, name)),
      metadata: () => done(boxes.setMetadata(name, id)),
      stop: () => shown(box.Stop({ id })),
      sendAndStop: () => shown(box.SendAndStop({ id })),
      doom: () => shown(box.Doom({ id })),
      die: () => done(box.Die({ id })),
      unregister: () => done(boxes.unregister(name)),
      reset: () => done(boxes.reset(name, { dropState: true })),
      adopt: () => done(open(request)),
      abandon: () => done(Effect.scoped(Effect.timeout(adopt(request), ABANDON_MS))),
      close: () => Effect.map(closers.get(id) ?? Effect.void, () => told.has(id) ? { ...OK, wasTold: true } : OK),
      ping: () => Effect.map(sockets.client(Socket, name).Ping(), (socket) => ({ ...OK, socket }))
    }
    return yield* effects[kind]()
  })
  return (request) => Effect.catchCause(perform(request), (cause) => Effect.succeed(answerOf(cause)))
}
