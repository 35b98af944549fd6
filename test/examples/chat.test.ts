import { assert, describe } from "@effect/vitest"
import { Clock, Effect, Layer, Stream } from "effect"
import * as Setup from "@sworm/sworm/setup"
import { Account, Accounts, Billing } from "../../examples/chat/billing.ts"
import { Chat } from "../../examples/chat/chat.ts"
import { Chats, Conversation } from "../../examples/chat/conversation.ts"
import { erase, invoicesOf, latestConversations } from "../../examples/chat/office.ts"
import { Outside, Pretended } from "../../examples/chat/outside.ts"
import { waitUntil } from "../cluster/wait.ts"
import { itemKeys } from "../engine/durable/data/shelves.ts"
import { itVirtual } from "../support/virtualTime.ts"

const same = assert.deepStrictEqual
const inApp = (outside = Pretended) =>
  Effect.provide(
    Layer.merge(Chat, Billing).pipe(Layer.provide(outside), Layer.provideMerge(Setup.layer({ database: ":memory:" })))
  )

const open = Effect.fnUntraced(function* (name: string, posts: number, quota = 1000) {
  yield* (yield* Accounts).whereisOrRegister("acme", Account, { quota, zone: "Asia/Tokyo" })
  const chat = (yield* Chats).ensure(Conversation, name, { tenant: "acme", customer: { name: "Ada", language: "en" } })
  for (let n = 1; n <= posts; n++) yield* chat.Post({ id: `${n}`, author: "customer", text: `m${n}` })
  const texts = (before?: number) => Effect.map(chat.History({ before }), (all) => all.map(({ text }) => text))
  return { chat, texts, shows: (all: string) => waitUntil(all, Effect.map(texts(), (found) => found.join() === all)) }
})

const beginningAt = (date: string) =>
  Effect.provideServiceEffect(
    Clock.Clock,
    Clock.clockWith((clock) => {
      const shift = Date.parse(date) - clock.currentTimeMillisUnsafe()
      const now = () => clock.currentTimeMillisUnsafe() + shift
      return Effect.succeed<Clock.Clock>({
        ...clock,
        currentTimeMillisUnsafe: now,
        currentTimeMillis: Effect.sync(now)
      })
    })
  )

describe("examples/chat", () => {
  itVirtual(
    "shows edits of old messages immediately, lists the latest conversations, and erases one customer",
    () =>
      Effect.gen(function* () {
        const { chat, texts } = yield* open("acme/1/a", 60)
        yield* Effect.all([chat.Edit({ n: 1, text: "new" }), chat.Delete({ n: 2 }), chat.Edit({ n: 2, text: "back" })])
        same([yield* texts(4), (yield* texts()).length], [["m3", "new"], 50])
        yield* Effect.delay(open("acme/10/a", 1), 10)
        same((yield* latestConversations("acme")).map(({ state }) => state.posted), [1, 60])
        yield* erase("acme", "1")
        yield* waitUntil("one message is left", Effect.map(itemKeys("entry"), ({ length }) => length === 1))
      }).pipe(inApp())
  )

  itVirtual("answers each question once, word by word", () =>
    Effect.gen(function* () {
      const { chat, shows } = yield* open("acme/1/a", 0)
      for (const text of ["How?", "How?", "Why?"]) yield* chat.Post({ id: text, author: "customer", text })
      same(yield* chat.Typing().pipe(Stream.filter((text) => text !== ""), Stream.take(2), Stream.runCollect), [
        "Have ",
        "Have you "
      ])
      yield* shows("Have you restarted it?,Have you restarted it?,Why?,How?")
    }).pipe(inApp()))

  itVirtual("takes an idle conversation out of memory, and wakes it with its bot", () =>
    Effect.gen(function* () {
      const { chat, shows } = yield* open("acme/1/a", 1)
      yield* Effect.sleep("3 minutes")
      same(yield* (yield* Chats).running().count(), 0)
      yield* chat.Post({ id: "how", author: "customer", text: "How?" })
      yield* shows("Have you restarted it?,How?,m1")
    }).pipe(inApp()))

  itVirtual("enforces the quota, and bills at midnight in Tokyo until the provider answers", () => {
    const tries: Array<string> = []
    const failingTwice = Layer.succeed(Outside)({
      answer: () => Stream.empty,
      charge: (...given) => Effect.suspend(() => tries.push(given.join()) < 3 ? Effect.fail("down") : Effect.void)
    })
    return Effect.gen(function* () {
      yield* (yield* open("acme/1/a", 3, 2)).shows("[over quota],m2,m1")
      same(tries, [])
      yield* waitUntil("it is paid", () => tries.length === 3)
      assert.match([...new Set(tries)].join(), /^[^,]+,acme,4$/)
      same(yield* invoicesOf("acme"), [{ key: "2030-01", value: 4 }])
    }).pipe(inApp(failingTwice), beginningAt("2030-01-31T14:59:50Z"))
  })
})
