/**
 * One conversation, from its first message to its erasure:
 *
 *     node examples/chat/main.ts [SQLite file or address of PostgreSQL]
 */
import { Effect, Layer, Schedule } from "effect"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import { Account, Accounts, Billing } from "./billing.ts"
import { Chat } from "./chat.ts"
import { Chats, Conversation } from "./conversation.ts"
import { erase, latestConversations } from "./office.ts"
import { Pretended } from "./outside.ts"

const App = Layer.merge(Chat, Billing).pipe(
  Layer.provide(Pretended),
  Layer.provideMerge(Setup.layer({ database: process.argv[2] ?? ":memory:" }))
)

const story = Effect.gen(function* () {
  const [accounts, chats] = yield* Effect.all([Accounts, Chats])
  yield* accounts.whereisOrRegister("acme", Account, { zone: "Asia/Tokyo", quota: 100_000 })
  const customer = { name: "Ada", language: "en" }
  const chat = chats.ensure(Conversation, "acme/17/printer", { tenant: "acme", customer })

  for (let n = 1; n <= 200; n++) yield* chat.Post({ id: `${n}`, author: "customer", text: "It dosn't print." })
  yield* chat.Edit({ n: 1, text: "It doesn't print." })
  const [first] = yield* chat.History({ before: 2 })
  console.log(`The first of 200 messages, edited: ${first?.text}`)

  yield* chat.Post({ id: "help", author: "customer", text: "Can anybody help?" })
  const [answer] = yield* Effect.repeat(chat.History(), {
    schedule: Schedule.spaced("100 millis"),
    until: ([latest]) => latest?.author === "bot"
  })
  console.log(`The bot: ${answer?.text}`)

  for (const { name, state } of yield* latestConversations("acme")) {
    console.log(`The report: ${name}, with ${state.customer.name}, has ${state.posted} messages.`)
  }
  yield* erase("acme", "17")
  console.log(`After the erasure: ${(yield* latestConversations("acme")).length} conversations.`)
})

await Effect.runPromise(Effect.provide(story, App))
