/**
 * `MyProcesses` of Sworm's README, `use Sworm, handoff: true`: notebooks keep their content when they move, and
 * scratchpads start empty, as its processes do without that option.
 */
import { Effect, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"

export const Lines = Schema.Array(Schema.String)

const protocol = [
  Rpc.make("Write", { payload: { line: Schema.String } }),
  Rpc.make("Read", { success: Lines })
]

export const Notebook = Process.make("Notebook", { state: Lines, protocol })

/** options of a process type override those of its sworm */
export const Scratchpad = Process.make("Scratchpad", { state: Lines, protocol, handoff: false })

// `handoff: true` is the default here. So is moving the state unchanged, for which Sworm needs handlers of
// `:begin_handoff` and `:end_handoff`; `beginHandoff` and `init` can change that.
export class MyProcesses extends Sworm.Service<MyProcesses>()("MyProcesses", {
  processes: [Notebook, Scratchpad],
  durable: false,
  handoff: true,
  // As in Elixir, a process that crashes or loses its node starts empty.
  snapshot: false
}) {}

type Self = Process.Self<typeof Lines.Type>

const implementation = {
  init: () => Effect.succeed([]),
  handlers: {
    Write: ({ line }: { readonly line: string }, { state }: Self) => Ref.update(state, (lines) => [...lines, line]),
    Read: (_: void, { state }: Self) => Ref.get(state)
  }
}

export const NotebookLayer = MyProcesses.toLayer(Notebook, implementation)
export const ScratchpadLayer = MyProcesses.toLayer(Scratchpad, implementation)
