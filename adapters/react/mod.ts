/**
 * Subscribes React components to the views of processes. Requires the package `react`, version 18 or 19.
 *
 * @module react
 */
import { useSyncExternalStore } from "react"
import { CONNECTING, type ViewSnapshot, type ViewStore } from "../remote/viewState.ts"

const getConnectingSnapshot = (): ViewSnapshot<never, never> => CONNECTING
const subscribeToNothing = () => (): void => {}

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
 * import { useView } from "@sworm/sworm/react"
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
export const useView = <A, E>(store: ViewStore<A, E> | undefined): ViewSnapshot<A, E> =>
  useSyncExternalStore<ViewSnapshot<A, E>>(
    store?.subscribe ?? subscribeToNothing,
    store?.getSnapshot ?? getConnectingSnapshot,
    getConnectingSnapshot
  )
