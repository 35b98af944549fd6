/** A room that streams the answers of a language model. The server and the page share these declarations. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"

const status = Schema.Literals(["idle", "answering", "stopping"])
const Talk = Schema.Struct({
  lines: Schema.Array(Schema.String), // the latest prompts and answers
  draft: Schema.String,
  status
})
export type Talk = typeof Talk.Type

export const Change = Schema.TaggedUnion({
  Asked: { prompt: Schema.String },
  Text: { at: Schema.Int, text: Schema.String },
  Stopped: {},
  Answered: { length: Schema.Int }
})
export type Change = typeof Change.Type

export const apply = (talk: Talk, change: Change): Talk => {
  const add = (line: string) => [...talk.lines, line].slice(-20)
  if (change._tag === "Asked") {
    return { lines: add(change.prompt), draft: "", status: "answering" }
  }
  if (talk.status === "idle") return talk
  switch (change._tag) {
    case "Text":
      // After a missed token, the tab waits for the next stored text.
      if (change.at > talk.draft.length) return talk
      return { ...talk, draft: talk.draft.slice(0, change.at) + change.text }
    case "Stopped":
      return { ...talk, status: "stopping" }
    case "Answered": {
      // After a crash, a tab may have tokens that were never stored.
      const lines = add(talk.draft.slice(0, change.length))
      return { lines, draft: "", status: "idle" }
    }
  }
}

const Ask = Rpc.make("Ask", {
  payload: { id: Schema.String, prompt: Schema.String },
  primaryKey: ({ id }) => id,
  error: Schema.Literal("Busy")
}).middleware(Room.Member).annotate(Process.KeyPerCaller, false) // the tabs of one conversation share their ids

export const Assistant = Room.from(
  Process.make("Assistant", {
    state: Schema.Struct({ status, count: Schema.Int }),
    protocol: [Ask, Rpc.make("Stop").middleware(Room.Member)],
    idleTimeout: "1 minute" // by default, a type with `run` never sleeps
  }),
  {
    join: Rpc.make("Join", { success: Talk }),
    event: Change,
    signal: Change.cases.Text
  }
)
export const AssistantApi = Remote.expose(Assistant, ["Ask", "Stop"], {
  room: true,
  create: true
})

/** In a page: `client.join(name).listen(showing(render))`. */
export const showing = (render: (talk: Talk) => void) => {
  let talk: Talk
  const update = (change: Change) => render(talk = apply(talk, change))
  const snapshot = (stored: Talk) => render(talk = stored)
  return { snapshot, event: update, signal: update }
}
