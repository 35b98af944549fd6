/** Lets a test cluster end the processes of a node without the work of a shutdown, such as handoffs and `stop` hooks. */
import { Context, Effect } from "effect"
import type { Core } from "../node/core.ts"

/** A list to which each engine adds its `abandonProcesses`. Only a test cluster provides it. */
export const Abandonments: Context.Reference<Array<Effect.Effect<void>> | undefined> = Context.Reference<
  Array<Effect.Effect<void>> | undefined
>("sworm/Abandonments", { defaultValue: () => undefined })

/** Interrupts the code of all processes, and waits for their finalizers. The node starts no process afterwards. */
export const abandonProcesses = ({ parts: { processes } }: Core): Effect.Effect<void> =>
  Effect.suspend(() => {
    const abandoned = [...processes.all()]
    for (const { id } of [...processes.sworms()]) processes.unhost(id)
    for (const process of abandoned) {
      process.code.skipStopHook()
      processes.remove(process)
    }
    const closings = abandoned.map(({ lifecycle }) => lifecycle.close("Shutdown"))
    return Effect.all(closings, { concurrency: "unbounded", discard: true })
  })
