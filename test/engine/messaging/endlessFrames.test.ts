// Nodes in one program that exchange messages without end still run their timers.
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Node, Transport } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { itVirtual } from "../../support/virtualTime.ts"

itVirtual("an endless exchange of frames between two nodes doesn't starve timers", () =>
  Effect.gen(function* () {
    const network = yield* VirtualNetwork.make()
    const attach = (id: string) =>
      Effect.flatMap(
        Layer.build(Node.layer({ id })),
        (context) => Effect.provide(Effect.flatMap(Node.Node, (node) => network.attach(node)), context)
      )
    const [a, b]: ReadonlyArray<Transport.Transport> = [yield* attach("a"), yield* attach("b")]
    let count = 0
    let isOver = false
    const frame = new Uint8Array(1)
    a!.receive(1, () => void (!isOver && a!.send("b", 1, frame, "user")))
    b!.receive(1, () => {
      // or it would never end where this is broken
      if (++count < 5_000_000) b!.send("a", 1, frame, "user")
    })
    yield* a!.connect(b!.address)
    a!.send("b", 1, frame, "user")
    yield* Effect.sleep(10)
    isOver = true
    assert.isAtLeast(count, 500, "or this shows nothing")
    assert.isBelow(count, 5_000_000)
  }))
