/**
 * Subscribes Preact components to the views of processes. Requires the package `preact`, version 10 or 11, but
 * not `preact/compat`.
 *
 * @module preact
 */
import { useEffect, useState } from "preact/hooks"
import { CONNECTING, type ViewSnapshot, type ViewStore } from "../remote/viewState.ts"

/**
 * Subscribes to a view while the component is mounted, and rerenders the component after each change. If `store` is
 * missing, and during server-side rendering, the snapshot has no value and its `connection` is `"connecting"`.
 *
 * `useView(undefined)` follows nothing, which lets a component subscribe conditionally. Server-side rendering opens no
 * connection.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Process, View } from "@sworm/sworm"
 * import { useView } from "@sworm/sworm/preact"
 * import * as Remote from "@sworm/sworm/remote"
 *
 * const Match = Process.make("Match", { state: Schema.Int, protocol: [] })
 * const Goals = View.of(Match, "Goals", Schema.Int, (goals) => goals)
 * const matches = Remote.client(Remote.expose(Match, [], { views: [Goals] }), {
 *   url: "/matches"
 * })
 *
 * export const Score = ({ name }: { name: string }) =>
 *   useView(matches.view(Goals, name)).value ?? "…"
 * ```
 */
export const useView = <A, E>(store: ViewStore<A, E> | undefined): ViewSnapshot<A, E> => {
  // The snapshot comes from the store, because after `store` has changed, the component's state still holds the
  // previous store's value.
  const snapshot = store?.getSnapshot() ?? CONNECTING
  const [, render] = useState(snapshot)
  useEffect(() => store?.subscribe(render), [store])
  return snapshot
}
