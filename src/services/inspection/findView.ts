/** Finds a view of a process by name, for the dashboard. */
import { Schema } from "effect"
import type { Core } from "../../node/core.ts"
import type * as Process from "../../Process.ts"
import type { AnyView } from "../../View.ts"

/**
 * The size of the cache of views whose sworm this node doesn't host. The cache lets readers of a view share one stream.
 */
const MAX_REMOTE_VIEWS = 100

/**
 * Finds a view of a process by the view's name. Returns `undefined` if no process has the name, or if this node knows
 * that the process's type has no such view.
 */
export type FindView = (sworm: string, name: string, view: string) => AnyView | undefined

export const makeFindView = ({ parts: { directory, processes } }: Core): FindView => {
  const remoteViews = new Map<string, AnyView>()
  return (sworm, name, view) => {
    const type = directory.entry(sworm, name)?.type
    if (type === undefined) return undefined
    const hosted = processes.hosted(sworm)
    if (hosted !== undefined) return hosted.types.get(type)?.declared.views.get(view) as AnyView | undefined
    const key = `${type}\n${view}`
    let remoteView = remoteViews.get(key)
    if (remoteView === undefined) {
      // This node doesn't host the sworm, so it uses a placeholder for the view. That suffices, because the process's
      // node computes the real view and sends encoded values.
      remoteView = { type: { name: type } as Process.Any, name: view, schema: Schema.Unknown, show: () => undefined }
      remoteViews.set(key, remoteView)
      for (const oldestKey of remoteViews.keys()) if (remoteViews.size > MAX_REMOTE_VIEWS) remoteViews.delete(oldestKey)
    }
    return remoteView
  }
}
