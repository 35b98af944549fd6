// What the stores in PostgreSQL have acknowledged can be read, whatever it contains.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { Buffer } from "node:buffer"
import { randomBytes } from "node:crypto"
import { needing } from "../../support/needs.ts"
import { nameOf } from "../sql/suite.ts"
import { ALL, clientAt, fencedOn, logging, onOneServer, sharedOn, storesOn, TOKEN } from "./databases.ts"
import { withPostgres } from "./servers.ts"

const TEXT = "é группа 漢 😀 \0"

const MIB = 1024 * 1024
/** Bytes with a period that divides no slice. */
const bytesOf = (length: number): Uint8Array => Buffer.alloc(length, randomBytes(251))
const isSame = (a: Uint8Array | undefined, b: Uint8Array): boolean => a !== undefined && Buffer.compare(a, b) === 0

needing(withPostgres).describe("values in PostgreSQL", () => {
  const aDatabase = onOneServer()
  const encodedAs = (encoding: string) => aDatabase(`template template0 locale 'C' encoding '${encoding}'`)

  for (const encoding of ["LATIN1", "EUC_JP", "SQL_ASCII"]) {
    logging(`any string is stored in a database with the encoding ${encoding}`, () =>
      Effect.gen(function* () {
        const client = clientAt((yield* encodedAs(encoding)).url)
        const { names } = yield* storesOn(client)
        const record = nameOf(TEXT, 1, { aliases: [TEXT], groups: [TEXT] })
        yield* names.write([record])
        assert.deepStrictEqual(yield* names.list("S", { group: TEXT, limit: 2 }), [record])

        const fenced = yield* fencedOn(client)
        const written = { token: { ...TOKEN, node: TEXT }, value: { [TEXT]: TEXT } }
        assert.deepStrictEqual(yield* fenced.write(TEXT, written), written)
        assert.deepStrictEqual(yield* fenced.read(TEXT), written)

        const store = yield* sharedOn(client)
        yield* store.txn({ then: [{ put: TEXT, value: TEXT }] })
        assert.deepStrictEqual((yield* store.range(ALL, { limit: 2 })).kvs.map(({ key }) => key), [TEXT])
      }))
  }

  logging("text that an earlier release has stored without escapes is read", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* encodedAs("LATIN1")
      const [{ names }, fenced] = [yield* storesOn(clientAt(url)), yield* fencedOn(clientAt(url))]
      yield* fenced.read("é")
      yield* administer(`insert into sworm_names values ('S', 'a', 1, '\\x01', '[[],["é"]]', null, null, 0)`)
      yield* administer(
        `insert into sworm_fenced values (sha256(convert_to('é', 'UTF8')), 'é', 1, '["é",1]', 1, '"é"')`
      )
      assert.deepStrictEqual(yield* names.read("S", ["a"]), [nameOf("a", 1, { groups: ["é"] })])
      assert.deepStrictEqual(yield* fenced.read("é"), { token: { ...TOKEN, node: "é" }, value: "é" })
    }))

  logging("a row that the server rejects fails alone", () =>
    Effect.gen(function* () {
      const client = clientAt((yield* aDatabase()).url)
      const { names } = yield* storesOn(client)
      // no entry of an index can be so long
      const long = randomBytes(4000).toString("hex")
      const records = [nameOf("a"), nameOf("b", 1, { sworm: long }), nameOf("c"), nameOf("d", Number.NaN), nameOf("e")]
      const outcomes = yield* Effect.forEach(records, (one) => Effect.result(names.write([one])), { concurrency: 5 })
      assert.deepStrictEqual(outcomes.map(({ _tag }) => _tag === "Success"), [true, false, true, false, true])
      assert.deepStrictEqual((yield* names.list("S", { limit: 5 })).map(({ name }) => name), ["a", "c", "e"])

      // after any other reason the engine would repeat the whole transaction for ever
      const refused = yield* Effect.flip((yield* sharedOn(client)).txn({ then: [{ put: long, value: "" }] }))
      assert.strictEqual(refused.reason, "Invalid")
    }))

  logging(
    "states and names above the driver's limit of 16 MiB are read whole, as are their neighbours",
    () =>
      Effect.gen(function* () {
        const { names, snapshots } = yield* storesOn(clientAt((yield* aDatabase()).url))
        const values = [1, 17 * MIB, 0, MIB, MIB + 1].map(bytesOf)
        const records = values.map((data, at) => nameOf(`${at}`, 1, { data, groups: ["g"], dueMs: 10 - at }))
        yield* names.write(records)
        for (const { data, name } of records) yield* snapshots.put("S", name, data)
        // its row has no state
        yield* snapshots.fence("S", "fenced", 1)
        const asked = [...records.map(({ name }) => name), "fenced", "missing"]
        const read = yield* Effect.forEach(asked, (name) => snapshots.get("S", name), { concurrency: "unbounded" })
        assert.isTrue(values.every((value, at) => isSame(read[at], value)))
        assert.deepStrictEqual(read.slice(values.length), [undefined, undefined])

        const listed = yield* names.list("S", { group: "g", limit: 4 })
        const due = yield* names.due("S", { after: { dueMs: 0, name: "" }, untilMs: 10, limit: 4 })
        assert.deepStrictEqual([listed, due].map((all) => all.map(({ name }) => name).join("")), ["0123", "4321"])
        for (const found of [...listed, ...due]) {
          const { data, ...rest } = records[Number(found.name)]!
          assert.isTrue(isSame(found.data, data))
          assert.deepInclude(found, rest)
        }
      })
  )

  logging("fenced values and the backend's values above 16 MiB are read whole", () =>
    Effect.gen(function* () {
      const client = clientAt((yield* aDatabase()).url)
      const [fenced, store] = [yield* fencedOn(client), yield* sharedOn(client)]
      const value = "x".repeat(17 * MIB)
      yield* fenced.write("a", { token: TOKEN, value })
      assert.isTrue((yield* fenced.read("a"))?.value === value)
      yield* store.txn({ then: [{ put: "a", value }] })
      assert.strictEqual((yield* store.range(ALL, { limit: 1 })).kvs[0]!.value.length, value.length)
    }))
})
