// The table of requests reads and writes the wire format, which never changes.
import { assert, describe, it } from "@effect/vitest"
import { Method, type RequestKind } from "../../src/messaging/requests/table.ts"
import { onTheWire } from "./requests.ts"

describe("a request keeps its number, and encodes what it has decoded", () => {
  for (const [name, [number, ...examples]] of Object.entries(onTheWire)) {
    it(name, () => {
      const { body, number: declared, reply } = Method[name as keyof typeof Method] as RequestKind<unknown, unknown>
      assert.strictEqual(declared, number)
      const again = examples.map(([sent, got]) => [body.encode(body.decode(sent)), reply.encode(reply.decode(got))])
      assert.deepStrictEqual<unknown>(again, examples)
    })
  }
})
