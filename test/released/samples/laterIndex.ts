/** Rows without index entries, on which today's code builds an index. The rows of the first releases have no head. */
import { Effect } from "effect"
import { declareDevices } from "../devices.ts"
import { defineSample } from "../sample.ts"

const plain = declareDevices("Unindexed", { hasIndex: false })
const indexed = (): typeof plain => declareDevices("Unindexed", { hasIndex: true })

export const sample = defineSample({
  layer: ({ node }) => (node === "new" ? indexed() : plain).layer,
  *write() {
    for (const name of ["kept", "moved", "reused", "gone"]) yield* plain.move(name, "oslo")
    yield* plain.unregister("gone")
  },
  *read() {
    const { lists, move, unregister } = indexed()
    yield* lists("kept oslo 1", "moved oslo 1", "reused oslo 1")
    yield* Effect.all([move("moved", "rome"), unregister("reused"), move("reused", "bern")])
    yield* lists("reused bern 1", "kept oslo 1", "moved rome 2")
  }
})
