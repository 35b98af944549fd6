/** Builds the layer that runs the processes of an inbox. */
import { Clock, Effect, Layer } from "effect"
import { Sends, type Sworm } from "../../mod.ts"
import { exactMs, forkLogInScope, hash32, throttledWarnings } from "../../src/services/extensionPoints.ts"
import type { InboxState, InboxSworm } from "./declaration.ts"
import { type HostedInbox, type InboxSelf, InboxTurn, type ReturnedToInbox } from "./inboxTurn.ts"
import { StoredMessages } from "./storedMessages.ts"

/** The first tick deletes an inbox whose caller has failed between the registration and the first message. */
const FIRST_TICK_MS = 2000

const emptyState = (name: string): InboxState => ({
  nameHash: hash32(name),
  sending: [],
  finished: [],
  finishedUntilMs: 0,
  sendAtMs: null,
  forgetAtMs: null,
  waitingCount: 0,
  failingCount: 0,
  deadCount: 0,
  nextSlot: 0
})

const implement = Effect.fnUntraced(function* (declared: Omit<HostedInbox, "warnOfRetry">) {
  const warnOfRetry = throttledWarnings(exactMs(yield* Effect.clockWith(Effect.succeed)), yield* forkLogInScope)
  const parts: HostedInbox = { ...declared, warnOfRetry }
  const { forwarding, inbox } = parts
  const inTurn = <A, E>(self: object, step: (turn: InboxTurn) => Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.flatMap(Clock.currentTimeMillis, (nowMs) => step(new InboxTurn(parts, self as InboxSelf, nowMs)))
  return inbox.sworm.toLayer(Sends.from(inbox.type, [forwarding.receiver]), {
    init: ({ handoff, name, timers }) =>
      Effect.as(handoff === undefined ? timers.after("Tick", FIRST_TICK_MS) : Effect.void, emptyState(name)),
    returned: (send: ReturnedToInbox, self) => inTurn(self, (turn) => turn.returned(send)),
    handlers: {
      Put: ({ atMs, id, message }, self) => inTurn(self, (turn) => turn.put(id, message, atMs)),
      Cancel: ({ id }, self) => inTurn(self, (turn) => turn.cancel(id)),
      Reschedule: ({ atMs, id, message }, self) => inTurn(self, (turn) => turn.reschedule(id, atMs, message)),
      Status: ({ id }, self) => inTurn(self, (turn) => turn.status(id)),
      Retry: ({ id }, self) => inTurn(self, (turn) => turn.retry(id)),
      Discard: ({ id }, self) => inTurn(self, (turn) => turn.discard(id)),
      ListDead: ({ range }, self) => new StoredMessages(inbox, self).deadPage(range),
      Tick: (_, self) => inTurn(self, (turn) => turn.tick())
    }
  })
})

export const hostLayer = (declared: Omit<HostedInbox, "warnOfRetry">): Layer.Layer<InboxSworm, never, Sworm.Backend> =>
  Layer.provide(declared.inbox.sworm.layer, Layer.unwrap(implement(declared)))
