// Any greeting is answered or refused, on both sides, without stopping the program.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import process from "node:process"
import { readHello } from "../../../adapters/websocket/handshake.ts"
import { int, list } from "../../protocol/support.ts"
import { dialProven, dialRaw, helloOf, serveRaw } from "./raw.ts"
import { open, waitUntil } from "./support.ts"

const REFUSED = 4001

/** Texts whose length or meaning depends on the encoding: characters of two to four bytes, line ends, escape codes. */
const letters = ["x", "x-", "7", " ", "б", "€", "🜁", "\ud83d", "\n", "\0", "\u001b[2J", '"', "127.0.0.1:1"] as const
const someText = Schema.Struct({ letter: Schema.Literals(letters), times: int(0, 520) })
const textOf = ({ letter, times }: typeof someText.Type): string => letter.repeat(times)
const fieldNames = ["version", "cluster", "hash", "id", "boot", "address", "nonce", "__proto__", "more"] as const
const change = Schema.Struct({
  field: Schema.Literals(fieldNames),
  becomes: Schema.Union([someText, Schema.Struct({ json: Schema.Json })])
})

/** A greeting that is right but for some fields, any other JSON, or any bytes. */
const someGreeting = Schema.Union([
  Schema.Struct({ _tag: Schema.tag("Changed"), changes: list(change, 1, 2) }),
  Schema.Struct({ _tag: Schema.tag("Json"), json: Schema.Json }),
  Schema.Struct({ _tag: Schema.tag("Bytes"), bytes: list(int(0, 255), 0, 300) })
])

const greetingOf = (some: typeof someGreeting.Type): Buffer => {
  if (some._tag === "Bytes") return Buffer.from(some.bytes)
  if (some._tag === "Json") return Buffer.from(JSON.stringify(some.json))
  const hello = new Map<string, unknown>(Object.entries(helloOf({ id: "stranger" })))
  for (const { becomes, field } of some.changes) hello.set(field, "json" in becomes ? becomes.json : textOf(becomes))
  return Buffer.from(JSON.stringify(Object.fromEntries(hello)))
}

/** Runs something; fails if an exception reaches the program meanwhile. */
const unharmed = Effect.fnUntraced(function* <A, E, R>(effect: Effect.Effect<A, E, R>) {
  const escaped: Array<unknown> = []
  const note = (error: unknown): void => void escaped.push(error)
  process.on("uncaughtException", note)
  yield* Effect.ensuring(effect, Effect.sync(() => process.off("uncaughtException", note)))
  assert.deepStrictEqual(escaped, [])
})

type Some = typeof someGreeting.Type

/** Each greets the node; fails unless it is answered, or refused if it was no greeting. */
const areRefused = Effect.fnUntraced(function* (greetings: ReadonlyArray<Some>) {
  const node = yield* open({ id: "node", handshakeTimeout: "30 seconds" })
  yield* unharmed(Effect.forEach(greetings, (some) =>
    Effect.gen(function* () {
      const greeting = greetingOf(some)
      const peer = yield* dialRaw(node.address)
      if (some._tag === "Bytes") peer.binary(greeting)
      else peer.text(greeting.toString())
      yield* waitUntil("it is answered", () => peer.messages.length > 0 || peer.closed !== undefined)
      if (typeof readHello(greeting.toString()) === "string") assert.strictEqual(peer.closed?.code, REFUSED)
    }), { concurrency: 16 }))
  yield* dialProven(node.address, { id: "friend" })
})

/** Lets the node dial an acceptor that sends these greetings. Fails unless the dial ends. */
const endTheDial = Effect.fnUntraced(function* (greetings: ReadonlyArray<Some>, proof: string) {
  const node = yield* open({ id: "node", handshakeTimeout: "30 seconds" })
  yield* unharmed(Effect.forEach(greetings, (some) =>
    Effect.gen(function* () {
      const greeting = greetingOf(some).toString()
      const address = yield* serveRaw((peer) => {
        peer.text(some._tag === "Changed" ? JSON.stringify([greeting, proof]) : greeting)
      })
      const error = yield* Effect.flip(node.transport.connect(address))
      assert.strictEqual(error.reason, "Handshake", error.message)
    }), { concurrency: 16 }))
  yield* dialProven(node.address, { id: "friend" })
})

/** Each text in each field. */
const each: ReadonlyArray<Some> = fieldNames.flatMap((field) =>
  letters.flatMap((letter) =>
    [1, 150].map((times) => ({ _tag: "Changed", changes: [{ field, becomes: { letter, times } }] }) as const)
  )
)
const options = { timeout: 60_000, arbitrary: { runs: 20, maxShrinks: 20 } } as const

describe("a node that is dialled", () => {
  it.live("answers or rejects a handshake message with any string in any field", () => areRefused(each), options)
  it.live.prop(
    "answers or rejects any handshake message",
    [list(someGreeting, 1, 8)],
    ([greetings]) => areRefused(greetings),
    options
  )
})

describe("a node that dials", () => {
  it.live("ends the dial for a handshake message with any string in any field", () => endTheDial(each, "x"), options)
  it.live.prop(
    "ends the dial for any random handshake message",
    [list(someGreeting, 1, 8), someText],
    ([greetings, proof]) => endTheDial(greetings, textOf(proof)),
    options
  )
})
