/** Finds the view of a process for the page, which knows only names. */
import { Schema } from "effect"
import type { Core } from "../../node/core.ts"
import type * as Process from "../../Process.ts"
import type { AnyView } from "../../View.ts"

/** Views of types that this node doesn't have: readers of the same one share a stream. */
const MAX_ELSEWHERE = 100

/** `undefined` if nobody has the name, or if its type is known here and doesn't declare the view. */
export type FindView = (sworm: string, name: string, view: string) => AnyView | undefined

export const makeFindView = ({ parts: { directory, processes } }: Core): FindView => {
  const elsewhere = new Map<string, AnyView>()
  return (sworm, name, view) => {
    const type = directory.entry(sworm, name)?.type
    if (type === undefined) return undefined
    const hosted = processes.hosted(sworm)
    if (hosted !== undefined) return hosted.types.get(type)?.declared.views.get(view) as AnyView | undefined
    const key = `${type}\n${view}`
    let found = elsewhere.get(key)
    if (found === undefined) {
      // the process's node shows the view that it has declared, and sends encoded values
      found = { type: { name: type } as Process.Any, name: view, schema: Schema.Unknown, show: () => undefined }
      elsewhere.set(key, found)
      for (const first of elsewhere.keys()) if (elsewhere.size > MAX_ELSEWHERE) elsewhere.delete(first)
    }
    return found
  }
}
