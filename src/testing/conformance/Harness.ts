/** The types of conformance cases, and of the harness on which they run. */
import type { Context, Effect, Layer, Scope } from "effect"
import type { Dispatch } from "../../Dispatch.ts"
import type { Handoff } from "../../Handoff.ts"
import type { Membership } from "../../Membership.ts"
import type { Registry } from "../../Registry.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { Supervisor } from "../../Supervisor.ts"

/** The services that every backend provides on a node. */
export type BackendServices = Membership | Registry | Supervisor | Handoff | Dispatch

/** A running node of the tested backend. */
export interface BackendNode {
  readonly id: string
  readonly services: Context.Context<BackendServices>
  /**
   * Kills the node, so that none of its later messages or writes reach other nodes. It must not wait for other nodes to
   * notice. If the backend can't kill nodes, omit this and give the reason in `missing`.
   */
  readonly kill?: Effect.Effect<void> | undefined
}

/** The store of durable processes. */
export type HarnessStores = SnapshotStore

/** The options with which a case asks its harness to start a node. */
export interface StartOptions {
  readonly id: string
  /** The running nodes of the cluster. The list is empty for the first node. */
  readonly seeds: ReadonlyArray<BackendNode>
  /** The store that the nodes of the case share, to be provided to the backend. Missing if the case needs none. */
  readonly stores?: Layer.Layer<HarnessStores> | undefined
}

/**
 * A capability that a case may require of the harness. `kill` means that nodes can be killed. `reliable` means that
 * every frame between two live nodes arrives, so timings are not affected by retransmissions.
 */
export type Capability = "kill" | "reliable"

/** Creates the nodes of one cluster. Each case gets its own harness. */
export interface Harness {
  /** Starts a node. Closing the scope is a graceful leave. */
  readonly start: (options: StartOptions) => Effect.Effect<BackendNode, unknown, Scope.Scope>
  /** The capabilities that the backend lacks, each with the reason to show for skipped cases. */
  readonly missing?: Missing | undefined
  /**
   * Whether `start` provides its option `stores` to the backend. Otherwise the cases about durable processes must be
   * skipped.
   */
  readonly takesStores?: boolean | undefined
}

/** The capabilities that a harness lacks, each with the reason. */
export type Missing = { readonly [C in Capability]?: string }

/** One test of the conformance suite, which any test runner can run on a harness. */
export interface ConformanceCase {
  /** The guarantee that the case checks, as a sentence that is unique in the suite. */
  readonly name: string
  /** The topic of the case, for test runners that group their tests. */
  readonly group: string
  /** Whether the case takes many seconds, and is therefore better suited to a nightly run. */
  readonly slow: boolean
  readonly needs: ReadonlyArray<Capability>
  /** Whether the case requires a harness with `takesStores`. Skip the case on other harnesses, where it would fail. */
  readonly needsStores?: boolean | undefined
  /** Runs the case, and fails or dies if the backend violates the guarantee. Finishes within a minute. */
  readonly effect: (harness: Harness) => Effect.Effect<void, unknown, Scope.Scope>
}

/** Returns the reason why a case can't run on a backend, or `undefined` if the case can run. */
export const skipReason = (
  testCase: ConformanceCase,
  missing: Missing = {},
  { takesStores = false }: Pick<Harness, "takesStores"> = {}
): string | undefined => {
  if (testCase.needsStores === true && !takesStores) {
    return "it needs stores. Provide the option `stores` of `start` to the backend, and give the harness `takesStores: true`"
  }
  for (const capability of testCase.needs) {
    const reason = missing[capability]
    if (reason !== undefined) return reason
  }
  return undefined
}
