// A defect and a failed compensation are logged and listed, and secrets are not.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Option, Redacted, Schema, SchemaTransformation, Stream } from "effect"
import { Activity, DurableClock, DurableDeferred, Workflow } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { decodeEntry } from "../../../adapters/workflow/journalEntries.ts"
import { secretsOfPayload, withoutSecrets } from "../../../adapters/workflow/secrets.ts"
import { showValue } from "../../../adapters/workflow/showValue.ts"
import { Notes, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Flow = workflowOf("Flow").annotate(Workflows.ShowsKey, true)

it("the log and the list say why an execution has failed", async () => {
  const notes = new Notes()
  const bug = Effect.suspend(() => Effect.die(new TypeError("no price")))
  const refunding = <R>(refund: Effect.Effect<unknown, never, R>) =>
    Effect.andThen(
      Workflow.withCompensation(notes.step("Charge"), () => Effect.asVoid(refund)),
      Effect.fail("sold out")
    )
  const flaky = Effect.flatMap(Activity.CurrentAttempt, (n) => n === 1 ? Effect.fail("busy") : Effect.succeed(""))
  const refused = Effect.ignore(notes.step("Refund", Effect.fail("refused")))
  const pause = DurableClock.sleep({ name: "Pause", duration: 3000, inMemoryThreshold: 1 })
  const cases = {
    activity: [notes.step("Charge", bug), 'its activity "Charge" has died: TypeError: no price'],
    body: [bug, "it has died: TypeError: no price"],
    refund: [
      refunding(Effect.orDie(notes.step("Refund", bug))),
      'its compensation "Refund" has failed: TypeError: no price'
    ],
    ignored: [refunding(refused), 'its compensation "Refund" has failed'],
    replayed: [refunding(Effect.andThen(refused, pause)), 'its compensation "Refund" has failed'],
    plain: [refunding(bug), "a compensation has died: TypeError: no price"],
    retried: [refunding(Effect.orDie(Activity.retry(notes.step("Refund", flaky), { times: 1 }))), undefined],
    declared: [notes.step("Charge", Effect.fail("declined")), undefined]
  } as const
  const program = Flow.toLayer(({ key }) => cases[key as keyof typeof cases][0])
  const cluster = await new Cluster(() => program, { backend: "strict" }).form("a")
  for (const key of Object.keys(cases)) await cluster.get("a", Flow.execute({ key }, { discard: true }))
  await cluster.pass(1000)
  await cluster.restart("b")
  await cluster.get("b", Effect.exit(Flow.execute({ key: "replayed" })))
  const listed = await cluster.get("b", Workflows.Executions.use(({ list }) => Stream.runCollect(list(Flow))))
  for (const [key, [, wanted]] of Object.entries(cases)) {
    const { id, reason, status } = listed.find((one) => one.key === key)!
    assert.deepStrictEqual([status, reason], ["Failed", wanted], key)
    const lines = cluster.warnings.filter((line) => line.includes(`"${id}" of "Flow" has`)).join("\n")
    if (wanted === undefined) assert.strictEqual(lines, "")
    else assert.include(lines, `has ended as Failed: ${wanted}`)
    if (key === "activity" || key === "body") assert.match(lines, /no price, at .*reasons\.test\.ts/)
  }
})

const Pin = Schema.Redacted(Schema.String)
class Declined extends Schema.TaggedError<Declined>()("Declined", { name: Schema.String, pin: Pin }) {}

it("a failure that suspends an execution is listed as stuck, and named without its secrets", async () => {
  const Careful = Flow.annotate(Workflow.SuspendOnFailure, true)
  const Strict = workflowOf("Strict").annotate(Workflow.CaptureDefects, false)
  const notes = new Notes()
  let isRepaired = false
  const pin = Redacted.make("1234")
  const bug = Effect.suspend(() => isRepaired ? Effect.succeed("done") : Effect.die(new Declined({ name: "ada", pin })))
  const charge = notes.step("Charge", bug)
  const Result = DurableDeferred.make("Result", { success: Schema.String, error: Schema.String })
  const secret = Activity.make({ name: "Secret", error: Pin, execute: Effect.fail(pin) })
  const cases = {
    body: bug,
    activity: charge,
    race: Activity.raceAll("Race", [charge]),
    into: DurableDeferred.into(charge, Result),
    afterRace: Effect.andThen(Effect.orDie(Activity.raceAll("Race", [secret, notes.step("Winner")])), charge),
    afterDefect: Effect.andThen(
      Activity.raceAll("Race", [charge, notes.step("Winner")]),
      Effect.as(Effect.orDie(secret), "")
    )
  }
  const program = Layer.merge(Careful.toLayer(({ key }) => cases[key as keyof typeof cases]), Strict.toLayer(() => bug))
  const cluster = await new Cluster(() => program, { backend: "strict" }).form("a")
  const reasonOf = async (workflow: typeof Careful | typeof Strict, key: string) => {
    const id = await cluster.get("a", (workflow as typeof Careful).execute({ key }, { discard: true }))
    await cluster.pass(1000)
    const listed = await cluster.get("a", Workflows.Executions.use(({ list }) => Stream.runCollect(list(workflow))))
    return listed.find((one) => one.id === id && one.status === "Stuck")?.reason?.split(": ")[1]
  }
  const reasons = [await reasonOf(Strict, "body")]
  for (const key of Object.keys(cases)) reasons.push(await reasonOf(Careful, key))
  assert.deepStrictEqual(reasons, [...Array(6).fill("Declined"), "<redacted>"])
  isRepaired = true
  await cluster.get("a", Effect.flatMap(Careful.executionId({ key: "race" }), (id) => Careful.resume(id)))
  assert.strictEqual(await cluster.get("a", Careful.execute({ key: "race" })), "done")
})

const Card = Schema.Struct({ owner: Schema.String, pin: Pin })
class Holder extends Schema.Class<Holder>("Holder")(Card.fields) {}
const Nested: Schema.Codec<unknown> = Schema.Union([Pin, Schema.Array(Schema.suspend(() => Nested))])
const card = { owner: "ada", pin: Redacted.make("1234") }
const HIDDEN = "<redacted>"
const shown = { owner: "ada", pin: HIDDEN }
const Swapped = Schema.Struct({ owner: Schema.String }).pipe(Schema.decodeTo(
  Holder,
  SchemaTransformation.transform({
    decode: (): typeof Card.Type => card,
    encode: ({ pin }) => ({ owner: Redacted.value(pin) })
  })
))

it.each<[string, Schema.Top, unknown, unknown]>([
  ["a struct", Card, card, shown],
  ["a class", Holder, new Holder(card), shown],
  ["an array in a union", Schema.NullOr(Schema.Array(Card)), [card, card], [shown, shown]],
  ["a record", Schema.Record(Schema.String, Card), { a: card }, { a: shown }],
  ["an optional field", Schema.Struct({ a: Schema.optional(Card) }), { a: card }, { a: shown }],
  ["a value", Schema.RedactedFromValue(Schema.Struct({ a: Schema.Int })), Redacted.make({ a: 1 }), HIDDEN],
  ["an option", Schema.Option(Card), Option.some(card), HIDDEN],
  ["a renamed field", Card.pipe(Schema.encodeKeys({ pin: "code" })), card, HIDDEN],
  ["a JSON string", Schema.fromJsonString(Schema.toCodecJson(Card)), card, HIDDEN],
  ["a transformed class", Swapped, new Holder(card), HIDDEN],
  ["a recursive schema", Schema.Array(Nested), [[card.pin]], [HIDDEN]]
])("a secret in %s is hidden", (_, schema, value, wanted) => {
  const json = Schema.encodeSync(Schema.toCodecJson(schema as Schema.Codec<unknown>))(value)
  assert.deepStrictEqual(withoutSecrets("value", json, secretsOfPayload(schema)), wanted)
})

it("a value without a record of its secrets is hidden", () => {
  const textOf = (head: string) => showValue(decodeEntry(`${head}\n1234`), { from: 0, showsValues: true })!.text
  assert.deepStrictEqual(['["p",1]', '["p",1,null,0]', '["p",1,[]]'].map(textOf), [undefined, undefined, "1234"])
})

it("an activity that keeps failing is logged ever more rarely, without its secrets", async () => {
  const error = Schema.TaggedStruct("KeyExpired", { message: Schema.Redacted(Schema.String) })
  const charge = Activity.make({
    name: "Charge",
    error,
    execute: Effect.fail(error.make({ message: Redacted.make("sk-123") }))
  })
  const program = Flow.toLayer(() =>
    Effect.mapError(Effect.as(Activity.retry(charge, { times: 20 }), ""), () => "declined")
  )
  const cluster = await new Cluster(() => program, { backend: "strict" }).form("a")
  await cluster.get("a", Effect.exit(Flow.execute({ key: "one" })))
  const attempts = cluster.warnings.map((line) =>
    /"Charge" .* keeps failing, now in attempt (\d+): KeyExpired/.exec(line)?.[1]
  )
  assert.deepStrictEqual(attempts, ["4", "8", "16"])
  assert.notInclude(cluster.warnings.join(), "sk-123")
})
