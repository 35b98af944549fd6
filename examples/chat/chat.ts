/** The code of a conversation. A turn stores its state, its entries and its sends together, or none of them. */
import { Clock, Effect, Latch, Layer, Option, Ref, Schedule, Stream, SubscriptionRef } from "effect"
import { Process, Sends, type Sworm } from "@sworm/sworm"
import { Account, Accounts } from "./billing.ts"
import { Chats, Conversation, type Message, messages, questions } from "./conversation.ts"
import { Outside } from "./outside.ts"

const Metered = Sends.from(Conversation, [Accounts.receiver(Account)])

/** The signal for the bot and its unfinished answer, which are in memory only. */
const held = Effect.all({ asked: Latch.make(), draft: SubscriptionRef.make("") })

type Self = Sworm.SelfOf<typeof Conversation, Effect.Success<typeof held>>

const post = Effect.fnUntraced(function* (self: Self, message: typeof Message.Type) {
  const state = yield* Ref.get(self.state)
  const n = state.posted + 1
  yield* Ref.set(self.state, { ...state, posted: n, lastAt: yield* Clock.currentTimeMillis })
  yield* messages.set(self, n, message)
  return n
})

const edit = Effect.fnUntraced(function* (self: Self, n: number, text: string) {
  const message = yield* messages.get(self, n)
  if (Option.isSome(message)) yield* messages.set(self, n, { ...message.value, text })
})

const askBot = Effect.fnUntraced(function* (self: Self, n: number, text: string) {
  yield* questions.set(self, n, text)
  // a busy process stays awake, and starts by itself after the loss of all nodes
  yield* Process.markBusy(self, true)
  yield* self.held.asked.open
})

const nextQuestion = Effect.fnUntraced(function* (self: Self) {
  const { entries: [oldest] } = yield* questions.list(self, { limit: 1 })
  if (oldest === undefined) yield* Effect.andThen(Process.markBusy(self, false), self.held.asked.close)
  return oldest
})

/** The bot is slow, so it works beside the handlers, and takes a turn only before and after. */
const answerNext = Effect.fnUntraced(function* (self: Self) {
  const { answer } = yield* Outside
  const { asked, draft } = self.held
  const question = yield* Process.commit(self, nextQuestion(self))
  if (question === undefined) return yield* asked.await
  yield* SubscriptionRef.set(draft, "")
  yield* Stream.runForEach(answer(question.value), (word) => SubscriptionRef.update(draft, (text) => text + word))
  const text = yield* SubscriptionRef.get(draft)
  yield* Process.commit(self, Effect.all([questions.remove(self, question.key), post(self, { author: "bot", text })]))
  yield* SubscriptionRef.set(draft, "")
})

const ConversationLive = Chats.toLayer(Metered, () => held, {
  init: ({ args }) => Effect.succeed({ customer: args.customer, posted: 0, lastAt: 0 }),
  handlers: {
    Post: Effect.fnUntraced(function* ({ author, text }, self) {
      const n = yield* post(self, { author, text })
      yield* self.send(Account, self.args.tenant, "Count", { n })
      if (author === "customer" && text.endsWith("?")) yield* askBot(self, n, text)
      return n
    }),
    Edit: ({ n, text }, self) => edit(self, n, text),
    Delete: ({ n }, self) => Effect.andThen(messages.remove(self, n), questions.remove(self, n)),
    History: Effect.fnUntraced(function* ({ before }, self) {
      const { entries } = yield* messages.list(self, { before, reverse: true, limit: 50 })
      return entries.map(({ key, value }) => ({ n: key, ...value }))
    }),
    Typing: (_, self) => SubscriptionRef.changes(self.held.draft)
  },
  returned: (send, self) =>
    send.tag === "Count" && send.reason === "Failed"
      ? edit(self, send.payload.n, "[over quota]")
      : Effect.logError(`A message of ${self.name} may not be counted: ${send.detail}`),
  run: (self) => answerNext(self).pipe(Effect.retry(Schedule.spaced("1 second")), Effect.forever)
})

export const Chat = Layer.provide(Chats.layer, ConversationLive)
