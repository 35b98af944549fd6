/**
 * A node has histories and caches that the endurance run would take one hour or many hours to fill, and a buffer that
 * is still filling looks like a leak. The measured nodes therefore get smaller buffers, which are full after the warm-up.
 * The buffers still count towards the heap, so the run also shows whether they release their old entries.
 */
import { Effect, type Scope } from "effect"
import { join, relative } from "node:path"
import { root } from "../../../scripts/run.ts"
import { apply, copyOf, whyNot } from "../../mutants/copy.ts"
import type { Edit } from "../../mutants/mutant.ts"

const capacity = (file: string, constant: string, usual: string, small: string): Edit => ({
  file,
  find: `const ${constant} = ${usual}\n`,
  replace: `const ${constant} = ${small}\n`
})

export const SMALL_BUFFERS: ReadonlyArray<Edit> = [
  capacity("src/process/load/callStatistics.ts", "RECORDED_MINUTES", "60", "10"),
  capacity("src/node/eventLog.ts", "MAX_ENTRIES", "300", "30"),
  capacity("src/node/directory/processEventLog.ts", "HISTORY_SIZE", "2048", "64"),
  capacity("src/durable/collections/pageCache.ts", "MAX_BYTES", "2 * 1024 * 1024", "16 * 1024"),
  capacity("src/durable/names/recentRecords.ts", "MAX_RECORDS", "4096", "32")
]

/** Returns the path of a program in a temporary copy of the project, which differs only in the sizes of those buffers. */
export const withSmallBuffers = (program: string): Effect.Effect<string, never, Scope.Scope> =>
  Effect.map(Effect.acquireRelease(Effect.sync(() => copyOf()), ({ remove }) => Effect.sync(remove)), ({ folder }) => {
    const problem = whyNot(folder, SMALL_BUFFERS)
    if (problem !== undefined) throw new Error(`Cannot shrink a buffer, because ${problem}: update SMALL_BUFFERS`)
    apply(folder, SMALL_BUFFERS)
    return join(folder, relative(root, program))
  })
