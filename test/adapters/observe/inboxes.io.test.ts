// Inboxes and their dead letters in the command and in the metrics.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { json } from "node:stream/consumers"
import { Process, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { TOKEN } from "../../support/secrets.ts"
import { sworm } from "./inProcessCommand.ts"
import { start } from "./support.ts"

const Card = Process.make("Card", {
  state: Schema.Int,
  protocol: [Rpc.make("Pay", { payload: { pin: Schema.String }, error: Schema.String })]
})
class Cards extends Sworm.Service<Cards>()("Cards", { processes: [Card], durable: true }) {}
const CardInbox = Inbox.of(Cards.receiver(Card))
const PIN = "the pin of the card"

it.live("an operator lists, retries and discards dead letters, and sees no payload", () =>
  Effect.gen(function* () {
    let isDeclining = true
    const paid: Array<string> = []
    const cards = Cards.toLayer(Card, {
      init: () => Effect.succeed(0),
      handlers: {
        Pay: (_, { name }) => isDeclining ? Effect.fail("declined") : Effect.sync(() => void paid.push(name))
      }
    })
    const also = Layer.merge(CardInbox.layer, Layer.provide(Cards.layer, cards))
    const { act, address, ask, read, services } = yield* start({ also, hasStore: true, states: true, token: TOKEN })
    const command = (line: string) => sworm(address, line.split(" "))
    const headers = { authorization: `Bearer ${TOKEN}` }
    for (const [name, id] of [["ada", "1"], ["ada", "2"], ["bo", "1"]] as const) {
      yield* CardInbox.send(name, "Pay", { pin: PIN }, { id, start: {} }).pipe(
        Effect.provide(CardInbox.layerClient),
        Effect.provideContext(services)
      )
    }
    const untilDead = (count: number) =>
      waitUntil(
        `${count} dead letters`,
        Effect.map(read("/inboxes"), (all) => JSON.stringify(all).includes(`"deadLetters":${count}`))
      )
    yield* untilDead(3)
    const metrics = yield* Effect.flatMap(
      ask("/metrics", { headers }),
      (response) => Effect.promise(() => response.text())
    )
    assert.includeMembers(metrics.split("\n"), [
      'sworm_inbox_dead_letters{inbox="Cards/Card"} 3',
      'sworm_inbox_failing_messages{inbox="Cards/Card"} 0',
      'sworm_inbox_lag_seconds{inbox="Cards/Card"} 0'
    ])
    assert.match((yield* command("inboxes")).out, /^Cards\/Card +3 +0 +0$/m)
    const listed = yield* command("inboxes Cards/Card ada --limit 1")
    assert.match(listed.out, /\nada +1 +Pay +Failed +\S+ +declined\n$/)
    assert.include(listed.err, "There are more")
    assert.strictEqual((yield* command("explain ada")).code, 0)

    const exported = yield* command("export inbox/Cards/Card")
    assert.match(exported.out, /"message":\{"tag":"Pay","payload":\{"~redacted"/, exported.out + exported.err)
    const listDead = { sworm: "inbox/Cards/Card", name: "ada", message: "ListDead", payload: { range: null } }
    assert.strictEqual((yield* act("/call", listDead, headers))[0], 403)

    isDeclining = false
    assert.strictEqual((yield* command("discard Cards/Card ada")).code, 2)
    assert.include((yield* command("discard Cards/Card ada 7")).err, '"ada" has no dead letter "7"')
    assert.include((yield* command("retry Cards --all")).err, 'no node hosts an inbox "Cards"')
    assert.include((yield* command("discard Cards/Card ada 1")).out, "1 dead letter is discarded")
    assert.include((yield* command("retry Cards/Card --all")).out, "2 dead letters are queued again")
    yield* waitUntil("both are paid", () => paid.toSorted().join() === "ada,bo")
    yield* untilDead(0)
  }), timeout_ms)

it("sworm retry --all skips the dead letters that may have been handled", async ({ onTestFinished }) => {
  const letters = ["OutcomeUnknown", "Crashed"].map((reason) => JSON.stringify({ name: "ada", id: reason, reason }))
  const retried: Array<unknown> = []
  const node = createServer(async (request, response) => {
    if (request.method === "POST") retried.push(await json(request))
    response.end(request.method === "POST" ? '{"done":true}' : letters.join("\n"))
  }).listen(0, "127.0.0.1")
  onTestFinished(() => void node.close())
  await once(node, "listening")
  const address = `127.0.0.1:${(node.address() as AddressInfo).port}`
  const { err } = await Effect.runPromise(sworm(address, ["retry", "Cards/Card", "--all"]))
  assert.deepStrictEqual(retried, [{ inbox: "Cards/Card", name: "ada", id: "Crashed" }])
  assert.include(err, "Skipped 1 with OutcomeUnknown")
}, timeout_ms)
