/** The fixtures that the quick and long tests of deleted names share. */
import { Context, Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import type { Conformance } from "@sworm/sworm/testing"

export const Note = Process.make("Note", { protocol: [Rpc.make("Read")] })
class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], redistribution: "passive" }) {}
const NoteLayer = Notes.toLayer(Note, { init: () => Effect.void, handlers: { Read: () => Effect.void } })

export const hosting = Effect.fnUntraced(function* (harness: Conformance.Harness, id: string) {
  const node = yield* harness.start({ id, seeds: [] })
  const app = Notes.layer.pipe(Layer.provide(NoteLayer), Layer.provide(Layer.succeedContext(node.services)))
  const { move } = Context.get(node.services, Handoff.Handoff)
  return { ...Context.get(yield* Layer.build(Layer.fresh(app)), Notes), move }
})

export const NAMES = Array.from({ length: 200 }, (_, at) => `note ${at}`)
