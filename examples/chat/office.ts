/** The back office. Its reports read the store, and wake no process. */
import { Effect, Stream } from "effect"
import { States } from "@sworm/sworm"
import { Accounts, invoices } from "./billing.ts"
import { Chats, Conversation } from "./conversation.ts"

/** The 20 conversations of a tenant with the latest messages. */
export const latestConversations = Effect.fnUntraced(function* (tenant: string) {
  const all = yield* Stream.runCollect(States.stream(Chats, Conversation, { prefix: `${tenant}/` }))
  return all.sort((a, b) => b.state.lastAt - a.state.lastAt).slice(0, 20)
})

export const invoicesOf = (tenant: string) => Stream.runCollect(States.entries(Accounts, invoices, tenant))

/** Ends the conversations of a customer, and with them their messages. Repeat it if it fails. */
export const erase = Effect.fnUntraced(function* (tenant: string, customer: string) {
  const chats = yield* Chats
  yield* Stream.runForEach(chats.list({ prefix: `${tenant}/${customer}/` }), ({ name }) => chats.unregister(name))
})
