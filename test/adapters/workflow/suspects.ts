/** A cluster whose executions work for 10 seconds. Those with a `deadly` key kill their node, which starts again. */
import { Effect } from "effect"
import { Workflow } from "effect/workflow"
import { Notes, workflowOf } from "./support.ts"
import { type Backend, Cluster } from "./world.ts"

export const MINUTE = 60_000
export const Load = workflowOf("Load").annotate(Workflow.SuspendOnFailure, true)

export const open = async (backend: Backend, ids = "a") => {
  const notes = new Notes()
  const deadly = new Set<string>()
  const deaths: Array<number> = []
  const kill = (node: string): void => {
    deaths.push(cluster.nowMs)
    cluster.world.crash(node)
    cluster.world.timeline.at(cluster.nowMs + 6000, () => cluster.start(node))
  }
  const work = Effect.fnUntraced(function* (node: string, key: string) {
    if (key === "fails") return yield* Effect.fail(key)
    yield* Effect.sleep(2000)
    if (deadly.has(key)) kill(node)
    return yield* Effect.delay(notes.note(`${key} is done`), 8000)
  })
  const cluster: Cluster = new Cluster(
    (node) => Load.toLayer(({ key }) => Effect.andThen(notes.undoable("first"), notes.step(key, work(node, key)))),
    { backend }
  )
  await cluster.form(...ids)
  const start = (key: string) => cluster.get("a", Load.execute({ key }, { discard: true }))
  const logs = (text: RegExp) => cluster.until(`${text}`, () => text.test(cluster.warnings.join("\n")), 30 * MINUTE)
  return { cluster, deadly, deaths, logs, notes, start }
}
