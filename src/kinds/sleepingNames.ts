/**
 * Finds the processes that no node has in its registry. Only a durable process sleeps, so for a sworm in memory every
 * such name is absent. Any node may ask, since the hosts look names up on its behalf.
 */
import type { Effect } from "effect"
import type { Host } from "../node/placement/hosts.ts"

/**
 * The result of waking a process that this node's registry lacks. `"absent"` means that no process has the name.
 * `"coming"` means that the process exists and is about to appear in the registry. Otherwise, `lookupError` says why
 * the result is unknown, and `isRefused` is set if the store was too overloaded to be queried.
 */
export type WakeResult = "absent" | "coming" | {
  readonly lookupError: string
  readonly isRefused?: boolean | undefined
}

export interface SleepingNames {
  /** Whether a host or this node's program has declared the sworm as durable. */
  maySleep(sworm: string): boolean
  /** Whether the sworm is durable, and no current node hosts it as such. */
  lacksHost(sworm: string): boolean
  /** Describes the lack of a host, if `lacksHost` is true. */
  whyNoHost(sworm: string): string | undefined
  /** Returns the host that uses the store for this name on behalf of all nodes. */
  wakingHostOfName(sworm: string, name: string): Host | undefined
  /** Looks up a name, and wakes its process if it exists. */
  wake(sworm: string, name: string): Effect.Effect<WakeResult>
  /**
   * Begins a `wake` immediately. `timeoutMs` is the timeout of a call that may be rejected under overload. `ensures` says
   * whether the call registers the name if it is absent.
   */
  beginWake(sworm: string, name: string, timeoutMs?: number, ensures?: boolean): Effect.Effect<WakeResult>
  /**
   * Makes this node the owner of a name in the store, so that no durable process starts under it. The result is `"absent"`
   * if the name was free. The caller must hold the name's lock until it has written a claim with that name or alias.
   */
  reserve(sworm: string, name: string, aliasOf?: string): Effect.Effect<WakeResult>
  /** Returns why it is unknown whether a name exists, if its last lookup failed. */
  lookupError(sworm: string, name: string): string | undefined
}
