/** A conversation: what it stores, and what it answers. Its name is `tenant/customer/topic`. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sworm, Versions } from "@sworm/sworm"

export const Message = Schema.Struct({ author: Schema.Literals(["customer", "staff", "bot"]), text: Schema.String })

const FirstState = Schema.Struct({ customer: Schema.String, count: Schema.Int, lastAt: Schema.Finite })
const State = Schema.Struct({
  customer: Schema.Struct({ name: Schema.String, language: Schema.String }),
  posted: Schema.Int,
  lastAt: Schema.Finite
})

/** Conversations of the first deployment get the present shape when they are read. */
const versions = Versions.from(FirstState).to(State, ({ count, customer, lastAt }) => ({
  customer: { name: customer, language: "en" },
  posted: count,
  lastAt
}))

export const Conversation = Process.make("Conversation", {
  args: { tenant: Schema.String, customer: State.fields.customer },
  state: State,
  versions,
  // a type with a `run` sleeps only if it sets this
  idleTimeout: "1 minute",
  protocol: [
    // returns the message's number; a repeated id posts nothing
    Rpc.make("Post", {
      payload: { id: Schema.String, ...Message.fields },
      success: Schema.Int,
      primaryKey: ({ id }) => id
    }),
    Rpc.make("Edit", { payload: { n: Schema.Int, text: Schema.String } }),
    Rpc.make("Delete", { payload: { n: Schema.Int } }),
    // 50 messages, the latest first
    Rpc.make("History", {
      payload: { before: Schema.optional(Schema.Int) },
      success: Schema.Array(Schema.Struct({ n: Schema.Int, ...Message.fields }))
    }).annotate(Process.Reads, true),
    // the bot's answer as it grows
    Rpc.make("Typing", { success: Schema.String, stream: true })
  ]
})

/** All messages, by number. They stay in the store, so a conversation can be of any length. */
export const messages = Collection.of(Conversation, "messages", Message, { keys: "integer" })

/** The questions that the bot has yet to answer. */
export const questions = Collection.of(Conversation, "questions", Schema.String, { keys: "integer" })

export class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Conversation], durable: true }) {}
