// Browsers send an `Origin` header with every WebSocket upgrade, and nodes send none.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { dialRaw } from "./raw.ts"
import { open } from "./support.ts"

it.live.each(["https://shop.example", "http://127.0.0.1", "null", ""])(
  "a node without a secret rejects an upgrade with the origin %j, and still accepts a node",
  (origin) =>
    Effect.gen(function* () {
      const { address } = yield* open({ id: "acceptor" })
      const error = yield* Effect.flip(dialRaw(address, `Origin: ${origin}\r\n`))
      expect(error.message).toBe("Closed before the upgrade")
      const { transport } = yield* open({ id: "dialler" })
      yield* transport.connect(address)
      expect(transport.peers().map(({ id }) => id)).toEqual(["acceptor"])
    })
)
