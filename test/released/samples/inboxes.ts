/** An inbox with pending, failing and delayed messages, dead letters, and the ids of finished messages. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, States, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import { becomes } from "../../cluster/wait.ts"
import { defineSample, DELAY_MS, type Scene, START_MS } from "../sample.ts"

const Plan = Schema.Struct({ plan: Schema.String })
const Customer = Process.make("Customer", {
  args: Plan,
  state: Schema.Array(Schema.String),
  protocol: [Rpc.make("Meter", { payload: { id: Schema.String, units: Schema.BigInt }, error: Schema.String })]
})
class Billing extends Sworm.Service<Billing>()("Billing", { processes: [Customer], durable: true }) {}
const inbox = Inbox.of(Billing.receiver(Customer))

const NAME = "ünïcödé 🔑"
const UNITS = 2n ** 70n

const layerCustomers = ({ node }: Scene) =>
  Layer.provide(
    Billing.layer,
    Billing.toLayer(Customer, {
      init: () => Effect.succeed([]),
      handlers: {
        Meter: Effect.fnUntraced(function* ({ id, units }, { args, state }) {
          if (node === "older" && id === "crashing") return yield* Effect.die("a deliberate crash")
          if (node === "older" && id === "refused") return yield* Effect.fail("no credit")
          yield* Ref.update(state, (lines) => [...lines, `${id} ${units} ${args.plan}`])
        })
      }
    })
  )

const send = (id: string, { at = 0, name = NAME } = {}) =>
  inbox.send(name, "Meter", { id, units: UNITS }, { id, at, start: name === "missing" ? undefined : { plan: "gold" } })

const hasHandled = (ids: ReadonlyArray<string>, customer = NAME) =>
  becomes(
    `"${customer}" has handled its messages`,
    Effect.map(
      Stream.runCollect(States.stream(Billing, Customer)),
      (all) => all.flatMap(({ name, state }) => name === customer ? state : []).sort()
    ),
    ids.map((id) => `${id} ${UNITS} gold`).sort()
  )

const hasDeadLetters = (...expected: Array<string>) =>
  becomes(
    "the dead letters are as expected",
    inbox.deadLetters.pipe(
      Stream.map(({ id, name, reason }) => `${id} to ${name}: ${reason}`),
      Stream.runCollect,
      Effect.map((letters) => letters.sort()),
      Effect.catchTag("IndexUnavailable", () => Effect.undefined)
    ),
    expected
  )

const DEAD_LETTERS = [`refused to ${NAME}: Failed`, "unaddressed to missing: NotRegistered"]

export const sample = defineSample({
  // The node "old" hosts no customers, so its messages stay in the outboxes of their inboxes.
  layer: (scene) => Layer.merge(inbox.layer, scene.node === "old" ? Billing.layerClient : layerCustomers(scene)),
  *prepare() {
    for (const id of ["delayed", "cancelled"]) yield* send(id, { at: START_MS.old + DELAY_MS })
    yield* send("cancelled later", { at: START_MS.new + 100 * DELAY_MS })
    yield* inbox.cancel(NAME, "cancelled")
    // Messages end in order, so "crashing" waits for its retry by the time that "refused" is a dead letter.
    for (const id of ["done", "crashing", "refused"]) yield* send(id)
    yield* send("unaddressed", { name: "missing" })
    yield* hasDeadLetters(...DEAD_LETTERS)
    yield* hasHandled(["done"])
  },
  *write() {
    yield* Effect.all([send("pending"), send("first", { name: "newcomer" })])
  },
  *read() {
    const handled = ["done", "crashing", "pending", "delayed"]
    yield* Effect.all([hasHandled(handled), hasHandled(["first"], "newcomer"), hasDeadLetters(...DEAD_LETTERS)])
    assert.equal(yield* inbox.cancel(NAME, "cancelled later"), "Cancelled")
    assert.equal(yield* inbox.cancel("missing", "unaddressed"), "Cancelled")
    // The inbox must ignore these ids. Otherwise, their messages would arrive before the retried one.
    for (const id of [...handled, "cancelled"]) yield* send(id)
    assert.equal(yield* inbox.retry(NAME, "refused"), true)
    yield* Effect.all([hasHandled([...handled, "refused"]), hasDeadLetters()])
  }
})
