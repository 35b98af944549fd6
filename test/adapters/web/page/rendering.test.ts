// Svelte renders a store on the server by subscribing to it, and unsubscribing in the same tick.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { itVirtual } from "../../../support/virtualTime.ts"
import { protocols } from "../virtual/wire.ts"
import { serveSite } from "./site.ts"

for (const protocol of protocols) {
  itVirtual(
    `rendering a view and a room on the server opens no connection over ${protocol}`,
    () =>
      Effect.gen(function* () {
        const { Api, connect, Said, wire } = yield* serveSite(protocol)
        const client = yield* connect(Api, {}, { isPage: () => false })
        for (const store of [client.view(Said, "r"), client.join("r")]) store.subscribe(() => {})()
        yield* Effect.sleep("3 seconds")
        assert.strictEqual(wire.connections, 0)
      })
  )
}
