// The messages that one version has stored in an inbox reach their receiver once on another version.
import { assert } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { waitUntil } from "../../cluster/wait.ts"
import { becomes } from "../banks.ts"
import { describeHandovers, type Handover } from "../handovers.ts"
import * as today from "../usage.ts"
import { releasesSince } from "../version.ts"

type Program = typeof today

const HOUR_MS = 3_600_000
const UNITS = 2n ** 70n

/** Sets the wall clock ahead until the scope closes. */
const skipTime = (ms: number) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const { now } = Date
      Date.now = () => now() + ms
      return now
    }),
    (now) => Effect.sync(() => void (Date.now = now))
  )

const deliversMessages = Effect.fnUntraced(function* ({ database, reader, step, writer }: Handover<Program>) {
  const [account, newcomer, missing] = [`${step} ünïcödé 🔑`, `${step} newcomer`, `${step} missing`]
  const onHost = ({ inbox, layerAccounts, layerNode }: Program, hasBugs = false) =>
    Effect.provide(Layer.provideMerge(Layer.merge(inbox.layer, layerAccounts({ hasBugs })), layerNode(database.place)))
  const send = ({ inbox }: Program, id: string, { at = 0, name = account } = {}) =>
    inbox.send(name, "Meter", { id, units: UNITS }, { id, at, start: name === missing ? undefined : { plan: "gold" } })
  const hasHandled = ({ linesOf }: Program, ids: ReadonlyArray<string>, name = account) =>
    becomes(`"${name}" has handled its messages`, linesOf(name), ids.map((id) => `${id} ${UNITS} gold`).sort())
  const deadLettersOf = ({ inbox }: Program) =>
    waitUntil(
      "the index of dead letters is built",
      Effect.catchTag(Stream.runCollect(inbox.deadLetters), "IndexUnavailable", () => Effect.undefined)
    )

  const deadLetters = yield* onHost(writer, true)(Effect.gen(function* () {
    for (const id of ["delayed", "cancelled", "cancelled later"]) {
      yield* send(writer, id, { at: Date.now() + 2 * HOUR_MS })
    }
    yield* writer.inbox.cancel(account, "cancelled")
    // Messages end in order, so "crashing" waits for its retry by the time that "refused" is a dead letter.
    for (const id of ["done", "crashing", "refused"]) yield* send(writer, id)
    yield* send(writer, "unaddressed", { name: missing })
    const reasons = Effect.map(deadLettersOf(writer), (all) => all.map(({ id, reason }) => `${id} ${reason}`).sort())
    yield* becomes("two messages are dead letters", reasons, ["refused Failed", "unaddressed NotRegistered"])
    yield* hasHandled(writer, ["done"])
    return yield* deadLettersOf(writer)
  }))
  // This node hosts no accounts, so these messages stay in the outboxes of their inboxes.
  yield* Effect.provide(
    Effect.all([send(writer, "pending"), send(writer, "first", { name: newcomer })]),
    Layer.provide(writer.inbox.layer, writer.layerNode(database.place))
  )

  yield* skipTime(HOUR_MS)
  const handled = ["done", "crashing", "pending"]
  yield* onHost(reader)(Effect.gen(function* () {
    yield* hasHandled(reader, handled)
    yield* hasHandled(reader, ["first"], newcomer)
    assert.deepStrictEqual(yield* deadLettersOf(reader), deadLetters)
    assert.strictEqual(yield* reader.inbox.cancel(account, "cancelled later"), "Cancelled")
    assert.strictEqual(yield* reader.inbox.cancel(missing, "unaddressed"), "Cancelled")
    // The inbox must ignore these ids. Otherwise, their messages would arrive before the retried one.
    for (const id of [...handled, "cancelled", "delayed"]) yield* send(reader, id)
    assert.isTrue(yield* reader.inbox.retry(account, "refused"))
    yield* hasHandled(reader, [...handled, "refused"])
    assert.deepStrictEqual(yield* deadLettersOf(reader), [])
  }))

  yield* skipTime(2 * HOUR_MS)
  yield* onHost(reader)(Effect.gen(function* () {
    yield* hasHandled(reader, [...handled, "refused", "delayed"])
    // A cancelled message would arrive before this one.
    yield* send(reader, "last")
    yield* hasHandled(reader, [...handled, "refused", "delayed", "last"])
  }))
})

describeHandovers(
  "[U2] an inbox keeps its pending, failing and delayed messages, its dead letters and its ids",
  { file: "usage.ts", releases: releasesSince("3fa003e5"), today },
  deliversMessages
)
