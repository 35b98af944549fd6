// Requests between nodes: a wrong one does not compile, and what is inferred is exact.
// Checked by the compiler alone: nothing here runs.
import { Effect } from "effect"
import type { NoResponse, Requests } from "../../src/messaging/requests/requests.ts"
import { Method } from "../../src/messaging/requests/table.ts"

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
const same = <A, B>(_: Equal<A, B>): void => {}

declare const requests: Requests
const named = { sworm: "Rooms", name: "lobby" }

const confirmed = requests.ask("b", Method.confirm, named, 1000)
same<typeof confirmed, Effect.Effect<number | undefined, NoResponse>>(true)

// @ts-expect-error: a number is no request
requests.ask("b", 7, named, 1000)
// @ts-expect-error: the encoded form is no body
requests.ask("b", Method.confirm, ["Rooms", "lobby"], 1000)
// @ts-expect-error: `epoch` is missing
requests.ask("b", Method.recall, named, 1000)
// @ts-expect-error: `epoch` is no text
requests.ask("b", Method.recall, { ...named, epoch: "1" }, 1000)
// @ts-expect-error: the request has no such field
requests.ask("b", Method.confirm, { sworm: "Rooms", name: "lobby", epoch: 1 }, 1000)
// @ts-expect-error: there is no such command
requests.ask("b", Method.control, { command: "halt", deadlineMs: 0 }, 1000)
// @ts-expect-error: a constant is not the sender's choice
requests.ask("b", Method.testimony, { ...named, tag: "all" }, 1000)
// @ts-expect-error: a batch is a list
requests.ask("b", Method.unregisterAll, { ...named, registrations: [] }, 1000)

Effect.map(requests.ask("b", Method.move, { ...named, target: "c" }, 1000), (reply) => {
  // @ts-expect-error: a refusal has no epoch
  void reply.epoch
  return reply.ok ? reply.epoch : reply.detail
})

requests.answer(Method.reset, ({ dropsState }) => {
  same<typeof dropsState, boolean>(true)
  return Effect.succeed("busy")
})
// @ts-expect-error: the body has no such field
requests.answer(Method.restart, ({ epoch }) => Effect.succeed(epoch === 1))
// @ts-expect-error: the reply is a flag
requests.answer(Method.restart, () => Effect.succeed(1))
// @ts-expect-error: the reply is one of five texts
requests.answer(Method.reset, () => Effect.succeed("done"))
// @ts-expect-error: a handler has no errors, but says in its reply what has failed
requests.answer(Method.restart, () => Effect.fail("busy"))
